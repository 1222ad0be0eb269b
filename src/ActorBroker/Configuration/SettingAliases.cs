namespace ActorBroker.Configuration;

/// <summary>Standard names for settings that were released under another name. Both work; the code reads the released one.</summary>
internal static class SettingAliases
{
    private static readonly Alias[] All =
    [
        new(["broker"], "gateway", "door"),
        new(["broker", "http"], "console-allow-remote", "console-for-strangers"),
        new(["broker", "partition"], "active-max", "awake-max"),
        new(["broker", "cluster"], "reassignments-max", "moves-max"),
        new(["broker", "cluster"], "reassignments-per-node-max", "moves-per-node-max"),
        new(["broker", "cluster"], "reassignment-timeout", "move-timeout"),
        new(["broker", "cluster"], "reassignment-retry-delay", "move-retry-delay"),
    ];

    public static string[] ToReleased(string[] path) =>
        All.Aggregate(path, (names, alias) => Replace(names, alias.Section, alias.Standard, alias.Released));

    public static string[] ToStandard(string[] path) =>
        All.Aggregate(path, (names, alias) => Replace(names, alias.Section, alias.Released, alias.Standard));

    private static string[] Replace(string[] path, string[] section, string from, string to) =>
        path.AsSpan().StartsWith([.. section, from]) ? [.. section, to, .. path[(section.Length + 1)..]] : path;

    private sealed record Alias(string[] Section, string Standard, string Released);
}
