using ActorBroker.Log.Delayed;

namespace ActorBroker.Log;

/// <summary>Checks that a batch with the sequence numbers of a stored one also has its records.</summary>
/// <remarks>Comparing the batches' checksums is not enough: a retry may have new timestamps, and the broker stamps, recompresses and
/// splits batches. Duplicates are rare, so the stored batch is read again, and the producer state needs no fingerprint.</remarks>
internal static class Duplicates
{
    /// <summary>Whether the stored batch has other keys, values or headers. False if it is no longer whole in the local log.</summary>
    /// <param name="log">All its buffered batches must have been written.</param>
    /// <param name="original">The base offset that came with <see cref="AppendVerdict.Duplicate"/>.</param>
    /// <param name="held">The delayed records that were taken out of <paramref name="batch"/>, or null.</param>
    public static bool Differs(PartitionLog log, Offset original, BatchView batch, byte[]? held)
    {
        ArgumentNullException.ThrowIfNull(log);
        var (sent, stored) = (default(Digest), default(Digest));
        sent.Add(batch);
        if (held is not null)
        {
            sent.Add(BatchView.Trust(held));
        }

        AddStored(log, original, ref stored);
        if (stored.Count < sent.Count)
        {
            AddStored(log, original + -1, ref stored, isDelayedOnly: true);
        }

        // Delays change headers, and a record that was delayed the first time may be due at its retry.
        var hasOriginalHeaders = !stored.HasDelayed && !sent.HasDelayed && !stored.HasVersion;
        return stored.Count == sent.Count && (stored.Records != sent.Records || (hasOriginalHeaders && stored.Headers != sent.Headers));
    }

    private static void AddStored(PartitionLog log, Offset at, ref Digest digest, bool isDelayedOnly = false)
    {
        using var lease = log.Read(at, at + 1, bytesMax: 1, firstBatchWhole: true).Batches;
        if (lease is not null && BatchView.Trust(lease.Bytes.Span) is var batch && batch.BaseOffset == at
            && batch.IsControl == isDelayedOnly)
        {
            digest.Add(batch);
        }
    }

    /// <summary>Sums of the records' hashes. Sums ignore order, which changes when a batch is split into delayed and undelayed
    /// records.</summary>
    private struct Digest
    {
        public int Count { get; private set; }

        public long Records { get; private set; }

        public long Headers { get; private set; }

        public bool HasDelayed { get; private set; }

        /// <summary>The leader of an indexed topic has rewritten the headers.</summary>
        public bool HasVersion { get; private set; }

        public void Add(BatchView batch)
        {
            if (!batch.IsControl)
            {
                using var records = new RecordReader(batch);
                while (records.MoveNext())
                {
                    Add(records.Current);
                }
            }
            else if (DelayControlBatch.TryRead(batch, out var waiting) && waiting is { StoresRecords: true, IsPairedWithNext: true })
            {
                HasDelayed = true;
                for (var rest = waiting.Entries; !rest.IsEmpty;)
                {
                    var entry = new DelayedRecordView(rest);
                    if (!entry.IsErased) Add(entry.At(0));
                    rest = rest[entry.Bytes.Length..];
                }
            }
        }

        private static int HashOf(NullableBytes first, NullableBytes second)
        {
            var hash = default(HashCode);
            hash.Add(first.LengthOrMinusOne);
            hash.Add(second.LengthOrMinusOne);
            hash.AddBytes(first.Span);
            hash.AddBytes(second.Span);
            return hash.ToHashCode();
        }

        private void Add(Record record)
        {
            Count++;
            HasVersion |= VersionHeaders.Stored(record) >= 0;
            Records += HashOf(record.Key, record.Value);
            Headers += HashOf(record.HeaderSection, NullableBytes.Null);
        }
    }
}
