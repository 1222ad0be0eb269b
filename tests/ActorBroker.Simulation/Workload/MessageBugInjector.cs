using ActorBroker.Groups;
using ActorBroker.Groups.Consumers;
using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Raft;
using ActorBroker.Replication;

namespace ActorBroker.Simulation.Workload;

/// <summary>Applies a <see cref="InjectedBug"/> by rewriting messages.</summary>
internal sealed class MessageBugInjector(InjectedBug bug)
{
    private const int FaultyNode = 2;

    private readonly Dictionary<(Guid Topic, int Partition, ReplicaId From, ReplicaId To), AppendRequest> _requests = [];
    private readonly Dictionary<(Guid Topic, int Partition, ReplicaId Leader), int> _leaders = [];

    /// <returns>The message to deliver instead, or null to drop it.</returns>
    public object? Intercept(object original)
    {
        switch (bug, original)
        {
            case (InjectedBug.ForgottenCommits, WriteMarkers { IsCommitted: true, Partitions: [{ Topic: Accounts.Topic }] } tell):
                BatchView.Read(tell.Marker, int.MaxValue, out var marker);
                return tell with
                {
                    IsCommitted = false,
                    Marker = ControlRecord.EndMarker(
                        ControlType.Abort, marker.ProducerId, marker.ProducerEpoch, 0, marker.MaxTimestamp, tell.Number),
                };
            case (InjectedBug.ForgottenDelays, Append append):
                // Held is the control batch with the producer's delayed records.
                return append with { Held = null };
            case (InjectedBug.EarlyPurges, HostPartitions { Topic.IsHidden: true, WhenDone: null } host):
                return new DropTopic(host.Topic);
            case (InjectedBug.UnfinishedErasures, ErasureChecked progress):
                return progress with { Pending = null };
            case (InjectedBug.DirtyReads, Fetch fetch):
                return fetch with { IsCommittedOnly = false };
            case (InjectedBug.UnstableEnds, FindOffset find):
                return find with { IsCommittedOnly = false };
            case (InjectedBug.EarlyRevocations, ConsumerHeartbeat heartbeat):
                return heartbeat with { Owned = PartitionSet.Empty };
            case (InjectedBug.ForgottenPositions, CommitOffsets { Transaction: null } commit):
                return commit with
                {
                    Offsets = [.. commit.Offsets.Select(each => (each.Partition, each.Offset with { Offset = default }))],
                };
        }

        if (original is not ReplicaEnvelope envelope)
        {
            return original;
        }

        if (bug == InjectedBug.EarlyTombstones && envelope.Message is AppendResponse)
        {
            return envelope with { CleanedTo = long.MaxValue };
        }

        var rewritten = Intercept(envelope);
        if (rewritten is null)
        {
            envelope.Records?.Dispose();
            return null;
        }

        return rewritten == envelope.Message ? envelope : envelope with { Message = rewritten };
    }

    private RaftMessage? Intercept(ReplicaEnvelope envelope)
    {
        var (from, to) =
            ((envelope.TopicId, envelope.Partition, envelope.Message.From), (envelope.TopicId, envelope.Partition, envelope.Message.To));
        if (envelope.Message is AppendRequest sent)
        {
            _requests[(envelope.TopicId, envelope.Partition, sent.From, sent.To)] = sent;
            _leaders[from] = Math.Max(sent.Epoch, _leaders.GetValueOrDefault(from));
        }
        else if (envelope.Message is VoteRequest or AppendResponse)
        {
            _leaders.Remove(from);
        }

        if (bug == InjectedBug.StaleLeaders && _leaders.TryGetValue(to, out var epoch) && epoch < envelope.Message.Epoch)
        {
            return envelope.Message is AppendResponse refusal && Request(envelope) is { } refused
                ? refusal with { Epoch = epoch, Outcome = AppendOutcome.Matched, EndOffset = refused.EndOffset, SentAt = refused.SentAt }
                : null;
        }

        return bug != InjectedBug.EarlyAcknowledgements ? envelope.Message
            : envelope.Message is AppendRequest { HasEntries: true, To.Node: FaultyNode } ? null
            : envelope.Message is AppendResponse { From.Node: FaultyNode } response && Request(envelope) is { } request
                && request.Epoch == response.Epoch
                ? response with { Outcome = AppendOutcome.Matched, RequestOffset = request.FromOffset, EndOffset = request.EndOffset }
                : envelope.Message;
    }

    private AppendRequest? Request(ReplicaEnvelope response) =>
        _requests.GetValueOrDefault((response.TopicId, response.Partition, response.Message.To, response.Message.From));
}
