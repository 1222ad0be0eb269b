using System.Text.RegularExpressions;
using ActorBroker.Tests.Conventions;

namespace ActorBroker.Tests.Support;

/// <summary>The table under "Recovery of each actor" in docs/development/architecture.md.</summary>
internal static class DocumentedRecoveries
{
    public const string Restarts = "it restarts";

    /// <summary>What happens after an exception, by the name of the actor's class.</summary>
    public static ILookup<string, string> Read()
    {
        var page = File.ReadAllLines(Path.Combine(Repository.Root, "docs", "development", "architecture.md"));
        var rows = page.SkipWhile(line => line != "## Recovery of each actor").Skip(1).TakeWhile(line => !line.StartsWith('#'))
            .Where(line => line.StartsWith('|')).Select(line => line.Split('|', StringSplitOptions.TrimEntries));
        return rows.SelectMany(cells => Regex.Matches(cells[1], @"`(\w+)`"), (cells, name) => (Class: name.Groups[1].Value, cells[2]))
            .ToLookup(row => row.Class, row => row.Item2);
    }
}
