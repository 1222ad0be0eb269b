namespace ActorBroker.Connect;

/// <summary>A change of one key in a target, which is a key prefix, a collection or an index.</summary>
/// <param name="Content">The decoded record.</param>
internal sealed record StoreChange(string Target, RowChange Row, DecodedRecord Content)
{
    /// <summary>The value is not a row, and is stored as it is.</summary>
    public bool IsOpaque { get; init; }

    public long Offset => Row.Record.Offset.Value;

    /// <summary>Reads the records as changes, and rejects those that are none.</summary>
    public static IEnumerable<StoreChange> AllOf(SinkBatch batch, bool takesOpaqueValues)
    {
        foreach (var record in batch.Records)
        {
            var content = batch.ContentOf(record);
            var isOpaque = takesOpaqueValues && content.Value is { } value && value.AsSpan().TrimStart(" \t\r\n"u8) is not [(byte)'{', ..];
            if (content.Failure is { } failure)
            {
                batch.Fail(record, failure);
            }
            else if (RowChange.Read(record, isOpaque ? content with { Value = null } : content, marksJsonNulls: true, out var problem)
                is { } row)
            {
                yield return new(batch.TargetOf(record), isOpaque ? AsOpaque(row) : Infinities.RestoreListed(row), content)
                {
                    IsOpaque = isOpaque,
                };
            }
            else
            {
                batch.Reject(record, problem);
            }
        }
    }

    /// <summary>Whether a stored field is, or was flattened from, one that the update omits as unchanged.</summary>
    public bool Keeps(string field) =>
        !Row.Fields.ContainsKey(field) && Row.Unchanged.Any(name => $"{field}_".StartsWith($"{name}_", StringComparison.Ordinal));

    /// <summary>The value of an event has no field for the record's key, so that becomes part of the stored key.</summary>
    private static RowChange AsOpaque(RowChange row) => row with
    {
        Action = RowAction.Upsert,
        Key = EventRows.IsKeyedByPlace(row)
            ? new(row.Fields.Concat(row.Key).Select(part => KeyValuePair.Create(part.Key, part.Value?.DeepClone())))
            : row.Key,
    };
}
