using System.Diagnostics;
using ActorBroker.Log;
using ActorBroker.Observability;
using ActorBroker.Partitions.States;

namespace ActorBroker.Partitions.Appends;

/// <summary>The open spans of records that a leader has taken: <c>append</c> until they are in its log, then <c>replicate</c> until most replicas have them.</summary>
/// <remarks>Owner: the <see cref="LeaderRole"/>, which makes it when somebody listens.</remarks>
internal sealed class TracedAppends(PartitionIdentity identity)
{
    /// <summary>While so many wait, further records have no spans.</summary>
    private const int OpenMax = 1000;

    private readonly Queue<(Activity Span, Offset End)> _appending = [];
    private readonly Queue<(Activity Span, Offset End)> _replicating = [];

    /// <param name="batch">Has its offsets.</param>
    public void Staged(BatchLease batch)
    {
        var view = BatchView.Of(batch);
        if (_appending.Count + _replicating.Count < OpenMax && RecordTraces.Begin("append", identity.Node, identity.Name, view, Offset.Zero) is { } spans)
        {
            foreach (var span in spans)
            {
                _appending.Enqueue((span.SetTag("actorbroker.leader.epoch", view.Epoch.Value), view.NextOffset));
            }
        }
    }

    public void Advance(Offset written, Offset committed, int replicas)
    {
        while (_appending.TryPeek(out var first) && first.End <= written)
        {
            RecordTraces.End(_appending.Dequeue().Span);
            if (replicas > 1 && RecordTraces.Begin("replicate", ActivityKind.Internal, identity.Node, identity.Name, first.Span.Context) is { } span)
            {
                _replicating.Enqueue((span.SetTag("actorbroker.replicas", replicas), first.End));
            }
        }

        while (_replicating.TryPeek(out var first) && first.End <= committed)
        {
            RecordTraces.End(_replicating.Dequeue().Span);
        }
    }

    /// <summary>This leader will not see them committed.</summary>
    public void Fail(AppendError error)
    {
        while (_appending.TryDequeue(out var open) || _replicating.TryDequeue(out open))
        {
            RecordTraces.End(open.Span.SetStatus(ActivityStatusCode.Error).SetTag("error.type", error.ToString()));
        }
    }
}
