using System.Buffers;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text;
using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Scan;

/// <summary>Gives a row's key as bytes, and a hash of all that decides its record. The <see cref="HashTopic"/> stores both.</summary>
/// <remarks>Keys are equal only if their bytes are, whatever the database's collation says. A masked value is not in the hash.</remarks>
internal sealed class RowHasher
{
    /// <summary>Precedes each part of a key. UTF-8 never has this byte.</summary>
    public const byte Separator = 0xFF;

    private const int Null = -1, Masked = -2;
    private readonly ArrayBufferWriter<byte> _key = new(), _values = new();
    private readonly int[] _keyIndexes;
    private readonly (int Place, bool IsMasked)[] _hashed;
    private readonly long _seed;

    /// <param name="topic">Before routing.</param>
    public RowHasher(ScannedTable table, ScanSettings settings, string topic)
    {
        var (columns, rules) = (table.Source.Columns, settings.Rules);
        _keyIndexes = table.KeyIndexes;
        _hashed =
        [
            .. from place in Enumerable.Range(0, columns.Length)
            let name = columns[place].Name
            let selects = settings.SelectsBy(topic, name)
            where selects || settings.IsPublished(name)
            select (place, !selects && rules.Masked.Contains(name)),
        ];

        // Whatever changes the records of unchanged rows changes all hashes, so the rows are published again.
        string[] definition =
        [
            .. _hashed.Select(each => columns[each.Place])
                .Select(each => $"{each.Number} {each.Shape} {rules.Masked.Contains(each.Name)} {rules.Renamed(each.Name)}"),
            settings.Filter ?? "", settings.RoutePatternOf(topic), $"{settings.OmitsEnvelope}",
            .. rules.Flattens ? [.. rules.Picked, "", .. rules.Masked, .. rules.Renames.Select(each => $"{each}").Order()] : (string[])[],
            .. rules.Masked.Where(_ => _hashed.Any(each => ColumnGuards.HasMembers(columns[each.Place].Type.Data))),
        ];
        _seed = (long)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(string.Join('\n', definition)));
    }

    public static string[] PartsOf(ReadOnlySpan<byte> key)
    {
        List<string> parts = [];
        foreach (var part in key[1..].Split(Separator)) parts.Add(Encoding.UTF8.GetString(key[1..][part]));
        return [.. parts];
    }

    /// <returns>Valid until the next call; empty if a part is NULL.</returns>
    public ReadOnlySpan<byte> KeyOf(string?[] row)
    {
        _key.ResetWrittenCount();
        foreach (var place in _keyIndexes)
        {
            if (row[place] is not { } text) return [];
            _key.Write([Separator]);
            Encoding.UTF8.GetBytes(text, _key);
        }

        return _key.WrittenSpan;
    }

    /// <summary>A row with only its key.</summary>
    public string?[] RowOf(ReadOnlySpan<byte> key, int columns)
    {
        var row = new string?[columns];
        foreach (var (place, text) in _keyIndexes.Zip(PartsOf(key))) row[place] = text;
        return row;
    }

    public long HashOf(string?[] row, int salt)
    {
        _values.ResetWrittenCount();
        foreach (var (place, isMasked) in _hashed)
        {
            var length = row[place] is not { } text ? Null : isMasked ? Masked : text.Length;
            _values.Write(MemoryMarshal.AsBytes([length]));
            if (length > 0) _values.Write(MemoryMarshal.AsBytes(row[place].AsSpan()));
        }

        return (long)XxHash3.HashToUInt64(_values.WrittenSpan, _seed + salt);
    }
}
