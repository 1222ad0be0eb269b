using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Connect;
using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>Writes JSON objects into a buffer. If a field has no declared type, its type is guessed from its values, and nested values
/// stay JSON.</summary>
internal sealed class JsonRows(RowBuffer buffer, ColumnEvolution evolution, CellWriter cells, GuessedColumns guessed, SpareColumns spare)
{
    /// <summary>An escaped character takes six bytes, so a longer name cannot be that of a column.</summary>
    private const int NameBytesMax = 6 * RowBuffer.NameLengthMax, KnownNamesMax = 10 * RowBuffer.ColumnsMax;
    private readonly char[] _name = new char[NameBytesMax];

    /// <summary>Saves a string for each field that does not come in the expected order.</summary>
    private readonly HashSet<string>.AlternateLookup<ReadOnlySpan<char>> _knownNames =
        new HashSet<string>().GetAlternateLookup<ReadOnlySpan<char>>();

    private byte[] _masked = [];

    /// <param name="json">A value for which <see cref="JsonTokens.IsObject"/> is true.</param>
    /// <param name="isChange">The row is from a change event, so its list of unchanged fields does not become a column.</param>
    /// <param name="defined">The fields that the database has declared.</param>
    /// <exception cref="FormatException">The value is not valid JSON.</exception>
    public void Put(int row, ReadOnlySpan<byte> json, bool isChange, ChangeRows? defined)
    {
        if (!Utf8.IsValid(json)) throw new FormatException("the value is not UTF-8");
        try
        {
            PutFields(row, JsonTokens.WithoutMark(json), isChange, defined);
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException)
        {
            throw new FormatException($"the value is not valid JSON: {cause.Message}", cause);
        }
    }

    private static ReadOnlySpan<byte> RawValue(scoped ref Utf8JsonReader reader, ReadOnlySpan<byte> json)
    {
        var start = (int)reader.TokenStartIndex;
        reader.Skip();
        return json[start..(int)reader.BytesConsumed];
    }

    private static string TextOf(ref Utf8JsonReader reader, ReadOnlySpan<byte> json)
    {
        try
        {
            if (reader.TokenType == JsonTokenType.String) return reader.GetString()!;
        }
        catch (InvalidOperationException)
        {
            // See PutText.
        }

        return Encoding.UTF8.GetString(RawValue(ref reader, json));
    }

    /// <summary>Anything but a string is stored as JSON. So is a string with half of a surrogate pair, which UTF-8 cannot hold.</summary>
    private static void PutText(ColumnVector column, int row, ref Utf8JsonReader reader, ReadOnlySpan<byte> json)
    {
        try
        {
            if (reader.TokenType != JsonTokenType.String) column.SetBytes(row, RawValue(ref reader, json));
            else if (!reader.ValueIsEscaped) column.SetBytes(row, reader.ValueSpan);
            else column.Shorten(row, reader.ValueSpan.Length - reader.CopyString(column.Allocate(row, reader.ValueSpan.Length)));
        }
        catch (InvalidOperationException)
        {
            column.SetBytes(row, RawValue(ref reader, json));
        }
    }

    /// <summary>The common cases, in which a value has its column's type.</summary>
    private static bool TryPutAsIs(ColumnVector column, int row, ref Utf8JsonReader reader, ReadOnlySpan<byte> json)
    {
        switch (column.Kind, reader.TokenType)
        {
            case (DataKind.String, JsonTokenType.String) when !reader.ValueIsEscaped:
                column.SetBytes(row, reader.ValueSpan);
                return true;
            case (DataKind.String, _):
                PutText(column, row, ref reader, json);
                return true;
            case (DataKind.Boolean, JsonTokenType.True or JsonTokenType.False):
                column.Set(row, reader.TokenType == JsonTokenType.True ? 1 : 0);
                return true;
            case (DataKind.Int64, JsonTokenType.Number) when reader.TryGetInt64(out var whole) && (whole != 0 || reader.ValueSpan is [_]):
                column.Set(row, whole);
                return true;
            case (DataKind.Int32, JsonTokenType.Number) when reader.TryGetInt32(out var small):
                column.Set(row, small);
                return true;
            case (DataKind.Float64, JsonTokenType.Number)
                when reader.TryGetDouble(out var number) && JsonTokens.HasDigitsOf(reader.ValueSpan, number):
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
        else if (column.Kind == DataKind.String && type.Kind == DataKind.Json)
        {
            column.SetBytes(row, RawValue(ref reader, json));
        }
        else if (!TryPutAsIs(column, row, ref reader, json))
        {
            defined.Put(row, field, TextOf(ref reader, json));
        }
    }

    private void PutFields(int row, ReadOnlySpan<byte> json, bool isChange, ChangeRows? defined)
    {
        var (previous, hasDuplicates) = (buffer.Root, false);
        var reader = new Utf8JsonReader(JsonTokens.MaskNonFinite(json, ref _masked), JsonTokens.Options);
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
            var column = previous.Successor is { } expected && !reader.ValueIsEscaped && reader.ValueSpan.SequenceEqual(expected.Utf8Source)
                ? expected
                : null;
            var (name, start) = (column?.Source ?? NameOf(ref reader), (int)reader.TokenStartIndex);
            reader.Read();
            column ??= name is null ? null : evolution.LiveOf(name);
            if (column is not null) previous = previous.Successor = column;
            if (column?.Has(row) == true)
            {
                hasDuplicates = true;
                column.Clear(row);
            }

            if (reader.TokenType == JsonTokenType.Null ? !KeepsJsonNull(column, name, defined)
                : isChange && reader.TokenType == JsonTokenType.StartArray && name == RowChange.UnchangedField)
            {
                reader.Skip();
            }
            else if ((column ?? AddColumn(name, reader, json)) is not { } target)
            {
                reader.Skip();
                spare.AddField(row, json[start..(int)reader.BytesConsumed]);
            }
            else if (!TryPutAsIs(target, row, ref reader, json))
            {
                previous = PutConverted(target, row, ref reader, json);
            }
        }

        reader.Read();    // throws if anything follows the object
        spare.CompleteFields(row);

        // As in JavaScript and Python, the last of several equal names counts. The earlier values are kept too.
        if (hasDuplicates) spare.PutValue(row, json);
    }

    /// <returns>Null for a name that no column can have.</returns>
    private string? NameOf(ref Utf8JsonReader reader)
    {
        try
        {
            if (reader.ValueSpan.Length > NameBytesMax) return null;
            var text = _name.AsSpan(0, reader.CopyString(_name));
            if (_knownNames.TryGetValue(text, out var name)) return name;
            if (SpareColumns.IsReserved(name = text.ToString())) return null;
            if (_knownNames.Set.Count < KnownNamesMax) _knownNames.Set.Add(name);
            return name;
        }
        catch (InvalidOperationException)
        {
            return null;    // half of a surrogate pair
        }
    }

    /// <summary>The source connector's flatten setting creates fields that the database does not declare, and that hold JSON.</summary>
    private bool KeepsJsonNull(ColumnVector? column, string? name, ChangeRows? defined) =>
        name is not null && defined?.IsJsonNull(name) == true
        && (column is null || column.Kind == DataKind.String || !evolution.IsDeclared(column));

    /// <returns>Null if the field cannot have a column.</returns>
    private ColumnVector? AddColumn(string? name, Utf8JsonReader value, ReadOnlySpan<byte> json) =>
        name is not null && buffer.CanAdd(name)
            ? buffer.AddColumn(buffer.Root, name, GuessedColumns.TypeOf(RawValue(ref value, json)))
            : null;

    /// <returns>The field's column, which is another one if it had to widen.</returns>
    private ColumnVector PutConverted(ColumnVector column, int row, ref Utf8JsonReader reader, ReadOnlySpan<byte> json)
    {
        if (!guessed.IsGuessed(column))
        {
            var text = TextOf(ref reader, json);
            if (column.Children.Count == 0) cells.PutText(column, row, text);
            else cells.Reject(column, row, row, text, $"its column is a {IcebergSchema.NameOf(column.Type)}, which needs a schema");
            return column;
        }

        var atValue = reader;
        var value = RawValue(ref reader, json);
        if (GuessedColumns.TryPutNumber(column, row, value)) return column;

        // A record that turns out to be unreadable must not have widened a column.
        JsonTokens.Validate(reader);
        column = guessed.WidenFor(column, value);
        Check.That(TryPutAsIs(column, row, ref atValue, json) || GuessedColumns.TryPutNumber(column, row, value));
        return column;
    }
}
