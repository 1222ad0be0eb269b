namespace ActorBroker.Connect.Text;

/// <summary>How text input is written, as its first bytes show: encoding, line ends, separator and header.</summary>
/// <param name="First">Where the records begin, in bytes.</param>
internal sealed record TextLayout(TextFormat Format, TextOptions Options, TextEncoding Encoding, bool CrEndsLines, int First)
{
    private const int SampleRows = 50;

    public CsvTable? Table { get; private init; }

    public int? HeaderRow { get; private init; }

    /// <summary>Whether records are JSON values that may span or share lines.</summary>
    public bool HasJsonValues { get; private init; }

    private bool HasHeader => Options.Columns.Count == 0 || Options.HeaderRow is not null;

    /// <param name="isFinal">Whether the input ends with <paramref name="head"/>.</param>
    /// <param name="isIdle">Whether the input has stopped growing, so that waiting would reveal no more.</param>
    /// <returns>Null if more input is needed.</returns>
    /// <exception cref="FormatException">The input is unusable or ambiguous. The caller prefixes the message with the input's
    /// name.</exception>
    public static TextLayout? Detect(ReadOnlySpan<byte> head, TextFormat format, TextOptions options, bool isFinal, bool isIdle)
    {
        if (head is [(byte)'P', (byte)'K', 3, 4, ..] or [0xD0, 0xCF, 0x11, 0xE0, ..] && format != TextFormat.Lines)
        {
            throw new FormatException("is a workbook or an archive, not text: save it as CSV");
        }

        // A byte-order mark wins over the option, because a directory may have files of both kinds.
        var encoding = TextEncoding.MarkedIn(head) ?? options.Encoding ?? DefaultEncoding(head, options);
        var first = head.StartsWith(encoding.ByteOrderMark) ? encoding.ByteOrderMark.Length : 0;
        var crEndsLines = options.CrEndsLines ?? LineEnds.AreCr(encoding.Narrow(head[first..]), isIdle, format == TextFormat.Csv);
        var layout = new TextLayout(format, options, encoding, crEndsLines, first);
        return format switch
        {
            TextFormat.Lines => layout,
            TextFormat.Json => layout with { HasJsonValues = JsonValues.SpanLines(layout.UnitsOf(head[first..])) },
            TextFormat.Csv => layout.WithTable(head, isFinal, isIdle || head.Length > options.LineMax),
        };
    }

    /// <summary>One byte for each code unit, with an LF at each line end.</summary>
    public ReadOnlySpan<byte> UnitsOf(ReadOnlySpan<byte> bytes) =>
        CrEndsLines ? LineEnds.AsLf(Encoding.Narrow(bytes)) : Encoding.Narrow(bytes);

    /// <summary>Returns UTF-8, unless a zero byte is in the first line or right after it. A decoder of UTF-8 accepts that byte, but no text
    /// has it, and UTF-16 has one at each line end. Zeros at the start are the hole of a truncated file.</summary>
    private static TextEncoding DefaultEncoding(ReadOnlySpan<byte> head, TextOptions options)
    {
        var text = head.TrimStart((byte)0);
        var feed = text.IndexOf((byte)'\n');
        var start = feed < 0 ? text : text[..Math.Min(feed + 2, text.Length)];
        return start.Contains((byte)0) ? throw new FormatException(options.NotIn(TextEncoding.Utf8)) : TextEncoding.Utf8;
    }

    private TextLayout? WithTable(ReadOnlySpan<byte> head, bool isFinal, bool isIdle)
    {
        var samples = SampleEachSeparator(head, isFinal);
        if (!isIdle && !samples.TrueForAll(HasEnoughRows)) return null;
        var sample = CsvSample.Best(samples);
        if (HasHeader && sample.Rows.Length == 0)
        {
            if (head.Length <= Options.LineMax) return null;
            throw new FormatException($"has no header in its first {Options.LineMax} bytes (line-max)");
        }

        var header = HasHeader ? ReadableHeaderOf(sample) : null;
        sample.Table.NameColumns(header?.Text, Options.Columns);
        sample.Table.HasTrailingSeparators = header is not null && sample.Rows.Where(row => row.Number > header.Number)
            .All(row => row.Fields is [.., ""] && row.Fields.Length == header.Fields.Length + 1);
        return this with { Table = sample.Table, HeaderRow = header?.Number, First = header?.End ?? First };
    }

    private List<CsvSample> SampleEachSeparator(ReadOnlySpan<byte> head, bool isFinal)
    {
        var units = UnitsOf(head[First..]);
        var given = Options.Separator ?? (Sample(new(','), head, units, isFinal) is [var top, ..] ? CsvTable.HintOf(top.Text) : null);
        List<CsvSample> samples = [];
        foreach (var table in (given?.ToString() ?? ",;\t|").Select(separator => new CsvTable(separator)))
        {
            samples.Add(new(table, Sample(table, head, units, isFinal), Options));
        }

        return samples;
    }

    /// <summary>Recognizing a header takes at least one more row to compare it with.</summary>
    private bool HasEnoughRows(CsvSample sample) =>
        sample.Rows.SkipWhile(row => row.Text.StartsWith("# ", StringComparison.Ordinal)).Count()
        >= (HasHeader && Options.HeaderRow is null ? 2 : 1);

    private SampleRow ReadableHeaderOf(CsvSample sample) => sample.FindHeader() switch
    {
        { IsDecodable: false } => throw new FormatException(Options.NotIn(Encoding)),
        { Fields: [], Number: var row } =>
            throw new FormatException($"has a quote out of place in its header, row {row}: fix it, or see {Options.Prefix}separator"),
        var header => header,
    };

    private List<SampleRow> Sample(CsvTable table, ReadOnlySpan<byte> head, ReadOnlySpan<byte> units, bool isFinal)
    {
        List<SampleRow> rows = [];
        for (var (at, number) = (0, 1); at < units.Length && rows.Count - SampleRows < (Options.HeaderRow ?? 0); number++)
        {
            var length = table.EndOfRow(units[at..], isFinal);
            if (length < 0 && !isFinal) break;
            if (length < 0) length = units[at..].IndexOf((byte)'\n') is >= 0 and var feed ? feed : units.Length - at;
            ReadOnlyMemory<byte> line = head.Slice(First + (at * Encoding.Width), length * Encoding.Width).ToArray();
            var isDecodable = Encoding.TryMakeUtf8(ref line);
            var text = System.Text.Encoding.UTF8.GetString(LineEnds.Trim(line).Span);
            at = Math.Min(at + length + 1, units.Length);
            if (text.Length > 0) rows.Add(new(number, First + (at * Encoding.Width), text, table.FieldsOf(text) ?? [], isDecodable));
        }

        return rows;
    }
}
