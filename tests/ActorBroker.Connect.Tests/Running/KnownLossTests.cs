using System.Runtime.CompilerServices;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Tests.Running;

[Trait(Tier.Name, Tier.Integration)]
[Trait(Tier.Name, Tier.Gate)]
public sealed class KnownLossTests : IAsyncLifetime
{
    private ConnectHarness _harness = null!;
    private RemedyDriver _user = null!;
    private volatile Func<Exception>? _failure;

    public async Task InitializeAsync()
    {
        _harness = await ConnectHarness.StartAsync(
            options => options.WithKind("test", context => new Source(this, context.Settings.OptionalText("from"))));
        _user = new(_harness, "cdc");
        await _harness.CreateAsync("cdc", "test");
        await _user.ExpectAsync("t differs; u differs");
    }

    public async Task DisposeAsync() => await _harness.DisposeAsync();

    [Theory]
    [InlineData("pause")]
    [InlineData("restart")]
    public async Task A_stop_outlasts_its_cause_until_it_is_accepted(string verb)
    {
        _failure = () => new LostChangesException("the log has a gap");
        await _user.TryAsync(verb);
        await _user.ExpectAsync("stays stopped");
        _failure = null;

        Assert.Contains("the log has a gap", (await _user.TryAsync("resume")).Error, StringComparison.Ordinal);
        Assert.Null((await _user.StatusAsync(status => status is { Lag: not null, Failures: > 2 })).Lag!.Alarm);
        await _user.RunAsync("accept");
        await _user.ExpectHealthyAsync();
    }

    [Fact]
    public async Task A_wrong_address_that_is_rolled_back_leaves_no_stop()
    {
        Assert.Contains("left as it was", (await _user.TryAsync("restart", "--set", "from=other")).Error, StringComparison.Ordinal);

        await _user.StatusAsync(status => status.State == ConnectorState.Running);
    }

    [Fact]
    public async Task Losses_are_accepted_by_table_and_reported_while_the_server_is_down()
    {
        Assert.Contains("no known loss of v, only of t, u", (await _user.TryAsync("accept", "v")).Error, StringComparison.Ordinal);
        await _user.RunAsync("accept", "t");
        _failure = () => new IOException("unreachable");

        var status = await _user.StatusAsync(each => each.Error == "unreachable");
        Assert.StartsWith("u differs. To keep", status.Lag!.Alarm, StringComparison.Ordinal);
    }

    private sealed class Source(KnownLossTests test, string? address) : SourceConnector
    {
        internal override bool DeletesMovedRows => true;

        public override async IAsyncEnumerable<SourceBatch> ReadAsync(
            IReadOnlyDictionary<string, string> positions, [EnumeratorCancellation] CancellationToken ct)
        {
            await MeasureAsync(positions, ct);
            var (first, second) = (KnownLosses.NameOf("test", "t"), KnownLosses.NameOf("test", "u"));
            yield return positions.Count > 0 ? new()
                : new() { Positions = { ["at"] = "1", [first] = "t differs", [second] = "u differs" } };
            await new TaskCompletionSource().Task.WaitAsync(ct);
        }

        public override Task<ConnectorLag?> MeasureAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct) =>
            address is not null ? throw new LostChangesException("this is another server")
            : test._failure is { } failure ? throw failure()
            : Task.FromResult<ConnectorLag?>(new(0, "bytes"));
    }
}
