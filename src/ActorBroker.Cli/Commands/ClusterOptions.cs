using System.CommandLine;

namespace ActorBroker.Cli.Commands;

/// <summary>The options of a call that select the cluster, which every command that it suggests needs too.</summary>
internal static class ClusterOptions
{
    public static string[] Of(ParseResult parsed) =>
    [
        .. new Option[] { SharedOptions.Bootstrap, SharedOptions.ClientConfig }.SelectMany(
            option => parsed.GetResult(option) is { Implicit: false, Tokens: [.., var value] } ? [option.Name, value.Value] : (string[])[]),
    ];
}
