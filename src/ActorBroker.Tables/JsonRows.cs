using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Connect;
using ActorBroker.Connect.Columnar;
using ActorBroker.Connect.Rows;

namespace ActorBroker.Tables;

/// <summary>Writes JSON objects without a schema into a buffer. A field's first values decide its type; nested values stay JSON.</summary>
internal sealed class JsonRows(RowBuffer buffer)
{
    private static readonly JsonReaderOptions Options = new() { MaxDepth = 256 };

    /// <summary>Integer columns that are in no file yet, so that a fraction can still make them doubles.</summary>
    private readonly HashSet<ColumnVector> _unsettled = [];

    /// <param name="isChange">The row's list of unchanged fields is not a column.</param>
    /// <exception cref="FormatException">The value does not fit.</exception>
    public void Put(int row, ReadOnlySpan<byte> json, bool isChange)
    {
        if (json.TrimStart(" \t\r\n"u8) is not [(byte)'{', ..] || !Utf8.IsValid(json))
        {
            throw new FormatException($"the value has no schema and is not a JSON object. For such topics, set {TableNames.Format}=bytes");
        }

        var (previous, root) = (buffer.Root, buffer.Root);
        var reader = new Utf8JsonReader(json, Options);
        try
        {
            reader.Read();
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                var column = previous.Successor is { } expected && reader.ValueTextEquals(expected.Utf8Source) ? expected : null;
                var name = column?.Source ?? reader.GetString()!;
                reader.Read();
                column ??= buffer.ColumnsOf(root, name) is [var known, ..] ? known : null;
                if (reader.TokenType == JsonTokenType.Null ? column is null
                    : isChange && reader.TokenType == JsonTokenType.StartArray && name == RowChange.UnchangedField)
                {
                    reader.Skip();
                    continue;
                }

                previous = previous.Successor = column ?? AddColumn(name, ref reader);
                PutValue(previous, row, ref reader, json);
            }

            reader.Read();    // throws if anything follows the object
        }
        catch (FormatException cause) when (TypeMismatch.IsUnnamed(cause))
        {
            throw TypeMismatch.InField(previous.Source, cause);
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException)
        {
            throw new FormatException($"the value is not valid JSON: {cause.Message}", cause);
        }
    }

    private static bool IsInteger(ReadOnlySpan<byte> number) => !number.ContainsAny(".eE"u8);

    private ColumnVector AddColumn(string name, ref Utf8JsonReader reader)
    {
        var column = buffer.AddColumn(buffer.Root, name, reader.TokenType switch
        {
            JsonTokenType.True or JsonTokenType.False => TypeWidening.Boolean,
            JsonTokenType.Number when reader.TryGetInt64(out _) => TypeWidening.Long,
            JsonTokenType.Number => IsInteger(reader.ValueSpan) ? DataType.Decimal(TableNames.PrecisionMax, 0) : TypeWidening.Double,
            _ => TypeWidening.Text,
        });
        if (column.Kind == DataKind.Int64) _unsettled.Add(column);
        return column;
    }

    private void PutValue(ColumnVector column, int row, ref Utf8JsonReader reader, ReadOnlySpan<byte> json)
    {
        switch (reader.TokenType, column.Kind)
        {
            case (JsonTokenType.Null, _):
                column.Clear(row);
                break;
            case (JsonTokenType.String, DataKind.String) when !reader.ValueIsEscaped:
                column.SetBytes(row, reader.ValueSpan);
                break;
            case (JsonTokenType.String, DataKind.String):
                column.Shorten(row, reader.ValueSpan.Length - reader.CopyString(column.Allocate(row, reader.ValueSpan.Length)));
                break;
            case (JsonTokenType.String, _):
                ScalarCells.Parse(column, row, reader.GetString()!);
                break;
            case (JsonTokenType.True or JsonTokenType.False, DataKind.Boolean):
                column.Set(row, reader.GetBoolean() ? 1 : 0);
                break;
            case (JsonTokenType.Number, DataKind.Int64) when reader.TryGetInt64(out var whole):
                column.Set(row, whole);
                break;
            case (JsonTokenType.Number, DataKind.Int64) when !IsInteger(reader.ValueSpan) && TryWiden(column):
                PutValue(column, row, ref reader, json);
                break;
            case (JsonTokenType.Number, DataKind.Float64) when reader.TryGetDouble(out var number) && Math.Abs(number) < 1L << 53:
                column.SetDouble(row, number);
                break;
            default:
                var start = (int)reader.TokenStartIndex;
                reader.Skip();
                var text = json[start..(int)reader.BytesConsumed];
                if (column.Kind == DataKind.String) column.SetBytes(row, text);
                else if (column.Children.Count == 0) ScalarCells.Parse(column, row, Encoding.UTF8.GetString(text));
                else throw new FormatException($"its column is a {IcebergSchema.NameOf(column.Type)}, which needs a record with a schema");
                break;
        }
    }

    private bool TryWiden(ColumnVector column)
    {
        var rows = Enumerable.Range(0, buffer.Count).Where(column.Has);
        if (!_unsettled.Remove(column) || !rows.All(row => ScalarCells.IsExactAsDouble(column[row]))) return false;
        foreach (var row in rows) column.SetDouble(row, column[row]);
        column.Type = TypeWidening.Double;
        return true;
    }
}
