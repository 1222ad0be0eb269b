using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Verification;

namespace ActorBroker.Connect.Tests.Support;

/// <summary>A running sink, as its operator sees and repairs it.</summary>
internal sealed class SinkOperator(ConnectHarness harness, string name) : IAsyncDisposable
{
    public static async Task<SinkOperator> StartAsync(ConnectHarness harness, string name, string kind, params string[] settings)
    {
        await harness.CreateAsync(name, kind, [$"topics={name}*", .. settings]);
        return new(harness, name);
    }

    public async Task<ConnectorStatus> StatusAsync(Func<ConnectorStatus, bool> isWanted) =>
        await harness.StatusAsync((await harness.Catalog.ListAsync())[name], isWanted);

    /// <summary>Waits for an error or an alarm that has this text, and returns both.</summary>
    public async Task<string> ProblemAsync(string part) =>
        ProblemOf(await StatusAsync(status => ProblemOf(status).Contains(part, StringComparison.Ordinal)));

    /// <summary>Runs <c>connect COMMAND NAME</c>.</summary>
    public Task<CliRun> ToolAsync(string command, params string[] words) =>
        CliRun.OfAsync(["connect", command, name, .. words, "-b", harness.Node.Bootstrap, "--timeout", "90"]);

    public async Task ResetAsync(params string[] settings) =>
        (await ToolAsync("offsets", ["--reset", .. settings.SelectMany(each => (string[])["--set", each])])).Ok();

    public async Task<List<VerifyResult>> VerifyAsync()
    {
        using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
        return await harness.VerifyAsync(name, limit.Token);
    }

    /// <summary>Waits until the status is healthy, and checks that the targets equal the topics.</summary>
    public async Task ExpectEqualAsync(long rows)
    {
        await StatusAsync(status => status is { State: ConnectorState.Running, Lag: { Amount: 0, Alarm: null } });
        var results = await VerifyAsync();
        Assert.True(
            results.TrueForAll(each => each is { Different: 0, Error: null }) && results.Sum(each => each.Equal) == rows,
            string.Join('\n', results.Select(each => $"{each.Copy}: {each.Equal} {each.Error} {string.Join(", ", each.Keys)}")));
    }

    public async ValueTask DisposeAsync() =>
        await harness.Catalog.PutAsync((await harness.Catalog.ListAsync())[name] with { Goal = ConnectorGoal.Delete });

    private static string ProblemOf(ConnectorStatus status) => $"{status.Error} {status.Lag?.Alarm}";
}
