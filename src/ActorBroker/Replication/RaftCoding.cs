using System.Runtime.Serialization;
using ActorBroker.Kafka.Wire;
using ActorBroker.Raft;
using Wire = ActorBroker.Kafka.Messages.PeerRaftMessage;

namespace ActorBroker.Replication;

/// <summary>Encodes Raft messages; see <see cref="Wire"/>. Records are sent separately.</summary>
internal static class RaftCoding
{
    private const short Version = 0;

    /// <param name="group">The cluster's id for the metadata's group, the topic's for a partition's.</param>
    public static void Write(WireWriter writer, Guid group, RaftMessage message)
    {
        if (!AppendCoding.TryWrite(writer, group, message))
        {
            WriteAny(writer, group, message);
        }
    }

    /// <summary>Reads a message and advances the reader past it.</summary>
    /// <exception cref="SerializationException">The bytes are no message, or one that this version does not know.</exception>
    public static (Guid Group, RaftMessage Message) Read(ref WireReader reader)
    {
        if (!AppendCoding.TryRead(ref reader, out var group, out var message))
        {
            (group, message) = ReadAny(ref reader);
        }

        return IsValid(message) ? (group, message) : throw new SerializationException($"A Raft message contradicts itself: {message}.");
    }

    /// <summary>Writes through the generated class, which defines the format.</summary>
    internal static void WriteAny(WireWriter writer, Guid group, RaftMessage message)
    {
        var wire = new Wire
        {
            GroupId = group,
            FromNode = message.From.Node,
            FromIncarnation = message.From.Incarnation,
            ToNode = message.To.Node,
            ToIncarnation = message.To.Incarnation,
            Epoch = message.Epoch,
        };
        SetBody(wire, message);
        wire.Write(writer, Version);
    }

    private static void SetBody(Wire wire, RaftMessage message)
    {
        Exception missingCase;    // assigned only if the switch is exhaustive
        switch (message)
        {
            case VoteRequest m:
                wire.VoteRequest = new()
                {
                    ForEpoch = m.ForEpoch,
                    LastEpoch = m.LastEpoch,
                    EndOffset = m.EndOffset,
                    IsPreVote = m.IsPreVote,
                    IsTransfer = m.IsTransfer,
                };
                return;
            case VoteResponse m:
                wire.VoteResponse = new()
                {
                    ForEpoch = m.ForEpoch,
                    IsPreVote = m.IsPreVote,
                    IsGranted = m.IsGranted,
                    MayLackTail = m.MayLackTail,
                    LossEpoch = m.LossEpoch,
                };
                return;
            case AppendRequest m:
                foreach (var membership in m.Memberships)
                {
                    wire.Memberships.Add(ToWire(membership));
                }

                wire.AppendRequest = ToWire(m);
                wire.ControlsBefore = m.ControlsBefore;
                wire.Controls.AddRange(m.Controls.AsSpan());
                return;
            case InstallRequest m:
                wire.Memberships = [ToWire(m.Membership)];
                wire.ControlsBefore = m.ControlsBefore;
                wire.InstallRequest = new()
                {
                    StartOffset = m.StartOffset,
                    Epochs = [.. m.Epochs.Select(each => new Wire.EpochStart { Epoch = each.Epoch, StartOffset = each.StartOffset })],
                    SentAt = m.SentAt,
                    LossEpoch = m.LossEpoch,
                };
                return;
            case AppendResponse m:
                wire.AppendResponse = ToWire(m);
                return;
            case TimeoutNow m:
                wire.TimeoutNow = new() { Commit = m.Commit };
                return;
            case null:
                missingCase = new ArgumentNullException(nameof(message));
                break;
        }

        throw missingCase;
    }

    /// <summary>Reads through the generated class, and does not check the message's values.</summary>
    internal static (Guid Group, RaftMessage Message) ReadAny(ref WireReader reader)
    {
        var wire = Wire.Read(ref reader, Version);
        if (reader.Error != WireError.None)
        {
            throw new SerializationException($"A Raft message cannot be read: {reader.Error}.");
        }

        var (from, to, epoch) =
            (new ReplicaId(wire.FromNode, wire.FromIncarnation), new ReplicaId(wire.ToNode, wire.ToIncarnation), wire.Epoch);
        RaftMessage message = wire switch
        {
            { VoteRequest: { } m } => new VoteRequest(from, to, epoch, m.ForEpoch, m.LastEpoch, m.EndOffset, m.IsPreVote, m.IsTransfer),
            { VoteResponse: { } m } => new VoteResponse(from, to, epoch, m.ForEpoch, m.IsPreVote, m.IsGranted, m.MayLackTail, m.LossEpoch),
            { AppendRequest: { } m } => new AppendRequest(
                from, to, epoch, m.FromOffset, m.PrevEpoch, m.EndOffset, m.EntriesEpoch,
                wire.Memberships.Count == 0 ? [] : [.. wire.Memberships.Select(FromWire)], m.Commit, m.LogStart, m.SentAt,
                // RegainedAfter tells a follower that it has recovered the entries that a power loss cost it.
                m.RegainedAfter, m.LossEpoch, m.IsLast)
            {
                ControlsBefore = wire.ControlsBefore,
                Controls = wire.Controls.Count == 0 ? [] : [.. wire.Controls],
            },
            { InstallRequest: { } m, Memberships: [var membership] } => new InstallRequest(
                from, to, epoch, m.StartOffset, [.. m.Epochs.Select(each => new EpochStart(each.Epoch, each.StartOffset))],
                FromWire(membership), m.SentAt, m.LossEpoch)
            {
                ControlsBefore = wire.ControlsBefore,
            },
            { AppendResponse: { } m } when Enum.IsDefined((AppendOutcome)m.Outcome) =>
                new AppendResponse(
                    from, to, epoch, (AppendOutcome)m.Outcome, m.RequestOffset, m.EndOffset, m.HintEpoch, m.SentAt, m.PowerCuts,
                    m.IsQuiesced),
            { TimeoutNow: { } m } => new TimeoutNow(from, to, epoch, m.Commit),
            _ => throw new SerializationException("A Raft message is of a kind that this version of the broker does not know."),
        };
        return (wire.GroupId, message);
    }

    /// <summary>The invariants that every sender keeps and a replica relies on.</summary>
    private static bool IsValid(RaftMessage message) => message switch
    {
        VoteRequest m => m.ForEpoch == (m.IsPreVote ? m.Epoch + 1L : m.Epoch),
        AppendRequest m => m.FromOffset >= 0 && m.EndOffset >= m.FromOffset && HasValidControls(m)
            && (m.Memberships.IsEmpty || HasValidMemberships(m)),
        InstallRequest m => m.StartOffset > 0 && m.Epochs.Length > 0 && m.Membership.Offset < m.StartOffset
            && m.ControlsBefore >= 0 && m.ControlsBefore < m.StartOffset,
        VoteResponse or AppendResponse or TimeoutNow => true,
    };

    private static bool HasValidControls(AppendRequest request)
    {
        var previous = request.FromOffset - 1;
        foreach (var index in request.Controls)
        {
            if (index <= previous)
            {
                return false;
            }

            previous = index;
        }

        return previous < request.EndOffset && request.ControlsBefore >= 0 && request.ControlsBefore <= request.FromOffset;
    }

    private static bool HasValidMemberships(AppendRequest request) => request.Memberships.All(
        entry => entry.Offset >= request.FromOffset && entry.Offset < request.EndOffset && entry.Epoch == request.EntriesEpoch);

    private static Wire.AppendRequestData ToWire(AppendRequest request) => new()
    {
        FromOffset = request.FromOffset,
        PrevEpoch = request.PrevEpoch,
        EndOffset = request.EndOffset,
        EntriesEpoch = request.EntriesEpoch,
        Commit = request.Commit,
        LogStart = request.LogStart,
        SentAt = request.SentAt,
        RegainedAfter = request.RegainedAfter,
        LossEpoch = request.LossEpoch,
        IsLast = request.IsLast,
    };

    private static Wire.AppendResponseData ToWire(AppendResponse response) => new()
    {
        Outcome = (sbyte)response.Outcome,
        RequestOffset = response.RequestOffset,
        EndOffset = response.EndOffset,
        HintEpoch = response.HintEpoch,
        SentAt = response.SentAt,
        PowerCuts = response.PowerCuts,
        IsQuiesced = response.IsQuiesced,
    };

    private static Wire.MembershipAt ToWire(MembershipAt at) => new()
    {
        Offset = at.Offset,
        Epoch = at.Epoch,
        Voters = [.. at.Membership.Voters.Select(replica => new Wire.Replica { Node = replica.Node, Incarnation = replica.Incarnation })],
        Learners =
            [.. at.Membership.Learners.Select(replica => new Wire.Learner { Node = replica.Node, Incarnation = replica.Incarnation })],
    };

    private static MembershipAt FromWire(Wire.MembershipAt at)
    {
        ReplicaId[] voters = [.. at.Voters.Select(replica => new ReplicaId(replica.Node, replica.Incarnation))];
        ReplicaId[] learners = [.. at.Learners.Select(replica => new ReplicaId(replica.Node, replica.Incarnation))];
        return voters.Length > 0 && voters.Concat(learners).Distinct().Count() == voters.Length + learners.Length
            ? new MembershipAt(at.Offset, at.Epoch, new Raft.Membership(voters, learners))
            : throw new SerializationException("A membership must have voters, and must not list a replica twice.");
    }
}
