using System.Buffers;
using System.Text.Json;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Capture;

/// <summary>Writes changes in the encodings <c>json</c> and <c>typed-json</c>.</summary>
internal sealed class JsonChangeWriter : IDisposable
{
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly Utf8JsonWriter _json;
    private readonly SourceDialect _dialect;
    private readonly bool _isTyped;

    public JsonChangeWriter(SourceDialect dialect, bool isTyped)
    {
        (_dialect, _isTyped) = (dialect, isTyped);
        _json = new Utf8JsonWriter(_buffer, RowJson.WriterOptions);
    }

    public byte[] Row(SourceTable table, string?[] row, bool isKeyOnly)
    {
        WriteRow(table, row, isKeyOnly);
        return Take();
    }

    public byte[] Envelope(in Change change)
    {
        _json.WriteStartObject();
        _json.WritePropertyName("before"u8);
        WriteRow(change.Table, change.Before, isKeyOnly: !change.HasFullBeforeImage);
        _json.WritePropertyName("after"u8);
        WriteRow(change.Table, change.After, isKeyOnly: false);
        _json.WriteString("op"u8, change.Operation);
        if (change.Before is not null) _json.WriteString("before_has"u8, change.BeforeHas);
        _json.WritePropertyName("source"u8);
        _dialect.WriteSource(_json, change.Table, change.Origin);
        _json.WriteEndObject();
        return Take();
    }

    public void Dispose() => _json.Dispose();

    private void WriteRow(SourceTable table, string?[]? row, bool isKeyOnly)
    {
        if (row is null)
        {
            _json.WriteNullValue();
            return;
        }

        _json.WriteStartObject();
        List<string>? unchanged = null;
        for (var i = 0; i < row.Length; i++)
        {
            var column = table.Columns[i];
            if (isKeyOnly && !column.IsKey) continue;
            if (row[i] == Change.Unchanged) (unchanged ??= []).Add(column.Field);
            else WriteValue(column, row[i]);
        }

        if (unchanged is not null)
        {
            _json.WriteStartArray(RowChange.UnchangedField);
            unchanged.ForEach(_json.WriteStringValue);
            _json.WriteEndArray();
        }

        _json.WriteEndObject();
    }

    private void WriteValue(SourceColumn column, string? text)
    {
        _json.WritePropertyName(column.Field);
        if (text is null || _isTyped)
        {
            RowJson.Write(_json, column.Type.Data, text is null ? null : column.Type.ParseOrKeep(text, out _));
            return;
        }

        switch (_dialect.PlainTypeOf(column).Kind)
        {
            case DataKind.Boolean:
                _json.WriteBooleanValue(text == "t");
                break;
            case DataKind.Json:
                _json.WriteRawValue(ValueText.OneLine(text), skipInputValidation: true);
                break;
            case DataKind.Int16 or DataKind.Int32 or DataKind.Int64 or DataKind.Float32 or DataKind.Float64 or DataKind.Decimal
                when text is [.., >= '0' and <= '9']:
                _json.WriteRawValue(text, skipInputValidation: true);
                break;
            default:
                _json.WriteStringValue(text);
                break;
        }
    }

    private byte[] Take()
    {
        _json.Flush();
        var bytes = _buffer.WrittenSpan.ToArray();
        _buffer.ResetWrittenCount();
        _json.Reset();
        return bytes;
    }
}
