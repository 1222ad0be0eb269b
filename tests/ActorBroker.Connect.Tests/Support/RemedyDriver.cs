using System.Text.RegularExpressions;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Verification;

namespace ActorBroker.Connect.Tests.Support;

/// <summary>Reads a connector's status, and does what it says. Disposing it deletes the connector.</summary>
internal sealed partial class RemedyDriver(ConnectHarness harness, string name) : IAsyncDisposable
{
    /// <summary>Creates a sink for the topics that begin with its name.</summary>
    public static async Task<RemedyDriver> StartSinkAsync(ConnectHarness harness, string name, string kind, params string[] settings)
    {
        await harness.CreateAsync(name, kind, [$"topics={name}*", .. settings]);
        return new(harness, name);
    }

    public Task<CliRun> TryAsync(string verb, params string[] words) => ToolAsync(["connect", verb, name, .. words]);

    public Task ResetAsync(params string[] settings) =>
        RunAsync("offsets", ["--reset", .. settings.SelectMany(each => (string[])["--set", each])]);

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
        var words = CommandsIn(await ExpectAsync(part)).First(each => each[0] == "connect");
        Assert.Equal(name, words[2]);
        (await ToolAsync(words)).Ok();
    }

    /// <summary>Runs the commands that the status names after this part, up to the one that accepts the loss.</summary>
    /// <param name="empty">Empties the target, before the reset.</param>
    public async Task FollowAllAsync(string part, Func<Task>? empty = null)
    {
        foreach (var words in CommandsIn(await ExpectAsync(part)).TakeWhile(each => each[1] != "accept"))
        {
            if (words.Contains("--reset") && empty is not null) await empty();
            (await ToolAsync(words)).Ok();
        }
    }

    public Task ExpectHealthyAsync() => StatusAsync(status => status is { State: ConnectorState.Running, Lag.Alarm: null });

    /// <summary>Waits until the connector is healthy, and checks that each topic equals its table.</summary>
    public async Task ExpectEqualAsync(params long[] rows)
    {
        await ExpectHealthyAsync();
        Assert.Equal(rows, await CountEqualAsync());
    }

    /// <summary>Waits until a sink is healthy and has no lag, and checks that its targets equal the topics.</summary>
    /// <param name="rows">Of all targets together.</param>
    public async Task ExpectCopiedAsync(long rows)
    {
        await StatusAsync(status => status is { State: ConnectorState.Running, Lag: { Amount: 0, Alarm: null, Waiting: null } });
        Assert.Equal(rows, (await CountEqualAsync()).Sum());
    }

    public async Task<List<VerifyResult>> VerifyAsync()
    {
        using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
        return await harness.VerifyAsync(name, limit.Token);
    }

    public async ValueTask DisposeAsync() =>
        await harness.Catalog.PutAsync((await harness.Catalog.ListAsync())[name] with { Goal = ConnectorGoal.Delete });

    private static IEnumerable<string[]> CommandsIn(string text) => text.Split('`')
        .Where(each => each.StartsWith("actorbroker ", StringComparison.Ordinal)).Distinct()
        .Select(command => Word().Matches(command).Skip(1).Select(word => word.Value.Trim('\'')).ToArray());

    private Task<CliRun> ToolAsync(string[] words) => CliRun.OfAsync([.. words, "-b", harness.Node.Bootstrap, "--timeout", "90"]);

    public async Task<IEnumerable<long>> CountEqualAsync()
    {
        var results = await VerifyAsync();
        Assert.All(results, result => Assert.True(result is { Error: null, Different: 0 }, $"{result} {string.Join(", ", result.Keys)}"));
        return results.Select(result => result.Equal);
    }

    [GeneratedRegex(@"'[^']*'|\S+")]
    private static partial Regex Word();
}
