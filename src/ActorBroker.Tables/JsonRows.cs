using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Connect;
using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>Writes JSON objects into a buffer. If a field has no declared type, its type is inferred from its values, and nested values
/// stay JSON.</summary>
/// <param name="largeIntegers">The stored columns that have an integer which a double cannot hold.</param>
internal sealed class JsonRows(RowBuffer buffer, ColumnEvolution evolution, CellWriter cells, IReadOnlySet<int> largeIntegers)
{
    private static readonly JsonReaderOptions Options = new() { MaxDepth = 256 };

    /// <summary>Integer columns that are in no file yet, so that a fraction can make them doubles in place.</summary>
    private readonly HashSet<ColumnVector> _mayWiden = [];

    /// <summary>Integer columns that cannot become doubles.</summary>
    private readonly HashSet<ColumnVector> _exact = [];

    /// <param name="isChange">The row is from a change event, so its list of unchanged fields does not become a column.</param>
    /// <param name="defined">The fields that the database has declared.</param>
    /// <exception cref="FormatException">The value is not a JSON object, or the table cannot have its columns.</exception>
    public void Put(int row, ReadOnlySpan<byte> json, bool isChange, ChangeRows? defined)
    {
        if (json.TrimStart(" \t\r\n"u8) is not [(byte)'{', ..])
        {
            throw new FormatException($"the value has no schema and is not a JSON object. For such topics, set {TableNames.Format}=bytes");
        }

        if (!Utf8.IsValid(json))
        {
            throw new FormatException($"the value is not UTF-8. Change its producer's encoding, or set {TableNames.Format}=bytes");
        }

        var previous = buffer.Root;
        var reader = new Utf8JsonReader(json, Options);
        try
        {
            reader.Read();
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                if (defined?.Find(ref reader) is { } field)
                {
                    reader.Read();
                    PutDefined(defined, field, row, ref reader, json);
                    continue;
                }

                // Successor is the column whose field followed this one in the last row. Trying it first avoids a lookup by name.
                var column = previous.Successor is { } expected && reader.ValueTextEquals(expected.Utf8Source) ? expected : null;
                var name = column?.Source ?? reader.GetString()!;
                reader.Read();
                column ??= evolution.LiveOf(name);
                if (reader.TokenType == JsonTokenType.Null && defined?.IsJsonNull(name) == true)
                {
                    // The source connector's flatten setting creates fields that the database does not declare.
                    column ??= AddColumn(name, ref reader);
                    if (column.Kind == DataKind.String || !evolution.IsDeclared(column)) cells.PutText(column, row, JsonNulls.Text);
                    continue;
                }

                if (reader.TokenType == JsonTokenType.Null ? column is null
                    : isChange && reader.TokenType == JsonTokenType.StartArray && name == RowChange.UnchangedField)
                {
                    reader.Skip();
                    continue;
                }

                previous = previous.Successor = column ?? AddColumn(name, ref reader);
                if (!TryPutAsIs(previous, row, ref reader)) PutConverted(previous, row, ref reader, json);
            }

            reader.Read();    // throws if anything follows the object
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException)
        {
            throw new FormatException($"the value is not valid JSON: {cause.Message}", cause);
        }
    }

    private static bool IsInteger(ReadOnlySpan<byte> number) => !number.ContainsAny(".eE"u8);

    private static ReadOnlySpan<byte> RawValue(scoped ref Utf8JsonReader reader, ReadOnlySpan<byte> json)
    {
        var start = (int)reader.TokenStartIndex;
        reader.Skip();
        return json[start..(int)reader.BytesConsumed];
    }

    private static string TextOf(ref Utf8JsonReader reader, ReadOnlySpan<byte> json) =>
        reader.TokenType == JsonTokenType.String ? reader.GetString()! : Encoding.UTF8.GetString(RawValue(ref reader, json));

    /// <summary>The common cases, which allocate nothing.</summary>
    private static bool TryPutAsIs(ColumnVector column, int row, ref Utf8JsonReader reader)
    {
        switch (reader.TokenType, column.Kind)
        {
            case (JsonTokenType.Null, _):
                column.Clear(row);
                return true;
            case (JsonTokenType.String, DataKind.String) when !reader.ValueIsEscaped:
                column.SetBytes(row, reader.ValueSpan);
                return true;
            case (JsonTokenType.String, DataKind.String):
                column.Shorten(row, reader.ValueSpan.Length - reader.CopyString(column.Allocate(row, reader.ValueSpan.Length)));
                return true;
            case (JsonTokenType.True or JsonTokenType.False, DataKind.Boolean):
                column.Set(row, reader.GetBoolean() ? 1 : 0);
                return true;
            case (JsonTokenType.Number, DataKind.Int64) when reader.TryGetInt64(out var whole):
                column.Set(row, whole);
                return true;
            case (JsonTokenType.Number, DataKind.Int32) when reader.TryGetInt32(out var small):
                column.Set(row, small);
                return true;
            case (JsonTokenType.Number, DataKind.Float64) when reader.TryGetDouble(out var number) && Math.Abs(number) < 1L << 53:
                column.SetDouble(row, number);
                return true;
            default:
                return false;
        }
    }

    private static void PutDefined(ChangeRows defined, ChangeField field, int row, ref Utf8JsonReader reader, ReadOnlySpan<byte> json)
    {
        if (field.Binding is not var (column, type, _))
        {
            reader.Skip();
        }
        else if (reader.TokenType == JsonTokenType.Null)
        {
            if (column.Kind == DataKind.String && defined.IsJsonNull(field.Name)) column.SetText(row, JsonNulls.Text);
        }
        else if (column.Kind == DataKind.String && (type.Kind == DataKind.Json || reader.TokenType != JsonTokenType.String))
        {
            column.SetBytes(row, RawValue(ref reader, json));
        }
        else if (!TryPutAsIs(column, row, ref reader))
        {
            defined.Put(row, field, TextOf(ref reader, json));
        }
    }

    private ColumnVector AddColumn(string name, ref Utf8JsonReader reader)
    {
        var column = buffer.AddColumn(buffer.Root, name, reader.TokenType switch
        {
            JsonTokenType.True or JsonTokenType.False => TypeWidening.Boolean,
            JsonTokenType.Number when reader.TryGetInt64(out _) => TypeWidening.Long,
            JsonTokenType.Number => IsInteger(reader.ValueSpan) ? DataType.Decimal(TableNames.PrecisionMax, 0) : TypeWidening.Double,
            _ => TypeWidening.Text,
        });
        if (column.Kind == DataKind.Int64) _mayWiden.Add(column);
        return column;
    }

    private void PutConverted(ColumnVector column, int row, ref Utf8JsonReader reader, ReadOnlySpan<byte> json)
    {
        if (column.Kind == DataKind.String)
        {
            column.SetBytes(row, RawValue(ref reader, json));
            return;
        }

        if (reader.TokenType == JsonTokenType.Number && column.Kind == DataKind.Int64 && !evolution.IsDeclared(column))
        {
            column = Widened(column, ref reader);
        }

        var text = TextOf(ref reader, json);
        if (column.Children.Count == 0) cells.PutText(column, row, text);
        else cells.Reject(column, row, row, text, $"its column is a {IcebergSchema.NameOf(column.Type)}, which needs a schema");
    }

    /// <returns>A column for a number that is not a 64-bit integer; the given column if no wider type can hold all of that column's
    /// values.</returns>
    private ColumnVector Widened(ColumnVector column, ref Utf8JsonReader reader)
    {
        if (IsInteger(reader.ValueSpan))
        {
            var fits = reader.ValueSpan.TrimStart((byte)'-').Length <= TableNames.PrecisionMax;
            return fits ? evolution.Widen(column, DataType.Decimal(TableNames.PrecisionMax, 0)) : column;
        }

        var isTypeFinal = !_mayWiden.Contains(column);
        if (!reader.TryGetDouble(out var number) || !double.IsFinite(number) || largeIntegers.Contains(column.Id) || _exact.Contains(column)
            || (isTypeFinal && double.IsInteger(number) && Math.Abs(number) < long.MaxValue))
        {
            return column;
        }

        int[] rows = [.. Enumerable.Range(0, buffer.Count).Where(column.Has)];
        if (!Array.TrueForAll(rows, row => ScalarCells.IsExactAsDouble(column[row])))
        {
            _exact.Add(column);
            return column;
        }

        if (isTypeFinal) return evolution.Widen(column, TypeWidening.Double);
        foreach (var row in rows) column.SetDouble(row, column[row]);
        column.Type = TypeWidening.Double;
        return column;
    }
}
