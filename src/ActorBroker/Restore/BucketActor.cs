using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Objects;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Restore;

/// <summary>Event: the node is about to write to its object store.</summary>
internal sealed record BucketWriteStarting : IDeadLetterSuppression;

/// <summary>Runs one round of <see cref="BucketMaintenance"/> at a time, sends its requests, and reports its failures.</summary>
/// <remarks>Started only on a node that uses its object store.</remarks>
internal sealed class BucketActor : RequestingActor, IDisposable
{
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Shorter failures are expected, during elections and while nodes start.</summary>
    private static readonly TimeSpan ReportAfter = TimeSpan.FromSeconds(30);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _stopped = new();
    private readonly BucketContext _node;
    private readonly BucketMaintenance _maintenance;
    private long _succeededAt;

    public BucketActor(BucketContext node)
        : base(ReplyTimeout)
    {
        _node = node with { Actor = Self };
        _maintenance = new BucketMaintenance(_node, _log, _stopped.Token);
        _succeededAt = node.Clock.GetTimestamp();
        Receive<RoundTick>(tick => { _ = RunRoundAsync(); });
        Receive<RoundEnded>(OnRoundEnded);
    }

    /// <summary>Makes the node's writes to the object store depend on its cluster owning the store's prefix.</summary>
    /// <param name="broker">Receives <see cref="BucketWriteStarting"/>.</param>
    public static void Fence(NodeBucket bucket, PublishedImage published, NodeId self, IActorRef broker) =>
        bucket.Fence(() => published.Current is var image && image.ClusterId != Guid.Empty
            ? new(image.ClusterIdText, self.Value, [.. image.OnlineNodes.Select(node => node.Id.Value)])
            : new(null, self.Value, [])).Acquired += () => broker.Tell(new BucketWriteStarting(), ActorRefs.NoSender);

    public void Dispose() => _stopped.Dispose();

    protected override void PreStart() => Self.Tell(new RoundTick());

    protected override void PostStop() => _stopped.Cancel();

    private async Task RunRoundAsync()
    {
        try
        {
            await _maintenance.RunAsync();
            _node.Actor.Tell(new RoundEnded(null), ActorRefs.NoSender);
        }
        catch (Exception failure)
        {
            _node.Actor.Tell(new RoundEnded(failure), ActorRefs.NoSender);
        }
    }

    private void OnRoundEnded(RoundEnded ended)
    {
        var bucket = _node.Bucket;
        var pause = bucket.Settings.SnapshotInterval < PauseMax ? bucket.Settings.SnapshotInterval : PauseMax;
        Timers.StartSingleTimer(nameof(RoundTick), new RoundTick(), pause);
        if (ended.Failure is not { } failure)
        {
            if (bucket.Problem is not null)
            {
                _log.Info("The object store {0} is in use again", bucket.Store.Location);
            }

            (bucket.Problem, _succeededAt) = (null, _node.Clock.GetTimestamp());
        }
        else if (failure is not (StepFailedException or ObjectStoreException { Error: ObjectStoreError.Unavailable })
            || _node.Clock.GetElapsedTime(_succeededAt) > ReportAfter)
        {
            if (bucket.Problem is null)
            {
                var unexpected = failure is StepFailedException or ObjectStoreException ? null : failure;
                _log.Warning(unexpected, "The object store cannot be updated, retrying: {0}", failure.Message);
            }

            bucket.Problem = failure.Message;
        }
    }

    private sealed record RoundTick : IDeadLetterSuppression;

    private sealed record RoundEnded(Exception? Failure) : IDeadLetterSuppression;
}
