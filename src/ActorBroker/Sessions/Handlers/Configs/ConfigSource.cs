namespace ActorBroker.Sessions.Handlers.Configs;

/// <summary>The source of a config value, numbered as in DescribeConfigs. Earlier sources take precedence.</summary>
internal enum ConfigSource : sbyte
{
    Topic = 1,
    DynamicNode = 2,

    /// <summary>Changed for all nodes while they run.</summary>
    DynamicDefault = 3,
    StaticNode = 4,
    Default = 5,
    Group = 8,
}
