using System.Text.RegularExpressions;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Tests.Support;

/// <summary>Reads a connector's status, and does what it says.</summary>
internal sealed partial class RemedyDriver(ConnectHarness harness, string name)
{
    public Task<CliRun> TryAsync(string verb, params string[] words) =>
        CliRun.OfAsync(["connect", verb, name, .. words, "-b", harness.Node.Bootstrap, "--timeout", "90"]);

    public async Task RunAsync(string verb, params string[] words) => (await TryAsync(verb, words)).Ok();

    public async Task<ConnectorStatus> StatusAsync(Func<ConnectorStatus, bool> isWanted) =>
        await harness.StatusAsync((await harness.Catalog.ListAsync())[name], isWanted);

    /// <summary>Waits for an alarm or an error, and returns it from this part on.</summary>
    public async Task<string> ExpectAsync(string part)
    {
        var text = TextOf(await StatusAsync(status => TextOf(status).Contains(part, StringComparison.Ordinal)));
        return text[text.IndexOf(part, StringComparison.Ordinal)..];

        static string TextOf(ConnectorStatus status) => $"{status.Lag?.Alarm} {status.Error}";
    }

    /// <summary>Runs the first command that the status names after this part.</summary>
    public async Task FollowAsync(string part)
    {
        var command = (await ExpectAsync(part)).Split('`').First(each => each.StartsWith("actorbroker connect ", StringComparison.Ordinal));
        string[] words = [.. Word().Matches(command).Select(word => word.Value.Trim('\''))];
        Assert.Equal(name, words[3]);
        await RunAsync(words[2], words[4..]);
    }

    public Task ExpectHealthyAsync() => StatusAsync(status => status is { State: ConnectorState.Running, Lag.Alarm: null });

    /// <summary>Waits until the connector is healthy, and checks that each topic equals its table.</summary>
    public async Task ExpectEqualAsync(params long[] rows)
    {
        await ExpectHealthyAsync();
        using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
        var results = await harness.VerifyAsync(name, limit.Token);
        Assert.All(results, result => Assert.True(result is { Error: null, Different: 0 }, $"{result} {string.Join(", ", result.Keys)}"));
        Assert.Equal(rows, results.Select(result => result.Equal));
    }

    [GeneratedRegex(@"'[^']*'|\S+")]
    private static partial Regex Word();
}
