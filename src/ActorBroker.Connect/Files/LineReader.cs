using System.Text;
using System.Text.Unicode;

namespace ActorBroker.Connect.Files;

/// <summary>Makes records and dead letters of a piece of a file.</summary>
internal sealed class LineReader(ConnectorSettings settings)
{
    private const int ExcerptBytes = 1000;
    private const int LinesMax = 20_000;
    private readonly RowTopic _topic = new(settings);
    private readonly int _lineMax = (int)settings.Bytes("line-max", ByteSizes.MiB, 16, 8 * ByteSizes.MiB);
    private readonly IReadOnlyList<string> _columns = settings.List("columns");
    private readonly Encoding? _legacy = settings.Choice("encoding", "utf-8", "windows-1252") == "utf-8" ? null : CodePagesEncodingProvider.Instance.GetEncoding(1252);
    private readonly char? _separator = settings.OptionalText("separator") switch
    {
        null => null,
        "tab" => '\t',
        [var letter and not ('"' or '\r' or '\n')] when char.IsAscii(letter) && !char.IsLetterOrDigit(letter) => letter,
        _ => throw settings.Wrong("separator", "is neither one ASCII character, like ;, nor the word tab"),
    };

    /// <param name="finalLength">Where the last line ends even without a line break; null: more of it may come.</param>
    /// <returns>The mark behind what was added; null: the file is not the one of the mark any more.</returns>
    public FileMark? Read(OpenFile file, string path, FileMark mark, long? finalLength, SourceBatch batch)
    {
        if (Opening(file, path, mark, finalLength) is not var (first, table)) return mark;
        var from = Math.Max(first, mark.Offset);
        var bytes = file.Read(from, _lineMax + ByteSizes.MiB);
        var (lines, length, isSkipping) = Split(bytes, table, mark.IsSkipping, from + bytes.Length == finalLength);
        var after = mark.At(file, from + length) with { IsSkipping = isSkipping };

        // Asked last: it may have been truncated while it was read.
        if (!mark.Fits(file)) return null;
        foreach (var (range, flaw) in lines)
        {
            var line = bytes[range].TrimEnd((byte)'\r').ToArray();
            if (line.Length > 0 && (flaw ?? Add(batch, line, mark.Format, table)) is { } problem) batch.Reject(line, $"{path}, byte {from + range.Start.Value}", problem);
        }

        return after;
    }

    /// <returns>Where records begin; null: the header is not whole yet.</returns>
    private (int First, CsvTable? Table)? Opening(OpenFile file, string path, FileMark mark, long? finalLength)
    {
        var bytes = file.Read(0, mark.Format == "csv" ? _lineMax + 1 : 3);
        if (bytes is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..]) throw new ConnectorException($"{path} is in UTF-16: convert it to UTF-8, or take it away");
        var rest = bytes.StartsWith(Encoding.UTF8.Preamble) ? bytes[3..] : bytes;
        if (mark.Format != "csv") return (bytes.Length - rest.Length, null);
        rest = rest.TrimStart("\r\n"u8);
        var (first, table) = (bytes.Length - rest.Length, new CsvTable(_separator ?? CsvTable.GuessSeparator(rest)));
        table.NameColumns(_columns);
        if (_columns.Count > 0) return (first, table);
        if (rest.IsEmpty) return null;
        var end = table.EndOfRow(rest);
        if (end < 0 && bytes.Length > _lineMax) throw new ConnectorException($"the header of {path} has more than {_lineMax} bytes: raise the setting line-max, or fix the file");
        if (end < 0 && bytes.Length != finalLength) return null;
        var header = end < 0 ? rest : rest[..end];
        table.NameColumns((AsUtf8(header.ToArray()) is { } text ? table.FieldsOf(Encoding.UTF8.GetString(text).TrimEnd('\r')) : null)
            ?? throw new ConnectorException($"the header of {path} is not a valid CSV row: fix the file, or see the settings separator and encoding"));
        return (first + header.Length, table);
    }

    private (List<(Range Line, string? Flaw)> Lines, int Length, bool IsSkipping) Split(ReadOnlySpan<byte> bytes, CsvTable? table, bool isSkipping, bool isFinal)
    {
        List<(Range, string?)> lines = [];
        var at = 0;

        // Zeros are the hole that a writer leaves who goes on at its old place in a truncated file.
        while ((at = bytes.Length - bytes[at..].TrimStart((byte)0).Length) < bytes.Length && lines.Count < LinesMax)
        {
            var window = bytes.Slice(at, Math.Min(bytes.Length - at, _lineMax + 1));
            var feed = window.IndexOf((byte)'\n');
            var end = isSkipping || table is null ? feed : table.EndOfRow(window);
            if (isSkipping)
            {
                isSkipping = feed < 0;
            }
            else if (end < 0 && window.Length <= _lineMax && !isFinal)
            {
                break;
            }
            else if (end < 0 && feed >= 0)
            {
                end = feed;
                lines.Add((at..(at + end), $"it has a quote that is not closed within the file, or within {_lineMax} bytes (line-max)"));
            }
            else if (end < 0 && window.Length > _lineMax)
            {
                isSkipping = true;
                lines.Add((at..(at + Math.Min(_lineMax, ExcerptBytes)), $"it has more than {_lineMax} bytes (line-max); this is only its beginning"));
            }
            else
            {
                lines.Add((at..(at + (end < 0 ? window.Length : end)), null));
            }

            at += end < 0 ? window.Length : end + 1;
        }

        return (lines, at, isSkipping);
    }

    private string? Add(SourceBatch batch, byte[] line, string format, CsvTable? table)
    {
        var text = AsUtf8(line);
        if (format == "lines") return _topic.Add(batch, text ?? line, null);
        if (text is null) return "it is not in UTF-8: see the setting encoding";
        var row = table is null ? JsonText.ObjectOf(text, out var problem) : table.RowOf(Encoding.UTF8.GetString(text), out problem);
        if (row is null && table is null && text.AsSpan().Trim(" \t\r"u8) is [(byte)'[', ..] or [(byte)']'] or [.., (byte)','])
        {
            return "it is part of a JSON array, and each line has to be an object: `jq -c '.[]'` makes such lines of the file";
        }

        return row is null ? problem : _topic.Add(batch, table is null ? text : JsonText.BytesOf(row), row);
    }

    private byte[]? AsUtf8(byte[] line) => _legacy is not null ? Encoding.Convert(_legacy, Encoding.UTF8, line) : Utf8.IsValid(line) ? line : null;
}
