using ActorBroker.Log.Delayed;

namespace ActorBroker.Log;

/// <summary>Checks that a batch with the sequence numbers of a stored one also has its records.</summary>
/// <remarks>The checksums cannot tell: a retry may have new timestamps, and the broker stamps, recompresses and splits batches.
/// Duplicates are rare, so the stored batch is read again, and the producer state needs no fingerprint.</remarks>
public static class Duplicates
{
    /// <summary>Whether the stored batch has other keys, values or headers. False if it is no longer whole in the local log.</summary>
    /// <param name="log">With nothing staged.</param>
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
            AddStored(log, original + -1, ref stored, isHeldOnly: true);
        }

        // Delays change headers, and a record that was delayed the first time may be due at its retry.
        return stored.Count == sent.Count
            && (stored.Records != sent.Records || (!stored.HasHeld && !sent.HasHeld && stored.Headers != sent.Headers));
    }

    private static void AddStored(PartitionLog log, Offset at, ref Digest digest, bool isHeldOnly = false)
    {
        using var lease = log.Read(at, at + 1, bytesMax: 1, firstBatchWhole: true).Batches;
        if (lease is not null && BatchView.Trust(lease.Bytes.Span) is var batch && batch.BaseOffset == at && batch.IsControl == isHeldOnly)
        {
            digest.Add(batch);
        }
    }

    /// <summary>Sums, because splitting a batch changes the order of its records.</summary>
    private struct Digest
    {
        public int Count { get; private set; }

        public long Records { get; private set; }

        public long Headers { get; private set; }

        public bool HasHeld { get; private set; }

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
            else if (WaitingBatch.TryRead(batch, out var waiting) && waiting is { Type: ControlType.Held, IsFollowed: true })
            {
                HasHeld = true;
                for (var rest = waiting.Entries; !rest.IsEmpty;)
                {
                    var entry = new HeldEntry(rest);
                    Add(entry.At(0));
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
            Records += HashOf(record.Key, record.Value);
            Headers += HashOf(record.HeaderSection, NullableBytes.Null);
        }
    }
}
