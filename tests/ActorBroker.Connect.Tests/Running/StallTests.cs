using System.Runtime.CompilerServices;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Tests.Running;

[Trait(Tier.Name, Tier.Integration)]
public sealed class StallTests
{
    [Fact]
    public async Task A_source_with_only_empty_batches_is_stalled_until_its_lag_is_gone()
    {
        var (clock, caughtUp) = (new BatchClock(), new TaskCompletionSource());
        await using var bed = await ConnectBed.StartAsync(
            options => options.WithKind("empty", _ => new EmptySource(clock, caughtUp.Task)) with { Clock = clock });

        var connector = await bed.CreateAsync("stuck", "empty");

        await bed.StatusAsync(connector, status => status.State == ConnectorState.Stalled);
        caughtUp.SetResult();
        await bed.StatusAsync(connector, status => status.State == ConnectorState.Running);
    }

    /// <summary>Elapsed time is a second for each batch. Timers stay real.</summary>
    private sealed class BatchClock : TimeProvider
    {
        private long _batches;

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Interlocked.Read(ref _batches);

        public void Advance() => Interlocked.Increment(ref _batches);
    }

    private sealed class EmptySource(BatchClock clock, Task caughtUp) : SourceConnector
    {
        public override async IAsyncEnumerable<SourceBatch> ReadAsync(
            IReadOnlyDictionary<string, string> positions, [EnumeratorCancellation] CancellationToken ct)
        {
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
            while (await pace.WaitForNextTickAsync(ct))
            {
                clock.Advance();
                yield return new SourceBatch { Positions = { ["next"] = "0" } };
            }
        }

        public override Task<ConnectorLag?> MeasureAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct) =>
            Task.FromResult<ConnectorLag?>(new(caughtUp.IsCompleted ? 0 : 1, "records"));
    }
}
