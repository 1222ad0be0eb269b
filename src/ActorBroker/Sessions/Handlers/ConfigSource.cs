namespace ActorBroker.Sessions.Handlers;

/// <summary>Where a setting's value comes from, as numbered by the protocol's DescribeConfigs answer. The first that has one counts.</summary>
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
