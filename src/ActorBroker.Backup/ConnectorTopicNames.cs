namespace ActorBroker.Backup;

/// <summary>Recognizes the connectors' internal topics, which nodes protect by name.</summary>
internal static class ConnectorTopicNames
{
    public static bool IsOfConnectors(string name) => name.StartsWith(InternalNames.ConnectPrefix, StringComparison.Ordinal);

    /// <summary>Workers start a connector as soon as they read it from this topic, so its offsets and data must be restored
    /// first.</summary>
    public static bool StartsConnectors(string name) => IsOfConnectors(name) && name.Split('.') is [_, _, "descriptions"];
}
