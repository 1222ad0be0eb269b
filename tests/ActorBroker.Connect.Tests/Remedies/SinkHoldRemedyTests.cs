using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Tests.Remedies;

/// <summary>A paused sink holds 10 MiB on a disk of 100 MiB, which refuses producers below 2 MiB.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class SinkHoldRemedyTests : IAsyncLifetime
{
    private const string Check = "sink-fills-disk";
    private const int Records = 160;

    private readonly FailingFiles _files = new(isDurable: false) { DiskBytes = 100 * ByteSizes.MiB };
    private ConnectHarness _harness = null!;

    private long FreeBytes => _files.MeasureDisk(_harness.Node.DataFolder).Usable;

    public async Task InitializeAsync()
    {
        _harness = await ConnectHarness.StartAsync(broker: new()
        {
            Files = _files,
            Set = ["broker.storage.free-check-interval=50ms", "broker.storage.retention-check-interval=200ms"],
        });
        await _harness.Client.Admin.EnsureTopicAsync(new NewTopic("events", 1));
        var sink = await _harness.CreateAsync("copy", "sql", "topics=events", "to=sqlite:copy.db");
        await _harness.StatusAsync(sink, status => status.State == ConnectorState.Running);
        await _harness.PauseAsync(sink);
    }

    public async Task DisposeAsync() => await _harness.DisposeAsync();

    [Theory]
    [InlineData(15, false)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [Trait("Remedy", "sink-fills-disk")]
    public async Task The_remedy_for_a_sink_that_fills_a_disk_frees_it(int freeMiB, bool givesUp)
    {
        await ProduceAsync(TimeSpan.FromDays(8));
        LeaveFree(freeMiB);
        var user = _harness.NewDoctorUser();
        if (freeMiB == 1) await user.ExpectAsync("disk-full", "1", "connect resume copy");

        var finding = await user.ExpectAsync(Check, "copy", "connect resume copy");
        Assert.Contains("topic events", finding.Finding, StringComparison.Ordinal);
        await (givesUp ? finding.RunQuotedAsync() : finding.RunAsync());

        await Eventually.TrueAsync(() => FreeBytes >= (freeMiB + 9) * ByteSizes.MiB, ConnectHarness.TimeLimit);
        await user.ExpectQuietAsync();
        if (!givesUp) await new RemedyDriver(_harness, "copy").StatusAsync(status => status.Records == Records);
    }

    [Theory]
    [InlineData(8, 50)]
    [InlineData(6, 8)]
    public async Task A_sink_is_not_named_while_the_disk_has_room_or_its_records_have_not_expired(int days, int freeMiB)
    {
        await ProduceAsync(TimeSpan.FromDays(days));
        LeaveFree(freeMiB);
        if (freeMiB < 10) await _harness.NewDoctorUser().ExpectAsync("disk-nearly-full", "1", "topics alter events");

        var run = await CliRun.OfAsync(["doctor", "--json", "-b", _harness.Node.Bootstrap]);

        Assert.DoesNotContain(Check, run.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("not-checked", run.Output, StringComparison.Ordinal);
    }

    private async Task ProduceAsync(TimeSpan age)
    {
        var (random, noise) = (new Random(1), new byte[48 * ByteSizes.KiB]);
        await using var producer = _harness.Client.CreateProducer<string, string>(new() { Compression = Log.CompressionCodec.None });
        for (var count = 0; count < Records; count++)
        {
            random.NextBytes(noise);
            var value = $$"""{"noise":"{{Convert.ToBase64String(noise)}}"}""";
            await producer.SendAsync(new("events", null, value) { Timestamp = DateTimeOffset.UtcNow - age });
        }
    }

    /// <summary>Resizes a sparse file, which stands for another program's data.</summary>
    private void LeaveFree(int mebibytes)
    {
        using var file = File.OpenWrite(Path.Combine(_harness.Node.DataFolder, "ballast"));
        file.SetLength(FreeBytes - (mebibytes * ByteSizes.MiB));
    }
}
