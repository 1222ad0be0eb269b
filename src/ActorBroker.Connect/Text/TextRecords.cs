using System.Text;
using System.Text.Json.Nodes;

namespace ActorBroker.Connect.Text;

/// <summary>A record of text input.</summary>
/// <param name="At">Its position in the piece, in bytes.</param>
/// <param name="Line">As it stands in the input, in UTF-8 if it could be decoded.</param>
/// <param name="Problem">Why it cannot be used, or null.</param>
internal sealed record TextRecord(int At, byte[] Line, string? Problem = null)
{
    public byte[] Value { get; init; } = Line;

    /// <summary>The value's fields, unless the format is plain lines.</summary>
    public JsonObject? Row { get; init; }
}

/// <summary>The records in a piece of text input that begins between two records.</summary>
internal sealed class TextRecords
{
    private const int ExcerptUnits = 1000;
    private const int RecordsMax = 20_000;
    private readonly TextLayout _layout;
    private readonly int _unitsMax;

    /// <param name="isSkipping">The <see cref="IsSkipping"/> of the previous piece.</param>
    /// <param name="isFinal">Whether the last line ends with the piece, even without a line end.</param>
    /// <exception cref="FormatException">The rest of the input cannot be read. The caller prefixes the message with the input's
    /// name.</exception>
    public TextRecords(TextLayout layout, ReadOnlySpan<byte> piece, bool isSkipping, bool isFinal)
    {
        var width = layout.Encoding.Width;
        (_layout, _unitsMax, IsSkipping) = (layout, layout.Options.LineMax / width, isSkipping);
        var units = layout.UnitsOf(piece);
        var at = 0;
        while ((at += Gap(units[at..])) < units.Length && Records.Count < RecordsMax)
        {
            var window = units.Slice(at, Math.Min(units.Length - at, _unitsMax + 1));
            var found = layout.HasJsonValues ? NextValue(window, isFinal) : NextLine(window, isFinal);
            if (found is not var (length, taken, defect)) break;
            if (RecordOf(at * width, piece.Slice(at * width, length * width).ToArray(), defect) is { } record) Records.Add(record);
            at += Math.Min(taken, window.Length);
        }

        Length = at * width;
    }

    public List<TextRecord> Records { get; } = [];

    /// <summary>The bytes that were used. The next piece begins after them.</summary>
    public int Length { get; }

    /// <summary>Whether the used bytes end within a line that was too long.</summary>
    public bool IsSkipping { get; private set; }

    /// <summary>Returns the number of code units to skip before the next record. Zero bytes before a line are skipped, because a writer
    /// that continues at its old position in a truncated file leaves a hole of zeros.</summary>
    private int Gap(ReadOnlySpan<byte> units) =>
        _layout.HasJsonValues ? JsonValues.Gap(units) : units.Length - units.TrimStart((byte)0).Length;

    /// <summary>A value without an end throws, because resuming after it would turn its inner objects into records.</summary>
    private (int Length, int Taken, string? Problem)? NextValue(ReadOnlySpan<byte> window, bool isFinal) =>
        JsonValues.Length(window) is >= 0 and var length ? (length, length, null)
        : window.Length > _unitsMax ? throw new FormatException($"has a JSON value of more than {_layout.Options.LineMax} bytes (line-max)")
        : isFinal ? throw new FormatException("ends within a JSON value: complete it, or remove the file")
        : null;

    private (int Length, int Taken, string? Problem)? NextLine(ReadOnlySpan<byte> window, bool isFinal)
    {
        var (feed, isTooLong, max) = (window.IndexOf((byte)'\n'), window.Length > _unitsMax, _layout.Options.LineMax);
        if (IsSkipping)
        {
            IsSkipping = feed < 0;
            return (0, IsSkipping ? window.Length : feed + 1, null);
        }

        if ((_layout.Table?.EndOfRow(window, isFinal && !isTooLong) ?? feed) is >= 0 and var end) return (end, end + 1, null);
        if (!isTooLong && !isFinal) return null;
        if (feed >= 0) return (feed, feed + 1, $"it has a quote that is not closed within the file, or within {max} bytes (line-max)");
        IsSkipping = isTooLong;
        return isTooLong
            ? (Math.Min(_unitsMax, ExcerptUnits), window.Length, $"it has more than {max} bytes (line-max); this is only its beginning")
            : (window.Length, window.Length, null);
    }

    /// <returns>Null for a line without data.</returns>
    private TextRecord? RecordOf(int at, ReadOnlyMemory<byte> bytes, string? defect)
    {
        const byte DosEndOfFile = 0x1A;
        var isDecoded = _layout.Encoding.TryMakeUtf8(ref bytes);
        var line = LineEnds.Trim(bytes).ToArray();
        if (line is [] or [DosEndOfFile]) return null;
        if (defect is not null || _layout.Format == TextFormat.Lines) return new(at, line, defect);
        if (!isDecoded) return new(at, line, $"it {_layout.Options.NotIn(_layout.Encoding)}");
        if (line.AsSpan().Trim(" \t"u8).IsEmpty) return null;
        var row = _layout.Table is { } table
            ? table.RowOf(Encoding.UTF8.GetString(line), bytes.Span.StartsWith(Encoding.UTF8.Preamble), out var problem)
            : JsonText.ObjectOf(line, out problem);
        if (row is null) return problem is null ? null : new(at, line, problem);
        return new(at, line) { Row = row, Value = _layout is { Table: null, HasJsonValues: false } ? line : JsonText.BytesOf(row) };
    }
}
