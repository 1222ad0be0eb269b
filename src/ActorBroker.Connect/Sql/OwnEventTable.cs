namespace ActorBroker.Connect.Sql;

/// <summary>Fits events to a table whose primary key the user has chosen, such as <c>messageId</c>.</summary>
internal static class OwnEventTable
{
    public static void Fit(RowChange[] rows, TableShape? shape)
    {
        if (shape?.Key is null or [] or [RowChange.TextKey] || !Array.Exists(rows, row => row.IsEvent)) return;
        var exact = shape.Columns.ToHashSet(StringComparer.Ordinal);
        var caseless = shape.Columns.ToHashSet(StringComparer.OrdinalIgnoreCase);
        for (var i = 0; i < rows.Length; i++)
        {
            if (!rows[i].IsEvent) continue;

            // PostgreSQL has folded the names that the user did not quote.
            foreach (var field in rows[i].Fields.Select(each => each.Key).Where(name => !exact.Contains(name)).ToArray())
            {
                var isFolded = caseless.TryGetValue(field, out var column) && column != SqlTable.Origin && !rows[i].Has(column);
                if (isFolded) rows[i] = rows[i].RenameField(field, column!);
            }

            if (EventRows.IsKeyedByPlace(rows[i])) rows[i] = EventRows.KeyedBy(rows[i], shape.Key);
        }
    }
}
