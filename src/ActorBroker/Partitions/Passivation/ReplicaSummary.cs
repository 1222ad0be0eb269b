using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Raft;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Passivation;

/// <summary>
/// All that a passivated replica needs to vote and to answer heartbeats. It is the replica's state in the journal from after its log is
/// closed until before that log changes again, so it is also valid after a crash.
/// <code>
/// summary     delayed, if any | facts, if any | tail, if known | incarnation | hard state | Raft log | log | cleaned to
///             | tombstones max | the remote root, if there is one
/// delayed     -3, which is no incarnation: the log has delayed records (format 9)
/// facts       -2, which is no incarnation | length | the bytes as they are (format 7)
/// tail        -1, which is no incarnation | uncompacted bytes | since ms
/// hard state  epoch | count (0 or 1), vote | commit | count, memberships | power cuts | loss epoch | controls
/// controls    start offset | dropped | count, (offset | epoch)
/// membership  offset | epoch | count, voters | count, learners
/// replica     node | incarnation
/// Raft log    start | end | count, (epoch | start)
/// log         start | start epoch | end | oldest ms | oldest bytes | bytes
/// </code>
/// Each number is stored plus one, as an unsigned LEB128. "Tail" is the part of the log that is not compacted yet, "controls" are the Raft
/// log entries that are stored in the hard state, and the "remote root" points to the manifest in the object store.
/// </summary>
/// <param name="CleanedTo">How far this replica has compacted its log, or <see cref="NotCompacted"/>.</param>
/// <param name="TombstonesMax">How far all replicas have compacted their logs.</param>
internal sealed record ReplicaSummary(
    int Incarnation, HardState Hard, LogState RaftLog, PassivatedLog Log, long CleanedTo, long TombstonesMax)
{
    /// <summary>The topic was not compacted when the replica was passivated.</summary>
    public const long NotCompacted = -1;

    private const long UncompactedTailPrefix = -1, FactsPrefix = -2, DelayedPrefix = -3;

    /// <summary><see cref="PartitionLog.Facts"/>, which include the producers of deleted segments. Summaries stay in memory, so only a
    /// tiered log has them: it still has those records, and would store their retries twice.</summary>
    public byte[]? LogFacts { get; init; }

    /// <summary>The log has never had a record, and needs no folder.</summary>
    public bool IsEmpty => RaftLog.End == 0;

    /// <summary>The end of the Raft log, which also counts control entries.</summary>
    public long EndIndex => Hard.Controls.RecordIndexAt(RaftLog.End);

    public static ReplicaSummary OfNew(ReplicaAssignment assigned)
    {
        var members = new Raft.Membership(assigned.Replicas.Select(node => new ReplicaId(node.Value)));

        var state = HardState.Appointed(members, assigned.EpochMin.Value, new ReplicaId(assigned.FirstLeader.Value));
        return new(0, state, LogState.Empty, PassivatedLog.New(assigned.EpochMin), 0, 0);
    }

    /// <summary>Whether the whole log is committed, and the group's voters are the assigned replicas.</summary>
    public bool IsStable(ReplicaAssignment assigned) =>
        Hard is { PendingReset: null, Power.MayLackTail: false } && Hard.CommitHint == EndIndex && assigned.Move is null
        && Hard.Memberships[^1].Membership is { Learners.IsEmpty: true, Voters: var voters } && voters.Length == assigned.Replicas.Length
        && voters.All(voter => assigned.Replicas.Contains(new NodeId(voter.Node)));

    public bool MissedCompaction(TopicSettings topic) => topic.IsCompacted && CleanedTo == NotCompacted && Log.Bytes > 0;

    public byte[] Encode()
    {
        Check.That(Hard is { PendingReset: null, Power.MayLackTail: false });
        var bytes = new List<byte>(capacity: 64);
        Write(Log.HasWaiting ? [DelayedPrefix] : []);
        Write(LogFacts is null ? [] : [FactsPrefix, LogFacts.Length]);
        bytes.AddRange(LogFacts ?? []);
        Write(Log.Uncompacted is { } tail ? [UncompactedTailPrefix, tail.Bytes, tail.SinceMs] : []);
        Write(Incarnation, Hard.Epoch);
        WriteReplicas(Hard.Vote is { } vote ? [vote] : []);
        Write(Hard.CommitHint, Hard.Memberships.Length);
        foreach (var entry in Hard.Memberships)
        {
            Write(entry.Offset, entry.Epoch);
            WriteReplicas(entry.Membership.Voters.AsSpan());
            WriteReplicas(entry.Membership.Learners.AsSpan());
        }

        Write(Hard.Power.Cuts, Hard.Power.Epoch, Hard.Controls.StartOffset, Hard.Controls.Dropped, Hard.Controls.Entries.Length);
        foreach (var entry in Hard.Controls.Entries)
        {
            Write(entry.Offset, entry.Epoch);
        }

        Write(RaftLog.Start, RaftLog.End, RaftLog.Epochs.Length);
        foreach (var (epoch, start) in RaftLog.Epochs)
        {
            Write(epoch, start);
        }

        Write(Log.Start.Value, Log.StartEpoch.Value, Log.End.Value, Log.OldestMs, Log.OldestBytes, Log.Bytes, CleanedTo, TombstonesMax);
        return [.. bytes, .. Log.Remote?.Encode() ?? []];

        void WriteReplicas(ReadOnlySpan<ReplicaId> replicas)
        {
            Write(replicas.Length);
            foreach (var replica in replicas)
            {
                Write(replica.Node, replica.Incarnation);
            }
        }

        void Write(params ReadOnlySpan<long> numbers)
        {
            foreach (var number in numbers)
            {
                var rest = unchecked((ulong)(number + 1));
                for (; rest >= 0x80; rest >>= 7)
                {
                    bytes.Add((byte)((rest & 0x7F) | 0x80));
                }

                bytes.Add((byte)rest);
            }
        }
    }

    /// <param name="bytes">From <see cref="Encode"/>; the journal has verified their checksum.</param>
    public static ReplicaSummary Decode(byte[] bytes)
    {
        var at = 0;
        var (hasDelayed, facts) = (TrySkip(DelayedPrefix), TrySkip(FactsPrefix) ? Bytes(Int()) : null);
        UncompactedTail? tail = TrySkip(UncompactedTailPrefix) ? new(Long(), Long()) : null;
        var (incarnation, epoch, vote, commit) = (Int(), Int(), Replicas(), Long());
        var memberships = ImmutableArray.CreateBuilder<MembershipAt>(Int());
        while (memberships.Count < memberships.Capacity)
        {
            memberships.Add(new MembershipAt(Long(), Int(), new Raft.Membership(Replicas(), Replicas())));
        }

        var hard = new HardState(
            epoch, vote is [var only] ? only : null, commit, memberships.MoveToImmutable(), Power: new PowerLoss(Int(), false, Int()));
        var (controlsStart, dropped, controls) = (Long(), Long(), ImmutableArray.CreateBuilder<ControlEntry>(Int()));
        while (controls.Count < controls.Capacity)
        {
            controls.Add(new ControlEntry(Long(), Int()));
        }

        hard = hard with { Controls = new ControlEntries(controlsStart, dropped, controls.MoveToImmutable()) };
        var (start, end, epochs) = (Long(), Long(), ImmutableArray.CreateBuilder<EpochStart>(Int()));
        while (epochs.Count < epochs.Capacity)
        {
            epochs.Add(new EpochStart(Int(), Long()));
        }

        var log = new PassivatedLog(new(epoch), new(Long()), new(Int()), new Offset(Long()), Long(), Long(), Long(), IsNew: false);
        var (cleanedTo, tombstonesMax) = (Long(), Long());
        log = log with { HasWaiting = hasDelayed, Uncompacted = tail, Remote = at == bytes.Length ? null : RemoteRoot.Decode(bytes[at..]) };
        return new(incarnation, hard, new LogState(start, end, epochs.MoveToImmutable()), log, cleanedTo, tombstonesMax)
        {
            LogFacts = facts,
        };

        bool TrySkip(long prefix)
        {
            var before = at;
            if (Long() != prefix) at = before;
            return at > before;
        }

        byte[] Bytes(int length) => bytes[at..(at += length)];

        ReplicaId[] Replicas()
        {
            var replicas = new ReplicaId[Int()];
            for (var i = 0; i < replicas.Length; i++)
            {
                replicas[i] = new ReplicaId(Int(), Int());
            }

            return replicas;
        }

        int Int() => checked((int)Long());

        long Long()
        {
            var number = 0L;
            for (var shift = 0; ; shift += 7)
            {
                number |= (bytes[at] & 0x7FL) << shift;
                if (bytes[at++] < 0x80)
                {
                    return unchecked(number - 1);
                }
            }
        }
    }
}
