using System.Buffers.Binary;
using static ActorBroker.BatchHeaderLayout;

namespace ActorBroker.Controller.Replication;

/// <summary>Consecutive intact batches of a damaged metadata log. Each batch takes one offset.</summary>
/// <param name="damagedBefore">The damaged bytes that precede the first batch in its segment.</param>
internal sealed class IntactRun(long start, byte[] damagedBefore)
{
    private readonly List<(int Epoch, byte[] Bytes)> _batches = [];

    public long End => start + _batches.Count;

    public int LastEpoch => _batches.Count > 0 ? _batches[^1].Epoch : 0;

    public void Add(int epoch, byte[] bytes) => _batches.Add((epoch, bytes));

    public void RemoveLast() => _batches.RemoveAt(_batches.Count - 1);

    /// <summary>Rebuilds the damaged log up to the end of this run, taking the earlier records from another log. Logs that have the same
    /// epoch at one offset are identical up to it (Raft §5.3).</summary>
    /// <param name="committed">The offset up to which both logs are known to be committed, and so agree without a shared record.</param>
    /// <returns>The records after the other log's snapshot, and the offset of the first one from this run. Null if the other log ends too
    /// early or is not known to agree.</returns>
    public (byte[] Records, long JoinedAt)? Continue(MetadataCopy other, long committed)
    {
        var theirs = other.Batches();
        for (var join = Math.Min(other.Start + theirs.Count, End); _batches.Count > 0 && join >= Math.Max(start, other.Start); join--)
        {
            var count = (int)(join - other.Start);
            var epoch = count > 0 ? theirs[count - 1].Epoch : other.SnapshotEpoch;

            // The leader that wrote this run had every record that was committed up to its epoch (Raft §5.4).
            var isCommitted = count == 0 && (join <= committed || other.State.Epoch <= _batches[0].Epoch);
            if (join > start ? epoch == _batches[(int)(join - 1 - start)].Epoch : Follows(epoch, isCommitted))
            {
                return ([.. theirs.Take(count).Concat(_batches.Skip((int)(join - start))).SelectMany(batch => batch.Bytes)], join);
            }
        }

        return null;
    }

    /// <summary>Whether another log's batch of this epoch is the one that preceded this run. In the same epoch, one leader wrote
    /// both.</summary>
    private bool Follows(int epoch, bool isCommitted) =>
        epoch == _batches[0].Epoch || (epoch < _batches[0].Epoch && (isCommitted || epoch == DamagedBatchEpoch()));

    /// <summary>The epoch in the header of the damaged bytes, if their offset or their length shows that they are one batch.</summary>
    private int? DamagedBatchEpoch() => damagedBefore.Length >= EpochAt + sizeof(int)
        && (BinaryPrimitives.ReadInt64BigEndian(damagedBefore) == start - 1
            || BinaryPrimitives.ReadInt32BigEndian(damagedBefore.AsSpan(LengthAt)) == damagedBefore.Length - EpochAt)
        ? BinaryPrimitives.ReadInt32BigEndian(damagedBefore.AsSpan(EpochAt))
        : null;
}
