using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace ActorBroker.Tables;

/// <summary>A row's identity, which is that of log compaction: its partition, and 96 bits of its key's XXH128.</summary>
/// <remarks>Key files store it as it is in memory, in 16 little-endian bytes.</remarks>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct RowKey(ulong Low, uint High, int Partition)
{
    public const int Bytes = 16;

    public static RowKey Of(int partition, ReadOnlySpan<byte> key)
    {
        var hash = XxHash128.HashToUInt128(key);
        return new((ulong)hash, (uint)(hash >> 64), partition);
    }

    public override int GetHashCode() => (int)Low ^ Partition;
}

/// <summary>Which rows of a batch are current, and which stored rows they replace.</summary>
internal sealed class KeyChanges
{
    private const int Deleted = -1;
    private readonly Dictionary<RowKey, int> _latest = [];

    /// <summary>By partition: the first row after its last truncate event.</summary>
    private readonly Dictionary<int, int> _truncated = [];
    private readonly List<(int Row, int From, int[] Columns)> _inherited = [];

    /// <summary>Rows that take some columns from the stored row of their key.</summary>
    public Dictionary<RowKey, (int Row, int[] Columns)> Incomplete { get; } = [];

    public int Count => _latest.Count + _truncated.Count;

    public IEnumerable<int> CurrentRows => _latest.Where(each => IsCurrent(each.Key, each.Value)).Select(each => each.Value).Order();

    public bool Replaces(RowKey key) => _latest.ContainsKey(key) || _truncated.ContainsKey(key.Partition);

    /// <param name="unchanged">Indexes of the columns that keep their previous value.</param>
    public void Upsert(RowKey key, int row, int[] unchanged)
    {
        if (unchanged.Length > 0)
        {
            if (!Replaces(key)) Incomplete[key] = (row, unchanged);
            else if (_latest.TryGetValue(key, out var previous) && IsCurrent(key, previous)) _inherited.Add((row, previous, unchanged));
        }

        _latest[key] = row;
    }

    public void Delete(RowKey key) => _latest[key] = Deleted;

    public void Truncate(int partition, int nextRow) => _truncated[partition] = nextRow;

    /// <summary>Passes unchanged values on within the batch, once <see cref="Incomplete"/> rows have theirs.</summary>
    public void Inherit(RowBuffer rows)
    {
        foreach (var (row, from, columns) in _inherited)
        {
            foreach (var index in columns) rows.Root.Children[index].Copy(row, rows.Root.Children[index], from);
        }
    }

    private bool IsCurrent(RowKey key, int row) => row >= _truncated.GetValueOrDefault(key.Partition);
}
