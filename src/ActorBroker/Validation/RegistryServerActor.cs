using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Akka.Actor;

namespace ActorBroker.Validation;

/// <summary>Serves <see cref="ReadSchemas"/> on the node that leads the registry's topic.</summary>
internal sealed class RegistryServerActor : ReceiveActor, IWithTimers
{
    /// <summary>Each node has one request in flight, and gives it up sooner than this.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly PartitionDirectory _partitions;
    private readonly Dictionary<RequestId, Pending> _pending = [];
    private long _lastId;

    public RegistryServerActor(PartitionDirectory partitions)
    {
        _partitions = partitions;
        Receive<ReadSchemas>(OnRequest);
        Receive<RequestExpired>(expired => _pending.Remove(expired.Id));
        Receive<IReply>(OnReply);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private void OnRequest(ReadSchemas request)
    {
        if (_partitions.FindLeader(RegistryCache.Partition) is not { } route)
        {
            Sender.Tell(SchemasRead.Failed(request.CorrelationId, "it has no leader"));
            return;
        }

        // A deposed leader may not have the schema that a producer has just registered.
        var id = Begin(new(Sender, request.CorrelationId, route, request.TopicId == route.TopicId ? Math.Max(0, request.From) : 0));
        route.Actor.Tell(new FindOffset(id, OffsetQuery.Latest, -1, LeaderEpoch.None) { ConfirmsLeader = true });
    }

    private void OnReply(IReply reply)
    {
        using var batches = (reply as Fetched)?.Batches;
        if (!_pending.Remove(reply.Id, out var read)) return;
        Timers.Cancel(reply.Id);
        switch (reply)
        {
            case OffsetFound found when found.Offset.Value <= read.From:
                read.Reply([], found.Offset.Value);
                break;
            case OffsetFound found:
                Fetch(read with { End = found.Offset.Value });
                break;
            case FetchRefused { Error: FetchError.OffsetOutOfRange } refused when refused.LogStart.Value > read.From:
                Fetch(read with { From = refused.LogStart.Value });
                break;
            case Fetched fetched when fetched.Next.Value > read.From || read.From >= read.End:
                (read with { End = Math.Max(read.End ?? 0, fetched.Next.Value) }).Reply(batches?.Bytes.ToArray() ?? [], fetched.Next.Value);
                break;
            default:
                var why = reply is FetchRefused other ? $"{other.Error}" : "no records";
                read.Client.Tell(SchemasRead.Failed(read.CorrelationId, $"its leader cannot read offset {read.From} ({why})"));
                break;
        }
    }

    private void Fetch(Pending read) =>
        read.Route.Actor.Tell(new Fetch(Begin(read), new Offset(read.From), ByteSizes.MiB, 0, LeaderEpoch.None));

    private RequestId Begin(Pending read)
    {
        var id = new RequestId(++_lastId, 0);
        _pending.Add(id, read);
        Timers.StartSingleTimer(id, new RequestExpired(id), Timeout);
        return id;
    }

    private sealed record Pending(IActorRef Client, Guid CorrelationId, PartitionRoute Route, long From)
    {
        public long? End { get; init; }

        public void Reply(byte[] batches, long next) =>
            Client.Tell(new SchemasRead(CorrelationId, Route.TopicId, batches, next, End ?? next, null));
    }

    private sealed record RequestExpired(RequestId Id);
}
