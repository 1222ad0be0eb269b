using System.Runtime.CompilerServices;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Tests.Remedies;

namespace ActorBroker.Connect.Tests.Running;

[Trait(Tier.Name, Tier.Integration)]
[Trait(Tier.Name, Tier.Gate)]
public sealed class KnownLossTests : IAsyncLifetime
{
    private ConnectHarness _harness = null!;
    private volatile Func<Exception>? _failure;

    private RemedyDriver User => new(_harness, "cdc");

    public async Task InitializeAsync()
    {
        _harness = await ConnectHarness.StartAsync(
            options => options.WithKind("test", context => new Source(this, context.Settings.OptionalText("from"))),
            DoctorHarness.RoomyNode);
        await _harness.CreateAsync("cdc", "test");
        await User.ExpectAsync("t differs; u differs");
    }

    public async Task DisposeAsync() => await _harness.DisposeAsync();

    [Theory]
    [InlineData("pause")]
    [InlineData("restart")]
    public async Task A_stop_outlasts_its_cause_until_it_is_accepted(string verb)
    {
        _failure = () => new LostChangesException("the log has a gap");
        await User.TryAsync(verb);
        await User.ExpectAsync("stays stopped");
        _failure = null;

        Assert.Contains("the log has a gap", (await User.TryAsync("resume")).Error, StringComparison.Ordinal);
        Assert.Null((await User.StatusAsync(status => status is { Lag: not null, Failures: > 2 })).Lag!.Alarm);
        await User.RunAsync("accept");
        Assert.Equal(["t", "u"], await LossesAsync());
        await User.RunAsync("accept");
        await User.ExpectHealthyAsync();
    }

    [Fact]
    [Trait("Remedy", "connector-alarm")]
    public async Task Doctor_reports_the_losses_until_the_command_in_the_status_accepts_them()
    {
        var doctor = _harness.NewDoctorUser();

        Assert.Contains("t differs", await doctor.FollowAsync("connector-alarm", "cdc", "connect status"), StringComparison.Ordinal);
        await User.FollowAsync("t differs");
        Assert.DoesNotContain("t differs", await doctor.FollowAsync("connector-alarm", "cdc", "connect status"), StringComparison.Ordinal);
        await User.FollowAsync("u differs");

        await doctor.ExpectQuietAsync();
        Assert.Empty(await LossesAsync());
    }

    [Fact]
    public async Task An_acceptance_whose_settings_are_rolled_back_ends_no_loss()
    {
        Assert.Contains("left as it was", (await User.TryAsync("accept", "--set", "from=other")).Error, StringComparison.Ordinal);

        Assert.Equal(["t", "u"], await LossesAsync());
    }

    [Fact]
    public async Task An_acceptance_changes_nothing_if_the_connector_does_not_pause()
    {
        await _harness.StopWorkerAsync();

        var run = await CliRun.OfAsync("connect", "accept", "cdc", "-b", _harness.Node.Bootstrap, "--timeout", "5");

        Assert.Equal(["t", "u"], await LossesAsync());
        Assert.Contains("has not paused", run.Error, StringComparison.Ordinal);
        Assert.Equal(ConnectorGoal.Run, (await _harness.Catalog.ListAsync())["cdc"].Goal);
    }

    [Fact]
    public async Task A_wrong_address_that_is_rolled_back_leaves_no_stop()
    {
        Assert.Contains("left as it was", (await User.TryAsync("restart", "--set", "from=other")).Error, StringComparison.Ordinal);

        await User.StatusAsync(status => status.State == ConnectorState.Running);
    }

    [Fact]
    public async Task Losses_are_accepted_by_table_and_reported_while_the_server_is_down()
    {
        Assert.Contains("no known loss of v, only of t, u", (await User.TryAsync("accept", "v")).Error, StringComparison.Ordinal);
        await User.RunAsync("accept", "t");
        _failure = () => new IOException("unreachable");

        var status = await User.StatusAsync(each => each.Error == "unreachable");
        Assert.StartsWith("u differs. To keep", status.Lag!.Alarm, StringComparison.Ordinal);
    }

    private async Task<IEnumerable<string>> LossesAsync() =>
        (await _harness.Catalog.ReadStateAsync((await _harness.Catalog.ListAsync())["cdc"], waitsForTransactions: true))
        .KeysOf(KnownLosses.All).Select(loss => loss.Subject).Order();

    private sealed class Source(KnownLossTests test, string? address) : SourceConnector
    {
        internal override bool DeletesMovedRows => true;

        public override async IAsyncEnumerable<SourceBatch> ReadAsync(
            IReadOnlyDictionary<string, string> positions, [EnumeratorCancellation] CancellationToken ct)
        {
            await MeasureAsync(positions, ct);
            var (first, second) = (KnownLosses.All[new("test", "t")].Name, KnownLosses.All[new("test", "u")].Name);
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
