using System.Globalization;
using System.Text;

namespace ActorBroker.Connect.MySql.Binlog;

/// <summary>A global transaction ID.</summary>
/// <param name="Source">The text before the number: <c>UUID:</c> or <c>UUID:TAG:</c> in MySQL, <c>DOMAIN-SERVER-</c> in MariaDB.</param>
internal readonly record struct Gtid(string Source, ulong Number)
{
    /// <summary>MariaDB's replication domain.</summary>
    public ReadOnlySpan<char> Domain => Source.AsSpan(0, Source.IndexOf('-', StringComparison.Ordinal));

    public override string ToString() => $"{Source}{Number}";
}

/// <summary>The transactions up to some point of a server's history, which its replicas know by the same IDs.</summary>
internal abstract class GtidSet
{
    public static GtidSet Parse(string text, bool isMariaDb) => isMariaDb ? new MariaDbGtidSet(text) : new MySqlGtidSet(text);

    public abstract void Add(Gtid gtid);

    public abstract bool Contains(Gtid gtid);

    /// <param name="other">A set of the same kind.</param>
    public abstract bool Contains(GtidSet other);

    /// <summary>Whether it has those of another set's transactions whose source is wanted. In MariaDB, this set must have the last GTID of
    /// each server: a promoted replica reuses the numbers that it has missed.</summary>
    public abstract bool HasAll(GtidSet other, Func<string, bool> isWanted);

    protected static string[] PartsOf(string text) =>
        text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    protected static ulong NumberOf(string text) => ulong.Parse(text, CultureInfo.InvariantCulture);
}

/// <summary>The last GTID of each replication domain, within which transactions have one order on every server.</summary>
internal sealed class MariaDbGtidSet(string text) : GtidSet
{
    private readonly List<Gtid> _last = [.. PartsOf(text).Select(part =>
        new Gtid(part[..(part.LastIndexOf('-') + 1)], NumberOf(part[(part.LastIndexOf('-') + 1)..])))];

    public IReadOnlyList<Gtid> Last => _last;

    public override void Add(Gtid gtid)
    {
        for (var i = 0; i < _last.Count; i++)
        {
            if (!HasSameDomain(_last[i], gtid)) continue;
            _last[i] = gtid;
            return;
        }

        _last.Add(gtid);
    }

    public override bool Contains(Gtid gtid) => _last.Exists(last => HasSameDomain(last, gtid) && last.Number >= gtid.Number);

    public override bool Contains(GtidSet other) => ((MariaDbGtidSet)other)._last.TrueForAll(Contains);

    public override bool HasAll(GtidSet other, Func<string, bool> isWanted) => ((MariaDbGtidSet)other)._last.TrueForAll(gtid =>
        !isWanted(gtid.Source) || _last.Exists(last => last.Source == gtid.Source && last.Number >= gtid.Number));

    public override string ToString() => string.Join(',', _last);

    private static bool HasSameDomain(Gtid one, Gtid other) => one.Domain.SequenceEqual(other.Domain);
}

/// <summary>Ranges of transaction numbers for each source.</summary>
internal sealed class MySqlGtidSet : GtidSet
{
    private readonly SortedDictionary<string, List<(ulong First, ulong Last)>> _ranges = new(StringComparer.Ordinal);

    /// <param name="text">Like <c>UUID:1-5:7:tag:1-2,UUID:3</c>.</param>
    public MySqlGtidSet(string text)
    {
        foreach (var parts in PartsOf(text).Select(part => part.ToLowerInvariant().Split(':')))
        {
            var source = $"{parts[0]}:";
            foreach (var part in parts.Skip(1))
            {
                if (char.IsAsciiDigit(part[0])) Add(source, NumberOf(part.Split('-')[0]), NumberOf(part.Split('-')[^1]));
                else source = $"{parts[0]}:{part}:";
            }
        }
    }

    public override void Add(Gtid gtid) => Add(gtid.Source, gtid.Number, gtid.Number);

    public override bool Contains(Gtid gtid) => Contains(gtid.Source, gtid.Number, gtid.Number);

    public override bool Contains(GtidSet other) => HasAll(other, _ => true);

    public override bool HasAll(GtidSet other, Func<string, bool> isWanted) => ((MySqlGtidSet)other)._ranges.All(each =>
        !isWanted(each.Key) || each.Value.TrueForAll(range => Contains(each.Key, range.First, range.Last)));

    /// <summary>The encoding in a request for the binlog. Servers before 8.3 know only the one without tags.</summary>
    public byte[] ToBytes()
    {
        var hasTags = _ranges.Keys.Any(source => source.Split(':')[1].Length > 0);
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(hasTags ? (1L << 56) | ((long)_ranges.Count << 8) | 1 : _ranges.Count);
        foreach (var (source, ranges) in _ranges)
        {
            var parts = source.Split(':');
            writer.Write(Guid.Parse(parts[0]).ToByteArray(bigEndian: true));
            if (hasTags) writer.Write([(byte)(parts[1].Length << 1), .. Encoding.ASCII.GetBytes(parts[1])]);
            writer.Write((long)ranges.Count);
            foreach (var bound in ranges.SelectMany(range => (ulong[])[range.First, range.Last + 1])) writer.Write(bound);
        }

        return bytes.ToArray();
    }

    public override string ToString() => string.Join(',', _ranges.Select(each =>
        each.Key + string.Join(
            ':', each.Value.Select(range => range.First == range.Last ? $"{range.First}" : $"{range.First}-{range.Last}"))));

    private bool Contains(string source, ulong first, ulong last) =>
        _ranges.GetValueOrDefault(source)?.Exists(range => range.First <= first && last <= range.Last) == true;

    private void Add(string source, ulong first, ulong last)
    {
        if (!_ranges.TryGetValue(source, out var ranges)) _ranges[source] = ranges = [];
        var at = ranges.Count;
        for (; at > 0 && ranges[at - 1].Last + 1 >= first; at--)
        {
            if (ranges[at - 1].First > last + 1) continue;
            (first, last) = (Math.Min(first, ranges[at - 1].First), Math.Max(last, ranges[at - 1].Last));
            ranges.RemoveAt(at - 1);
        }

        ranges.Insert(at, (first, last));
    }
}
