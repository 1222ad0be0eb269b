using System.Text.RegularExpressions;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Why;

/// <summary>Polls <c>actorbroker why</c> until it shows the expected events.</summary>
internal static class WhyAssertions
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(90);

    /// <summary>Waits for these sentences, in this order; others may be between them.</summary>
    /// <param name="about">The arguments after <c>why</c>.</param>
    /// <param name="sentences">Whole sentences, without time and epoch. <c>#</c> matches a number, and <c>…</c> anything.</param>
    /// <returns>All lines.</returns>
    public static Task<string[]> ExpectAsync(this BrokerNode node, string about, params string[] sentences)
    {
        var lines = sentences.Select(
            sentence => Regex.Escape(sentence).Replace(@"\#", @"[\d.]+", StringComparison.Ordinal)
                .Replace("…", ".*", StringComparison.Ordinal));
        var wanted = new Regex(
            string.Join(@"\n(.*\n)*?", lines.Select(line => $@"^([\d-]{{10}} )?\d\d:\d\d:\d\d {line}( \(epoch \d+\))?$")),
            RegexOptions.Multiline);
        return Eventually.GetAsync(
            async () => (await node.WhyAsync($"{about} --limit 1000")).Lines, found => wanted.IsMatch(string.Join('\n', found)), TimeLimit,
            $"why {about}", string.Join(" / ", sentences));
    }

    public static Task<CliRun> WhyAsync(this BrokerNode node, string about) => node.RunAsync($"why {about}");

    public static Task<CliRun> RunAsync(this BrokerNode node, string command) =>
        CliRun.OfAsync([.. command.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--bootstrap", node.Bootstrap]);
}
