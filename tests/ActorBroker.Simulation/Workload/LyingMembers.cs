using ActorBroker.Groups;
using ActorBroker.Groups.Consumers;
using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Raft;
using ActorBroker.Replication;

namespace ActorBroker.Simulation.Workload;

/// <summary>Applies a <see cref="Lie"/> by rewriting messages.</summary>
internal sealed class LyingMembers(Lie lie)
{
    private const int Liar = 2;

    private readonly Dictionary<(Guid Topic, int Partition, ReplicaId From, ReplicaId To), AppendRequest> _requests = [];
    private readonly Dictionary<(Guid Topic, int Partition, ReplicaId Leader), int> _leaders = [];

    /// <returns>The message to deliver instead, or null to drop it.</returns>
    public object? Hear(object told)
    {
        switch (lie, told)
        {
            case (Lie.ForgottenCommits, TellPartitions { IsCommitted: true, Partitions: [{ Topic: Accounts.Topic }] } tell):
                BatchView.Read(tell.Marker, int.MaxValue, out var marker);
                return tell with { IsCommitted = false, Marker = ControlRecord.EndMarker(ControlType.Abort, marker.ProducerId, marker.ProducerEpoch, 0, marker.MaxTimestamp, tell.Number) };
            case (Lie.ForgottenDelays, Append append):
                return append with { Held = null };
            case (Lie.DirtyReads, Fetch fetch):
                return fetch with { IsCommittedOnly = false };
            case (Lie.UnstableEnds, FindOffset find):
                return find with { IsCommittedOnly = false };
            case (Lie.EarlyRevocations, ConsumerHeartbeat heartbeat):
                return heartbeat with { Owned = PartitionSet.Empty };
            case (Lie.ForgottenPositions, CommitOffsets { Transaction: null } commit):
                return commit with { Offsets = [.. commit.Offsets.Select(each => (each.Partition, each.Offset with { Offset = default }))] };
        }

        if (told is not ReplicaMail mail)
        {
            return told;
        }

        if (lie == Lie.EarlyTombstones && mail.Message is AppendResponse)
        {
            return mail with { CleanedTo = long.MaxValue };
        }

        var heard = Hear(mail);
        if (heard is null)
        {
            mail.Records?.Dispose();
            return null;
        }

        return heard == mail.Message ? mail : mail with { Message = heard };
    }

    private RaftMessage? Hear(ReplicaMail mail)
    {
        var (from, to) = ((mail.TopicId, mail.Partition, mail.Message.From), (mail.TopicId, mail.Partition, mail.Message.To));
        if (mail.Message is AppendRequest sent)
        {
            _requests[(mail.TopicId, mail.Partition, sent.From, sent.To)] = sent;
            _leaders[from] = Math.Max(sent.Epoch, _leaders.GetValueOrDefault(from));
        }
        else if (mail.Message is VoteRequest or AppendResponse)
        {
            _leaders.Remove(from);
        }

        if (lie == Lie.StaleLeaders && _leaders.TryGetValue(to, out var epoch) && epoch < mail.Message.Epoch)
        {
            return mail.Message is AppendResponse refusal && Request(mail) is { } refused
                ? refusal with { Epoch = epoch, Outcome = AppendOutcome.Matched, EndOffset = refused.EndOffset, SentAt = refused.SentAt }
                : null;
        }

        return lie != Lie.EarlyAcknowledgements ? mail.Message
            : mail.Message is AppendRequest { HasEntries: true, To.Node: Liar } ? null
            : mail.Message is AppendResponse { From.Node: Liar } answer && Request(mail) is { } request && request.Epoch == answer.Epoch
                ? answer with { Outcome = AppendOutcome.Matched, RequestOffset = request.FromOffset, EndOffset = request.EndOffset }
                : mail.Message;
    }

    private AppendRequest? Request(ReplicaMail answer) => _requests.GetValueOrDefault((answer.TopicId, answer.Partition, answer.Message.To, answer.Message.From));
}
