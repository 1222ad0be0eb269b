using System.Runtime.CompilerServices;
using System.Threading.Channels;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Tests.Remedies;

namespace ActorBroker.Connect.Tests.Running;

[Trait(Tier.Name, Tier.Integration)]
public sealed class StallTests
{
    [Theory]
    [InlineData(null, "has pending input")]
    [InlineData("the connector waits for a lock of process 7", "waits for a lock of process 7")]
    [Trait("Remedy", "connector-stalled")]
    public async Task A_source_with_only_empty_batches_is_stalled_until_its_lag_is_gone(string? waiting, string cause)
    {
        var (clock, caughtUp) = (new BatchClock(), new TaskCompletionSource());
        var measured = Channel.CreateUnbounded<bool>();
        await using var harness = await ConnectHarness.StartAsync(
            options => options.WithKind("empty", _ => new EmptySource(clock, measured, caughtUp.Task, waiting)) with { Clock = clock },
            DoctorHarness.RoomyNode);
        var user = harness.NewDoctorUser();

        var connector = await harness.CreateAsync("stuck", "empty");

        await harness.StatusAsync(connector, status => status.State == ConnectorState.Stalled);
        var finding = await user.ExpectAsync("connector-stalled", "stuck", "connect status");
        Assert.Contains(cause, finding.Finding, StringComparison.Ordinal);
        Assert.Contains(waiting ?? "stalled", await finding.RunAsync(), StringComparison.Ordinal);
        caughtUp.SetResult();
        await harness.StatusAsync(connector, status => status.State == ConnectorState.Running);
        await user.ExpectQuietAsync();
    }

    /// <summary>A clock whose timestamp advances by 20 seconds with each batch. Its timers use real time.</summary>
    private sealed class BatchClock : TimeProvider
    {
        private long _batches;

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => 20 * Interlocked.Read(ref _batches);

        public void Advance() => Interlocked.Increment(ref _batches);
    }

    /// <summary>Emits an empty batch each time its lag is measured.</summary>
    private sealed class EmptySource(BatchClock clock, Channel<bool> measured, Task caughtUp, string? waiting) : SourceConnector
    {
        public override async IAsyncEnumerable<SourceBatch> ReadAsync(
            IReadOnlyDictionary<string, string> positions, [EnumeratorCancellation] CancellationToken ct)
        {
            while (await measured.Reader.ReadAsync(ct))
            {
                clock.Advance();
                yield return new SourceBatch { Positions = { ["next"] = "0" } };
            }
        }

        public override async Task<ConnectorLag?> MeasureAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct)
        {
            await measured.Writer.WriteAsync(true, ct);
            return caughtUp.IsCompleted ? new(0, "records") : new(1, "records") { Waiting = waiting };
        }
    }
}
