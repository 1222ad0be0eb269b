namespace ActorBroker.Connect.MySql.Binlog;

/// <summary>Reads the rows that a statement has inserted, updated or deleted.</summary>
internal static class RowsEvent
{
    /// <param name="rows">Receives each change. An insert has no row before it, and a delete none after it.</param>
    /// <returns>Why the event lacks values of its rows, or null.</returns>
    public static string? Read(in BinlogEvent source, TableMap map, List<(string?[]? Before, string?[]? After)> rows)
    {
        if (map.Problem is not null) return map.Problem;
        if (source.Type == EventType.PartialUpdateRows) return "it was logged with binlog_row_value_options=PARTIAL_JSON";

        var (family, (hasBefore, hasAfter)) = (FamilyOf(source.Type), ImagesOf(source.Type));
        var reader = new EventReader(source.Body.Span);
        reader.Bytes(8);
        if (family is EventType.WriteRows or EventType.CompressedWriteRows) reader.Bytes(reader.LittleEndian(2) - 2);
        var columns = map.Columns;
        if (reader.Packed() != columns.Length) throw EventReader.Malformed($"rows of {map.Table} do not have {columns.Length} columns");
        for (var image = hasBefore && hasAfter ? 2 : 1; image > 0; image--)
        {
            var present = reader.Bytes((columns.Length + 7) / 8);
            for (var i = 0; i < columns.Length; i++)
            {
                if (!IsSet(present, i)) return "it was logged without binlog_row_image=FULL";
            }
        }

        if (family >= EventType.CompressedWriteRowsV1) reader = new(BinlogEvent.Inflate(reader.Rest));
        while (!reader.IsAtEnd) rows.Add((hasBefore ? ReadRow(ref reader, columns) : null, hasAfter ? ReadRow(ref reader, columns) : null));
        return null;
    }

    public static (bool HasBefore, bool HasAfter) ImagesOf(EventType type) =>
        type == EventType.PartialUpdateRows ? (true, true) : (type != FamilyOf(type), type != FamilyOf(type) + 2);

    /// <summary>Each family of event types is an insert, an update and a delete.</summary>
    private static EventType FamilyOf(EventType type) => type switch
    {
        >= EventType.CompressedWriteRows => EventType.CompressedWriteRows,
        >= EventType.CompressedWriteRowsV1 => EventType.CompressedWriteRowsV1,
        >= EventType.WriteRows => EventType.WriteRows,
        _ => EventType.WriteRowsV1,
    };

    private static bool IsSet(ReadOnlySpan<byte> bits, int index) => (bits[index >> 3] & (1 << (index & 7))) != 0;

    private static string?[] ReadRow(ref EventReader reader, BinlogColumn[] columns)
    {
        var row = new string?[columns.Length];
        var nulls = reader.Bytes((columns.Length + 7) / 8);
        for (var i = 0; i < row.Length; i++) row[i] = IsSet(nulls, i) ? null : BinlogValue.Read(ref reader, columns[i]);
        return row;
    }
}
