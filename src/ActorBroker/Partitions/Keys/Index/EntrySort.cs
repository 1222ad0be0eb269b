namespace ActorBroker.Partitions.Keys.Index;

/// <summary>Sorts a memtable's entries without moving them. A radix sort orders items that consist of the first 32 bits of a hash and a
/// position; the few keys that share those bits are then compared in full.</summary>
internal static class EntrySort
{
    private const int GatheredEntries = 64;

    /// <summary>The first <paramref name="count"/> entries by hash, and then by position.</summary>
    public static IEnumerable<KeyEntry> ByHash(KeyEntry[] entries, int count)
    {
        var (items, gathered) = (BufferPool<ulong>.Shared.Rent(count), new KeyEntry[GatheredEntries]);
        Sort(entries, items.AsSpan(0, count));
        for (var first = 0; first < count; first += GatheredEntries)
        {
            // In a loop of its own, the processor waits for many cache misses at once.
            var length = Math.Min(GatheredEntries, count - first);
            Gather(entries, items.AsSpan(first, length), gathered);
            for (var i = 0; i < length; i++)
            {
                yield return gathered[i];
            }
        }

        BufferPool<ulong>.Shared.Return(items);
    }

    private static void Gather(KeyEntry[] entries, ReadOnlySpan<ulong> items, KeyEntry[] gathered)
    {
        for (var i = 0; i < items.Length; i++)
        {
            gathered[i] = entries[(int)items[i]];
        }
    }

    private static void Sort(KeyEntry[] entries, Span<ulong> items)
    {
        for (var i = 0; i < items.Length; i++)
        {
            items[i] = (entries[i].Hash.High >> 32 << 32) | (uint)i;
        }

        var rented = BufferPool<ulong>.Shared.Rent(items.Length);
        var scratch = rented.AsSpan(0, items.Length);
        for (var shift = 32; shift < 64; shift += 16)
        {
            SortByByte(items, scratch, shift);
            SortByByte(scratch, items, shift + 8);
        }

        BufferPool<ulong>.Shared.Return(rented);
        Comparison<ulong> inFull = (a, b) => entries[(int)a].Hash.CompareTo(entries[(int)b].Hash) is var order and not 0
            ? order
            : a.CompareTo(b);
        for (int first = 0, end; first < items.Length; first = end)
        {
            var isOneKey = true;
            for (end = first + 1; end < items.Length && items[end] >> 32 == items[first] >> 32; end++)
            {
                isOneKey &= entries[(int)items[end]].Hash == entries[(int)items[first]].Hash;
            }

            if (!isOneKey)
            {
                items[first..end].Sort(inFull);
            }
        }
    }

    /// <summary>Keeps the order of items with the same byte.</summary>
    private static void SortByByte(ReadOnlySpan<ulong> from, Span<ulong> to, int shift)
    {
        Span<int> next = stackalloc int[256];
        foreach (var item in from)
        {
            next[(byte)(item >> shift)]++;
        }

        for (int value = 0, start = 0; value < next.Length; value++)
        {
            (next[value], start) = (start, start + next[value]);
        }

        foreach (var item in from)
        {
            to[next[(byte)(item >> shift)]++] = item;
        }
    }
}
