using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Connect.Columnar;
using ActorBroker.Registry;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>A cell that is null because its value could not be stored.</summary>
/// <param name="Field">The field's path, with dots before the names of nested fields.</param>
/// <param name="Value">The value as text; null if the table does not know it.</param>
internal sealed record CellError(
    [property: JsonPropertyName("field")] string Field,
    [property: JsonPropertyName("value")] string? Value,
    [property: JsonPropertyName("reason")] string Reason)
{
    /// <summary>The field of an error about a record that cannot be read at all. Its value is in the column of this name.</summary>
    public const string WholeValue = "_value";

    public bool IsOf(string field) => Field == field || Field?.StartsWith($"{field}.", StringComparison.Ordinal) == true;
}

/// <summary>The cells of a batch that could not be stored. They are listed in the column <c>_errors</c>, which is added when the first one
/// occurs.</summary>
internal sealed class CellErrors
{
    /// <summary>The source field name of the <c>_errors</c> column: a placeholder, because no record field fills that column.</summary>
    public const string Source = "(cells that could not be stored)";
    private const string Name = "_errors";
    private readonly Dictionary<int, List<CellError>> _byRow = [];

    /// <summary>An estimate of the memory that the errors take.</summary>
    public long Bytes { get; private set; }

    public void Add(int row, CellError error)
    {
        if (!_byRow.TryGetValue(row, out var errors)) _byRow[row] = errors = [];
        errors.Add(error);
        Bytes += 2L * (error.Field.Length + error.Reason.Length + (error.Value?.Length ?? 0));
    }

    public bool Has(int row, string field) => _byRow.GetValueOrDefault(row)?.Exists(error => error.IsOf(field)) == true;

    public void Remove(int row, string field) => _byRow.GetValueOrDefault(row)?.RemoveAll(error => error.IsOf(field));

    /// <summary>Passes on the errors of a field whose value a row of the batch takes from an earlier row.</summary>
    public void Inherit(int row, string field, int from)
    {
        foreach (var error in _byRow.GetValueOrDefault(from)?.FindAll(error => error.IsOf(field)) ?? []) Add(row, error);
    }

    /// <summary>Passes on the errors of a field whose value a row of the batch takes from a stored row.</summary>
    public void Inherit(int row, string field, RowBuffer stored, int from)
    {
        if (stored.ColumnsOf(stored.Root, Source) is not [{ Kind: DataKind.String } column, ..] || !column.Has(from)) return;
        foreach (var error in Parse(column.BytesAt(from).Span).Where(error => error is { Reason: not null } && error.IsOf(field)))
        {
            Add(row, error);
        }
    }

    /// <param name="rows">The rows that will be written.</param>
    /// <returns>An alarm about the last error; null if these rows have none.</returns>
    public string? Store(RowBuffer buffer, IEnumerable<int> rows)
    {
        var (column, last) = ((ColumnVector?)null, -1);
        foreach (var row in _byRow.Count == 0 ? [] : rows.Where(row => _byRow.GetValueOrDefault(row) is [_, ..]))
        {
            column ??= buffer.WriterColumn(Source, Name, TypeWidening.Text);
            column.SetBytes(last = row, JsonSerializer.SerializeToUtf8Bytes(_byRow[row], JsonText.Options));
        }

        if (column is null) return null;
        var (field, value, reason) = _byRow[last][^1];

        // A reason quotes its value, and an alarm is copied to places that no erasure reaches.
        var cause = value is null ? reason : "its value does not fit the column";
        var remedy = value is not null ? $"Correct the value, or give the column another type in {TableNames.Columns}"
            : field == CellError.WholeValue ? $"The column {field} has the record's bytes"
            : "Take a snapshot at the source";
        return $"cells could not be stored, and are null in the rows where {column.Name} is not null. The last is {field} at partition "
            + $"{buffer.Partition[last]}, offset {buffer.Offset[last]}: {cause}. {remedy}";
    }

    private static CellError[] Parse(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize<CellError[]>(json) ?? [];
        }
        catch (JsonException)
        {
            return [];    // the column holds other text, because a record had a field named like the Source constant
        }
    }
}
