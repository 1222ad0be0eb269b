namespace ActorBroker.Backup;

/// <summary>Recognizes the connectors' internal topics, which nodes protect by name.</summary>
internal static class ConnectorTopicNames
{
    public static bool IsConnectorTopic(string name) => name.StartsWith(InternalNames.ConnectPrefix, StringComparison.Ordinal);

    /// <summary>Whether the topic holds the connectors' configurations.</summary>
    public static bool IsDescriptions(string name) => IsConnectorTopic(name) && name.Split('.') is [_, _, "descriptions"];

    /// <summary>Whether a source keeps its own data in the topic, such as the hashes of a scan. Its offsets are valid only with
    /// them.</summary>
    public static bool IsSourceState(string name) => IsConnectorTopic(name) && name.Split('.') is [_, _, "state", ..];
}
