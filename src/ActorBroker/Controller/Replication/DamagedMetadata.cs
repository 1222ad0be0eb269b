using System.Buffers.Binary;
using System.Text.Json;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Replication;
using ActorBroker.Storage;
using static ActorBroker.BatchHeaderLayout;

namespace ActorBroker.Controller.Replication;

/// <summary>What is left of a damaged metadata log, and the rule that decides which copy may replace it.</summary>
/// <remarks>The replica keeps its identity and its vote, so the new log must hold every record of the old one that may be committed. That
/// is true of the log of a leader whose epoch is no older than the replica's, and of any log that is at least as up to date as the old one
/// was (Raft §5.4.1). Any other log, even the intact part of a damaged one, only supplies the damaged ranges.</remarks>
internal sealed class DamagedMetadata
{
    private readonly ReplicaState _stored;

    private readonly List<IntactRun> _runs = [];

    /// <summary>The run after the last damage, up to the end of the log. Null if there is none.</summary>
    private IntactRun? _suffix;

    /// <summary>An upper bound on the last epoch and end offset that the log had before the damage. Null if its end is unknown.</summary>
    private (int Epoch, long End)? _last;

    private DamagedMetadata(ReplicaState stored) => _stored = stored;

    /// <summary>The log up to its first unrepaired damage, from which another damaged node can take the ranges that it lacks. It grows with
    /// each failed rebuild that repairs a range. Null if there is nothing to offer.</summary>
    public MetadataCopy? IntactPart { get; private set; }

    /// <summary>If false, no copy can be compared with the old log, so only a leader's can replace it.</summary>
    public bool IsEndKnown => _last is not null;

    /// <summary>Reads the segments without the log's indexes and checkpoints, any of which may be what is damaged.</summary>
    public static DamagedMetadata Read(NodeStorage storage, ReplicaState stored, LogCorruptException cause)
    {
        var damaged = new DamagedMetadata(stored);
        foreach (var (path, baseOffset) in MetadataFiles.Segments(storage))
        {
            var bytes = storage.Files.ReadAll(path) ?? [];
            damaged.Scan(bytes, baseOffset);
            if (cause.Path == path && cause.Position >= bytes.Length)
            {
                damaged._last = null;    // flushed records are missing after the last batch
            }
        }

        if (damaged._last is not { } last || last.End < stored.CommitHint)
        {
            (damaged._last, damaged._suffix) = (null, null);
        }

        return damaged;
    }

    /// <summary>Rebuilds the log without a peer, which is possible if the node's own snapshot covers every damaged record.</summary>
    /// <param name="snapshot">Null if there is none, or it is damaged.</param>
    public MetadataCopy? RebuildFrom(MetadataSnapshot? snapshot)
    {
        var own = new MetadataCopy(_stored, snapshot, []);
        if (_last?.End <= own.Start)
        {
            return own;
        }

        if (_suffix?.Continue(own, committed: own.Start) is { } whole)
        {
            return own with { Records = whole.Records };
        }

        IntactPart = _stored.PendingReset is null ? own with { Source = CopySource.DamagedReplica } : null;
        ExtendIntactPart(own, committed: own.Start);
        return null;
    }

    /// <returns>The replica that replaces this one; null if the peer's copy may lack records that this replica has acknowledged.</returns>
    public MetadataCopy? RebuildFrom(MetadataCopy peer)
    {
        var (theirs, last) = (peer.State, peer.Last);

        // Power tracks whether a power failure may have cost the replica unflushed entries.
        var powerLossEpoch = theirs.Power?.Epoch ?? 0;
        if (theirs.GroupId != _stored.GroupId || powerLossEpoch < (_stored.Power?.Epoch ?? 0))
        {
            return null;
        }

        var state = _stored with
        {
            Epoch = Math.Max(_stored.Epoch, theirs.Epoch),
            Vote = theirs.Epoch > _stored.Epoch ? null : _stored.Vote,
            CommitHint = peer.Start,
            Memberships = theirs.Memberships,
            PendingReset = null,
            Power = powerLossEpoch == 0
                ? _stored.Power
                : (_stored.Power ?? new StoredPowerLoss(0, false, 0)) with { Epoch = powerLossEpoch },
        };
        if ((peer.Source == CopySource.Leader && theirs.Epoch >= _stored.Epoch)
            || (peer.Source != CopySource.DamagedReplica && _last is { } own && last.CompareTo(own) >= 0))
        {
            return new MetadataCopy(state, peer.Snapshot, peer.Records);
        }

        if (_stored.PendingReset is not null || _suffix?.Continue(peer, _stored.CommitHint) is not var (records, joinedAt))
        {
            ExtendIntactPart(peer, _stored.CommitHint);
            return null;
        }

        // Each list begins with the last membership that its replica knows to be committed, which may be after the join.
        var before = Array.FindAll(theirs.Memberships, each => each.Offset < joinedAt);
        var memberships = before.Length == 0 || peer.Source == CopySource.DamagedReplica
            ? _stored.Memberships
            : [.. before, .. _stored.Memberships.Where(each => each.Offset >= joinedAt)];
        return new MetadataCopy(state with { Memberships = memberships }, peer.Snapshot, records);
    }

    private void ExtendIntactPart(MetadataCopy other, long committed)
    {
        foreach (var run in _runs)
        {
            if (IntactPart is { } part && run.End > part.Last.End && run.Continue(other, committed) is { } longer)
            {
                var state = part.State with { Epoch = Math.Max(part.State.Epoch, other.State.Epoch) };
                IntactPart = part with { State = state, Snapshot = other.Snapshot, Records = longer.Records };
            }
        }
    }

    /// <summary>Each batch of the metadata log takes one offset.</summary>
    private void Scan(ReadOnlySpan<byte> bytes, long baseOffset)
    {
        if (_last?.End != baseOffset)
        {
            (_suffix, _last) = (null, (_stored.Epoch, baseOffset));
        }

        var (next, intactUpTo) = (baseOffset, 0);
        for (var at = 0; at < bytes.Length;)
        {
            var isValid = BatchView.Read(bytes[at..], MetadataRecords.BytesMax, out var batch) == BatchError.None;
            if (isValid && IsNextBatch(batch, next))
            {
                if (_suffix is null)
                {
                    _runs.Add(_suffix = new IntactRun(batch.BaseOffset.Value, bytes[intactUpTo..at].ToArray()));
                }

                _suffix.Add(batch.Epoch.Value, bytes.Slice(at, batch.SizeInBytes).ToArray());
                (next, at) = (batch.NextOffset.Value, at + batch.SizeInBytes);
                (_last, intactUpTo) = ((batch.Epoch.Value, next), at);
                continue;
            }

            if (isValid && batch.Epoch.Value < _suffix?.LastEpoch)
            {
                _suffix!.RemoveLast();    // either of the two epochs may be the damaged one
            }

            // The end of the log stays known if the damage is confined to one batch, whose size is certain.
            var isConfined = _last is not null && (isValid || IsLastBatch(bytes[at..], next));
            (_suffix, _last) = (null, isConfined ? (_stored.Epoch, ++next) : null);
            at += !isConfined ? 1 : isValid ? batch.SizeInBytes : bytes.Length - at;
        }
    }

    /// <summary>Whether the bytes are exactly the batch of this offset, as either its length or its CRC shows.</summary>
    private static bool IsLastBatch(ReadOnlySpan<byte> rest, long offset)
    {
        return rest.Length >= BatchView.HeaderBytes && BinaryPrimitives.ReadInt64BigEndian(rest) == offset
            && (BinaryPrimitives.ReadInt32BigEndian(rest[LengthAt..]) == rest.Length - BytesBeforeLengthCounts
                || BinaryPrimitives.ReadUInt32BigEndian(rest[CrcAt..]) == Crc32C.Of(rest[CrcFrom..]));
    }

    /// <summary>The checksum covers neither the offset nor the epoch.</summary>
    private bool IsNextBatch(BatchView batch, long next)
    {
        var (offset, epoch) = (batch.BaseOffset.Value, batch.Epoch.Value);
        var epochMin = _suffix?.LastEpoch ?? 0;
        if ((_last is null ? offset < next : offset != next) || epoch < epochMin || epoch > _stored.Epoch)
        {
            return false;
        }

        try
        {
            _ = MetadataRecords.Read(batch);
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
