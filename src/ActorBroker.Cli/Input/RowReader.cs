using System.Text.Json.Nodes;
using ActorBroker.Connect.Text;
using ActorBroker.Registry;

namespace ActorBroker.Cli.Input;

/// <summary>Reads CSV or JSON in the same way as the file source connector. Each record is a JSON object.</summary>
internal sealed class RowReader(Stream input, TextFormat format, TextOptions options) : InputReader(input)
{
    /// <summary>An unfinished row is scanned again after each read, so rows get a lower limit than lines.</summary>
    public const int RowBytesMax = 8 * ByteSizes.MiB;
    private readonly Queue<TextRecord> _records = [];
    private TextLayout? _layout;
    private JsonObject _row = [];

    public override async ValueTask<bool> MoveNextAsync(CancellationToken cancellationToken)
    {
        while (_records.Count == 0)
        {
            if (ReadBuffered()) continue;
            if (IsAtEnd) return false;
            await FillAsync(cancellationToken);
        }

        var record = _records.Dequeue();
        Number++;
        (Current, _row) = (record.Value, record.Row ?? throw new CliException($"row {Number} cannot be read: {record.Problem}"));
        return true;
    }

    /// <summary>Builds a record key as the file source connector does: a JSON object with the given fields of the current row.</summary>
    public byte[] KeyOf(string[] fields) =>
        JsonText.BytesOf(new JsonObject(fields.Distinct().Select(name => new KeyValuePair<string, JsonNode?>(
        name, _row[name]?.DeepClone() ?? throw new CliException($"row {Number} has no field {name}, which --key names")))));

    /// <returns>Whether any input was used.</returns>
    private bool ReadBuffered()
    {
        try
        {
            // Keep the detected layout only once it has yielded a record.
            var layout = _layout ?? TextLayout.Detect(Buffered.Span, format, options, IsAtEnd, IsAtEnd);
            if (layout is null) return false;
            var first = _layout is null ? layout.First : 0;
            var piece = new TextRecords(layout, Buffered.Span[first..], isSkipping: false, IsAtEnd);
            if (_layout is null && piece.Records.Count == 0 && Buffered.Length < LineEnds.SampleUnits) return false;
            _layout = layout;
            piece.Records.ForEach(_records.Enqueue);
            Consume(first + piece.Length);
            return piece.Length > 0;
        }
        catch (FormatException cause)
        {
            throw new CliException($"the input {cause.Message}", cause);
        }
    }
}
