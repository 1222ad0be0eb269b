using System.Text.RegularExpressions;
using ActorBroker.Tests.Conventions;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>One section of <see cref="File"/>, whose head explains the format.</summary>
/// <param name="Kinds">The kinds that take its settings.</param>
/// <param name="Samples">Settings with which each of these kinds can be constructed.</param>
internal sealed record ConnectorSection(
    string Title, string[] Kinds, string[] Introduction, string[] Samples, (string Name, string Description)[] Settings)
{
    public const string File = "tests/ActorBroker.Node.Tests/Documentation/connector-settings.txt";

    /// <summary>Whether it holds settings that several kinds have in common.</summary>
    public bool IsShared => Kinds is not [var kind] || kind != Title;

    public static ConnectorSection[] ReadAll() =>
        [.. Regex.Replace(Repository.Read(File).Text, @"\n +", " ").Split("\n## ").Skip(1).Select(Parse)];

    private static ConnectorSection Parse(string text)
    {
        var lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var heading = lines[0].Split(": ");
        var byMark = lines.Skip(1).ToLookup(line => line[0] is '*' or '?' ? line[0] : ' ', line => line.TrimStart('*', '?', ' '));
        return new ConnectorSection(
            heading[0], heading[^1].Split(' '), [.. byMark[' ']], [.. byMark['?']],
            [.. byMark['*'].Select(line => line.Split(':', 2)).Select(parts => (parts[0], parts[1].Trim()))]);
    }
}
