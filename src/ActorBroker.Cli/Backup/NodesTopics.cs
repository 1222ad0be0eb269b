namespace ActorBroker.Cli.Backup;

/// <summary>Topics on which nodes act, and which they guard by their names.</summary>
internal static class NodesTopics
{
    public const string OfConnectors = "__connect.", Schemas = "__schemas";

    public static bool IsOfConnectors(string name) => name.StartsWith(OfConnectors, StringComparison.Ordinal);

    /// <summary>Workers start a connector as soon as they read it there: its positions and its topics have to be complete by then.</summary>
    public static bool StartsConnectors(string name) => IsOfConnectors(name) && name.Split('.') is [_, _, "descriptions"];
}
