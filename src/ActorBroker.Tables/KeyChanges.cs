using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text.Json.Serialization;
using ActorBroker.Connect.Columnar;

namespace ActorBroker.Tables;

/// <summary>A key in one partition, as log compaction knows it: the partition, and 96 bits of the key's XXH128.</summary>
/// <remarks>Key files store it as it is in memory, in 16 little-endian bytes.</remarks>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct RowKey(
    [property: JsonPropertyName("low")] ulong Low,
    [property: JsonPropertyName("high")] uint High,
    [property: JsonPropertyName("partition")] int Partition)
{
    public const int Bytes = 16;

    public static RowKey Of(int partition, ReadOnlySpan<byte> key)
    {
        var hash = XxHash128.HashToUInt128(key);
        return new((ulong)hash, (uint)(hash >> 64), partition);
    }

    public RowKey InAnyPartition() => this with { Partition = 0 };

    public override int GetHashCode() => (int)Low ^ Partition;
}

/// <summary>Orders the records of one key in different partitions, as after partitions were added. Offsets order those of one.</summary>
/// <param name="TimestampMs">-1 for none.</param>
internal readonly record struct KeyVersion(long TimestampMs, int Partition)
{
    /// <summary>In a tie, the higher partition is more likely the one that was added.</summary>
    public bool IsAfter(KeyVersion other) =>
        TimestampMs != other.TimestampMs ? TimestampMs > other.TimestampMs : Partition > other.Partition;
}

/// <summary>A field that an update has left out, because its large value has not changed.</summary>
/// <param name="Columns">The field's current column, and those left from its earlier types.</param>
/// <param name="IsNeverNull">Whether the omitted value is known not to be null. False for a field that was flattened out of a larger
/// omitted value.</param>
internal sealed record UnchangedField(string Name, ColumnVector[] Columns, bool IsNeverNull);

/// <summary>Which rows of a batch are current, and which stored rows they replace.</summary>
internal sealed class KeyChanges
{
    private const int Deleted = -1;
    private readonly Dictionary<RowKey, (int Row, long TimestampMs)> _latest = [];

    /// <summary>By <see cref="RowKey.InAnyPartition"/>: the newest version of each key of the batch, which may be a stored one.</summary>
    private readonly Dictionary<RowKey, KeyVersion> _newest = [];

    /// <summary>By partition: the first row after its last truncate event.</summary>
    private readonly Dictionary<int, int> _truncated = [];

    /// <summary>The rows with unchanged fields, each with the row of the batch that has their values, if there is one.</summary>
    private readonly List<(int Row, int? From, UnchangedField[] Fields)> _partial = [];

    /// <summary>Rows that take some fields from the stored row of their key.</summary>
    public Dictionary<RowKey, (int Row, UnchangedField[] Fields)> Incomplete { get; } = [];

    public int Count => _latest.Count + _truncated.Count;

    public bool HasDeletes { get; private set; }

    /// <summary>The end of each partition, with its open transactions, after the batch was read. Empty if the table has no use for its
    /// <see cref="RecentDeletes"/>.</summary>
    public long[] LogEnds { get; set; } = [];

    public IEnumerable<int> CurrentRows =>
        _latest.Where(each => IsCurrent(each.Key, each.Value.Row) && IsNewest(each.Key)).Select(each => each.Value.Row).Order();

    public IEnumerable<KeyDelete> CurrentDeletes => _latest.Where(each => each.Value.Row == Deleted && IsNewest(each.Key))
        .Select(each => new KeyDelete(each.Key, each.Value.TimestampMs));

    public static CellError UnknownValue(string field) =>
        new(field, null, "the update omits its unchanged value, which the table does not have");

    /// <summary>Decides between the partitions of each key. Call it once, after the last record.</summary>
    public void FindNewest()
    {
        _newest.EnsureCapacity(_latest.Count);
        foreach (var (key, (row, timestampMs)) in _latest)
        {
            if (row == Deleted || IsCurrent(key, row)) Compete(key, timestampMs);
        }
    }

    /// <summary>Whether a stored row <see cref="Replaces">is replaced</see> or <see cref="HasRival">has a rival</see>.</summary>
    public bool Concerns(RowKey key) => _newest.ContainsKey(key.InAnyPartition()) || _truncated.ContainsKey(key.Partition);

    /// <summary>Whether the batch has a later record for this key in this partition.</summary>
    public bool Replaces(RowKey key) => _latest.ContainsKey(key) || _truncated.ContainsKey(key.Partition);

    /// <summary>Whether the batch has this key only in other partitions, so that timestamps must decide.</summary>
    public bool HasRival(RowKey key) => _newest.ContainsKey(key.InAnyPartition()) && !Replaces(key);

    /// <summary>Makes a version of a key its current one, if it is the newest so far.</summary>
    /// <returns>Whether it is.</returns>
    public bool Compete(RowKey key, long timestampMs)
    {
        var version = new KeyVersion(timestampMs, key.Partition);
        ref var newest = ref CollectionsMarshal.GetValueRefOrAddDefault(_newest, key.InAnyPartition(), out var exists);
        if (exists && newest.IsAfter(version)) return false;
        newest = version;
        return true;
    }

    /// <param name="hasPrevious">Whether the key's previous change is in the table. If not, the key's existing row is outdated, and
    /// unchanged fields are not copied from it.</param>
    public void Upsert(RowKey key, int row, DateTimeOffset? timestamp, UnchangedField[] unchanged, bool hasPrevious)
    {
        if (unchanged.Length > 0)
        {
            if (hasPrevious && !Replaces(key)) Incomplete[key] = (row, unchanged);
            var isInBatch = _latest.TryGetValue(key, out var previous) && IsCurrent(key, previous.Row);
            _partial.Add((row, hasPrevious && isInBatch ? previous.Row : null, unchanged));
        }

        _latest[key] = (row, MillisecondsOf(timestamp));
    }

    public void Delete(RowKey key, DateTimeOffset? timestamp) => (_latest[key], HasDeletes) = ((Deleted, MillisecondsOf(timestamp)), true);

    public void Truncate(int partition, int nextRow) => _truncated[partition] = nextRow;

    /// <summary>Copies the omitted values of updates from earlier rows of the batch. Call it after the <see cref="Incomplete"/> rows have
    /// received their values from the stored rows.</summary>
    public void Inherit(RowBuffer rows, CellErrors errors)
    {
        foreach (var (row, from, fields) in _partial)
        {
            foreach (var field in from is null ? [] : fields)
            {
                foreach (var column in field.Columns) column.Copy(row, column, from!.Value);
                errors.Inherit(row, field.Name, from!.Value);
            }

            // A database omits only large values, so a null means that the table never had the value.
            UnchangedField[] unknown = [.. fields.Where(field => !field.Columns.Any(column => column.Has(row)))];
            foreach (var field in unknown.Where(each => each.IsNeverNull || unknown.Length == fields.Length))
            {
                var isDropped = field.Columns is [_, ..] && !field.Columns.Any(rows.Root.Children.Contains);
                if (isDropped || errors.Has(row, field.Name)) continue;
                errors.Add(row, UnknownValue(field.Name));
            }
        }
    }

    private static long MillisecondsOf(DateTimeOffset? timestamp) => timestamp?.ToUnixTimeMilliseconds() ?? -1;

    private bool IsNewest(RowKey key) => _newest[key.InAnyPartition()].Partition == key.Partition;

    private bool IsCurrent(RowKey key, int row) => row >= _truncated.GetValueOrDefault(key.Partition);
}
