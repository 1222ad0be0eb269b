using System.Buffers;
using System.Text.Json;
using ActorBroker.Connect.Rows;
using static ActorBroker.Connect.Postgres.ColumnType;

namespace ActorBroker.Connect.Postgres;

/// <summary>Writes changes in the encodings <c>json</c> and <c>typed-json</c>.</summary>
internal sealed class JsonChangeWriter : IDisposable
{
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly Utf8JsonWriter _json;
    private readonly string _database;
    private readonly bool _isTyped;
    private readonly bool _hasTextDomains;

    public JsonChangeWriter(string database, bool isTyped, bool hasTextDomains)
    {
        (_database, _isTyped, _hasTextDomains) = (database, isTyped, hasTextDomains);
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
        WriteRow(change.Table, change.Before, isKeyOnly: !change.IsBeforeWhole);
        _json.WritePropertyName("after"u8);
        WriteRow(change.Table, change.After, isKeyOnly: false);
        _json.WriteString("op"u8, change.Operation);
        if (change.Before is not null) _json.WriteString("before_has"u8, change.BeforeHas);
        WriteSource(change.Table, change.Origin);
        _json.WriteEndObject();
        return Take();
    }

    public void Dispose() => _json.Dispose();

    private void WriteSource(SourceTable table, in ChangeOrigin origin)
    {
        _json.WriteStartObject("source"u8);
        _json.WriteString("db"u8, _database);
        _json.WriteString("schema"u8, table.Schema);
        _json.WriteString("table"u8, table.Name);
        _json.WriteNumber("ts_ms"u8, origin.TimeMs);
        _json.WriteBoolean("snapshot"u8, origin.Transaction is null);
        _json.WriteNumber("lsn"u8, origin.Position.Commit);
        if (origin.Transaction is { } transaction)
        {
            _json.WriteNumber("index"u8, origin.Position.Index);
            _json.WriteNumber("txId"u8, transaction);
        }

        _json.WriteEndObject();
    }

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

        switch (_hasTextDomains && column.TypeId != column.Type.BaseId ? TextId : column.Type.BaseId)
        {
            case Bool:
                _json.WriteBooleanValue(text == "t");
                break;
            case Json:
                _json.WriteRawValue(ValueText.OneLine(text), skipInputValidation: true);
                break;
            case Jsonb:
            case Int2 or Int4 or Int8 or Oid or Float4 or Float8 or Numeric when text is [.., >= '0' and <= '9']:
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
