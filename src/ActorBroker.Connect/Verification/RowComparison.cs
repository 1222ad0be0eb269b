using System.IO.Hashing;
using System.Runtime.InteropServices;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Verification;

/// <summary>Compares the rows of a source with those of its copy. Either side may be given as change records instead of rows.</summary>
internal sealed class RowComparison : IDisposable
{
    private const int KeyLengthMax = 200, NamesLengthMax = 200, RoundsMax = 3;
    private readonly RowStore _store = new();
    private readonly OrderedDictionary<string, int> _columns = [];
    private readonly Dictionary<TopicPartition, int> _partitions = [];
    private readonly Dictionary<int, long> _truncates = [];
    private readonly HashSet<ulong> _changing = [];

    /// <summary>The hashes of the keys that are left from an earlier round; null for all keys.</summary>
    private HashSet<ulong>? _wanted;
    private long _entries;

    /// <summary>The source is a topic that no longer has its first records.</summary>
    public bool SourceLostRecords { get; set; }

    /// <summary>The copy is a topic that no longer has its first records.</summary>
    public bool CopyLostRecords { get; set; }

    /// <summary>Selects the columns in which a value that only the copy has is a difference. The others are the user's own.</summary>
    public Func<string, bool> MustBeInSource { get; set; } = _ => false;

    /// <summary>Compares all keys, and then again those that were changing, because few keys change all the time.</summary>
    /// <param name="compareAsync">Reads both sides into a comparison that it gets from its argument, and returns the result.</param>
    public static async Task<VerifyResult> SettleAsync(Func<Func<RowComparison>, Task<VerifyResult>> compareAsync, int keysMax)
    {
        RowComparison? last = null;
        var total = await compareAsync(() => last = new());
        for (var round = 1; round < RoundsMax && total is { Changing: > 0, Error: null }; round++)
        {
            var wanted = last!._changing;
            var next = await compareAsync(() => last = new() { _wanted = wanted });
            if (next.Error is not null) break;
            total = next with
            {
                Equal = total.Equal + next.Equal,
                Different = total.Different + next.Different,
                Expired = total.Expired + next.Expired,
                Keys = [.. total.Keys.Concat(next.Keys).Take(keysMax)],
            };
        }

        return total;
    }

    /// <param name="value">Equal values must have the same text.</param>
    public Cell CellOf(string column, string? value) => new(NumberOf(column), value is null ? Cell.Null : HashOf(value));

    public Cell Unchanged(string column) => new(NumberOf(column), Cell.Unchanged);

    /// <summary>Includes the known columns that may have been flattened from these fields. Later cells of an entry replace them.</summary>
    public Cell[] Unchanged(IEnumerable<string> fields) =>
    [
        .. from field in fields
           from column in _columns.Keys.Where(name => name.StartsWith($"{field}_", StringComparison.Ordinal)).Append(field).ToArray()
           select Unchanged(column),
    ];

    public (int Partition, long Offset) PositionOf(TopicPartition partition, long offset)
    {
        _partitions.TryAdd(partition, _partitions.Count);
        return (_partitions[partition], offset);
    }

    public void Add(in RowEntry entry)
    {
        var key = ShortKey(entry.Key);
        if (_wanted?.Contains(HashOf(key)) == false) return;
        _store.Add(entry with { Key = key });
        _entries++;
    }

    /// <summary>Voids the partition's earlier records.</summary>
    public void Truncate(TopicPartition partition, long offset) => _truncates[PositionOf(partition, offset).Partition] = offset;

    /// <param name="result">Names the two sides.</param>
    public async Task<VerifyResult> CompareAsync(VerifyResult result, VerifyContext context, CancellationToken ct)
    {
        var (counts, done) = (new long[Enum.GetValues<Verdict>().Length], 0L);
        List<KeyDifference> keys = [];
        KeyRows? rows = null;
        foreach (var entry in _store.Read())
        {
            if (context.IsReportDue) await context.ReportAsync($"{result.Copy}: comparing, {100 * done / _entries} %", ct);
            done++;
            if (entry.Key != rows?.Key)
            {
                Count();
                rows = new(entry.Key);
            }

            var isTruncated = _truncates.TryGetValue(entry.Position.Partition, out var truncate) && entry.Position.Offset < truncate;
            if (!isTruncated) rows!.Apply(entry);
        }

        Count();
        return result with
        {
            Equal = counts[(int)Verdict.Equal],
            Different = counts[(int)Verdict.Different],
            Changing = counts[(int)Verdict.Changing],
            Expired = counts[(int)Verdict.Expired],
            Keys = keys,
        };

        void Count()
        {
            if (rows is null) return;
            var (verdict, count, problem) = CompareKey(rows);
            counts[(int)verdict] += count;
            if (verdict == Verdict.Changing) _changing.Add(HashOf(rows.Key));
            if (problem is not null && keys.Count < context.KeysMax) keys.Add(new(rows.Key, problem));
        }
    }

    public void Dispose() => _store.Dispose();

    /// <summary>A key that is short enough to store and print, and still unique.</summary>
    private static string ShortKey(string key) =>
        key.Length <= KeyLengthMax ? key : $"{MessageFormat.Shorten(key, KeyLengthMax)} #{HashOf(key):x16}";

    private static ulong HashOf(string text) => XxHash3.HashToUInt64(MemoryMarshal.AsBytes(text.AsSpan())) | 2;

    private int NumberOf(string column)
    {
        _columns.TryAdd(column, _columns.Count);
        return _columns[column];
    }

    private (Verdict Verdict, long Count, string? Problem) CompareKey(KeyRows rows)
    {
        var (source, copy) = (rows.Source, rows.Copy);
        if (rows.IsInFlight) return (Verdict.Changing, 1, null);
        if (source.Count != 0 || copy.Count != 0)
        {
            return source.Count == copy.Count ? (Verdict.Equal, source.Count, null)
                : (source.Count > copy.Count ? CopyLostRecords : SourceLostRecords)
                    ? (Verdict.Expired, Math.Abs(source.Count - copy.Count), null)
                : Different($"{source.Count} in the source, {copy.Count} in the copy");
        }

        // Records of one key in several partitions have no order, so the source may have several valid states.
        Dictionary<long, ulong>[] expected = [.. source.Rows.Values.OfType<Dictionary<long, ulong>>()];
        return copy.Rows.Values.OfType<Dictionary<long, ulong>>().ToArray() switch
        {
            [] when expected.Length == 0 || source.Rows.ContainsValue(null) => (Verdict.Equal, 0, null),
            [] => CopyLostRecords && copy.Rows.Count == 0 ? (Verdict.Expired, 1, null) : Different("missing"),
            _ when expected.Length == 0 =>
                SourceLostRecords && source.Rows.Count == 0 ? (Verdict.Expired, 1, null) : Different("not in the source"),
            [var actual] => expected.Select(row => DifferingColumns(row, actual, expected)).MinBy(names => names.Count) is [_, ..] names
                ? Different($"differs in {MessageFormat.Shorten(string.Join(", ", names), NamesLengthMax)}")
                : (Verdict.Equal, 1, null),
            var all => Different($"{all.Length} rows have this key"),
        };

        static (Verdict, long, string?) Different(string problem) => (Verdict.Different, 1, problem);
    }

    /// <param name="all">The rows that the source has under the key, whose columns a copy may have merged.</param>
    private List<string> DifferingColumns(
        Dictionary<long, ulong> expected, Dictionary<long, ulong> actual, Dictionary<long, ulong>[] all) =>
    [
        .. from cell in expected
           let found = actual.GetValueOrDefault(cell.Key, Cell.Null)
           where cell.Value != found && cell.Value != Cell.Unchanged && !(found == Cell.Unchanged && CopyLostRecords)
           select _columns.GetAt((int)cell.Key).Key,
        .. actual.Where(cell => cell.Value > Cell.Null && !Array.Exists(all, row => row.ContainsKey(cell.Key)))
            .Select(cell => _columns.GetAt((int)cell.Key).Key).Where(MustBeInSource),
    ];

    private enum Verdict
    {
        Equal,
        Different,
        Changing,
        Expired,
    }
}
