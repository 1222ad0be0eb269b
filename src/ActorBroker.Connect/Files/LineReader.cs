using System.Text.Json.Nodes;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Text;

namespace ActorBroker.Connect.Files;

/// <summary>Converts a chunk of a file to records and dead letters.</summary>
internal sealed class LineReader(ConnectorSettings settings)
{
    /// <summary>The bytes read from the start of a file to detect its layout: enough to detect the line ending in any encoding, and for the
    /// first rows of most tables.</summary>
    private const int HeadBytes = 8 * LineEnds.SampleUnits;
    private readonly RowTopic _topic = new(settings);
    private readonly TextOptions _options = new("the setting ", (int)settings.Bytes("line-max", ByteSizes.MiB, 16, 8 * ByteSizes.MiB))
    {
        Columns = settings.List("columns"),
        HeaderRow = settings.Count("header-row", 0, 1, int.MaxValue) is > 0 and var row ? row : null,
        CrEndsLines = TextOptions.ParseLineEnd(settings.Choice("line-end", "auto", "lf", "cr")),
        Encoding = settings.OptionalText("encoding") is not { } name ? null
            : TextEncoding.Named(name) ?? throw settings.Wrong("encoding", TextEncoding.NameRule),
        Separator = settings.OptionalText("separator") is not { } text ? null
            : TextOptions.ParseSeparator(text) ?? throw settings.Wrong("separator", TextOptions.SeparatorRule),
    };

    /// <inheritdoc cref="SourceConnector.KeyedTopic"/>
    public string? KeyedTopic => _topic.NameIfKeyed;

    /// <param name="finalLength">The length at which the last line ends even without a line break; null if the line may still grow.</param>
    /// <param name="isIdle">Whether the file has not changed for a while.</param>
    /// <returns>The checkpoint after the added records; null if the file no longer matches the given checkpoint.</returns>
    public FileCheckpoint? Read(OpenFile file, string path, FileCheckpoint checkpoint, long? finalLength, bool isIdle, SourceBatch batch)
    {
        try
        {
            if (LayoutOf(file, checkpoint, finalLength, isIdle) is not { } layout) return checkpoint;
            var from = Math.Max(layout.First, checkpoint.Offset - (checkpoint.Offset % layout.Encoding.Width));
            var tailBytes = (int)(from - checkpoint.TailStart());
            var read = file.Read(checkpoint.TailStart(), tailBytes + _options.LineMax + ByteSizes.MiB);
            if (read.Length < Math.Max(tailBytes, checkpoint.Offset - checkpoint.TailStart())) return null;
            var bytes = read[tailBytes..];
            var piece = new TextRecords(layout, bytes, checkpoint.IsSkipping, from + bytes.Length == finalLength);
            if (from + piece.Length < checkpoint.Offset) return checkpoint;
            var after = checkpoint.After(file, read[..(tailBytes + piece.Length)]) with { IsSkipping = piece.IsSkipping };

            // Checked last: the file may have been truncated while it was read.
            if (!checkpoint.Matches(file)) return null;
            if (SampleRowsOf(piece, layout, beginsFile: from == layout.First) is [_, ..] sample)
            {
                batch.FieldsOfFiles.Add((path, sample.SelectMany(RowField.AllIn)));
            }

            foreach (var record in piece.Records)
            {
                var problem = record.Problem ?? _topic.Add(batch, record.Value, record.Row);
                if (problem is not null) batch.Reject(record.Line, $"{path}, byte {from + record.At}", problem);
            }

            return piece.Records.Count == 0 ? after : after with { Separator = layout.Table?.Separator, HeaderRow = layout.HeaderRow };
        }
        catch (FormatException cause)
        {
            throw new ConnectorException($"{path} {cause.Message}", cause);
        }
    }

    /// <summary>The rows that show a table's fields. A log of JSON events is no table: its first lines say little about the rest.</summary>
    private List<JsonObject> SampleRowsOf(TextRecords piece, TextLayout layout, bool beginsFile)
    {
        var rows = piece.Records.Select(record => record.Row).OfType<JsonObject>();
        if (layout.Table is not null) return [.. rows.Take(1)];
        return beginsFile && KeyedTopic is not null ? [.. rows] : [];
    }

    private TextLayout? LayoutOf(OpenFile file, FileCheckpoint checkpoint, long? finalLength, bool isIdle)
    {
        var format = checkpoint.Format switch { "csv" => TextFormat.Csv, "jsonl" => TextFormat.Json, _ => TextFormat.Lines };
        var head = file.Read(0, HeadBytes + (format == TextFormat.Csv ? _options.LineMax : 0));
        var options = _options with
        {
            Separator = _options.Separator ?? checkpoint.Separator,
            HeaderRow = _options.HeaderRow ?? checkpoint.HeaderRow,
        };
        return TextLayout.Detect(head, format, options, head.Length == finalLength, isIdle);
    }
}
