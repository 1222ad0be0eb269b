namespace ActorBroker.Cli.Backup;

/// <summary>Topics on which nodes act, and which they guard by their names.</summary>
internal static class NodesTopics
{
    public static bool IsOfConnectors(string name) => name.StartsWith(OwnNames.ConnectPrefix, StringComparison.Ordinal);

    /// <summary>Workers start a connector as soon as they read it there: its positions and its topics have to be complete by then.</summary>
    public static bool StartsConnectors(string name) => IsOfConnectors(name) && name.Split('.') is [_, _, "descriptions"];
}
