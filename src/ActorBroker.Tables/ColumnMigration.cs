using ActorBroker.Connect.Columnar;

namespace ActorBroker.Tables;

/// <summary>Finishes changes of columns. When a field changes its type, its old column is retired and a new one takes its name. This class
/// finds the files whose values must be converted, drops old columns that are empty, and clears their alarms.</summary>
internal sealed class ColumnMigration(TableFolder folder, FileSet files)
{
    private readonly ColumnUsage _usage = new(folder, files);

    public static string SplitAlarm(string field, string column) =>
        $"field {field} has changed its type, and some rows have its value in the column {column} instead";

    /// <summary>Widens further each column that has become a double in the batch, if a double would change a stored value.</summary>
    public async Task ProtectLargeIntegersAsync(TableBatch batch, CancellationToken ct)
    {
        foreach (var column in batch.Guessed.BecameDoubles)
        {
            if (await _usage.HasLargeIntegersAsync(column.ToColumn(), batch.Rows.LastId, ct)) batch.Guessed.WidenToText(column.Source);
        }
    }

    /// <summary>Returns the next group of files whose values must be converted. If no files remain after this group, marks the conversion
    /// as done.</summary>
    public async Task<List<TableFile>> TakeConversionsAsync(IReadOnlyList<Column> columns, TableState state, CancellationToken ct)
    {
        Column[] converted = [.. columns.Where(column => state.Columns.GetValueOrDefault(column.Id)?.Converts == true)];
        List<TableFile> step = [];
        await foreach (var file in files.ReadDataAsync(ct))
        {
            if (TableFolder.VersionOf(file.Path) >= state.ConvertBefore
                || !converted.Any(column => ColumnUsage.MayHaveValues(file, column, state.LastColumnId)))
            {
                continue;
            }

            if (MergePlan.IsFull(step)) return step;
            step.Add(file);
        }

        state.ConvertBefore = 0;
        return step;
    }

    /// <param name="hasConverted">Whether a group of files has just been converted.</param>
    /// <returns>The columns that stay.</returns>
    public async Task<IReadOnlyList<Column>> DropEmptyColumnsAsync(
        IReadOnlyList<Column> columns, TableState state, TableMode mode, bool hasConverted, CancellationToken ct)
    {
        var (alarms, isUpsert) = (state.Alarms, mode == TableMode.Upsert);
        if (alarms.Cells is not null && !(columns.FirstOrDefault(column => column.Source == CellErrors.Source) is { } errors
            && await _usage.HasValuesAsync(errors, state.LastColumnId, ct)))
        {
            alarms.Cells = null;
        }

        alarms.Retired = null;
        List<Column> kept = [.. columns];
        foreach (var column in columns)
        {
            if (state.Columns.GetValueOrDefault(column.Id) is not { } origin || !(origin.IsRetired || origin.IsAbsent)) continue;
            if (origin.Converts && state.ConvertBefore > 0)
            {
                alarms.Retired = $"{SplitAlarm(column.Source, column.Name)}, until the table's files have been converted";
            }
            else if (!isUpsert && !(origin.Converts && hasConverted))
            {
                // An append table never replaces rows, so only a conversion can empty the column.
            }
            else if (!await _usage.HasValuesAsync(column, state.LastColumnId, ct))
            {
                if (state.Partitioning.Sources.Contains(column.Id)) continue;
                kept.Remove(column);
                foreach (var each in Column.Flatten([column])) state.Columns.Remove(each.Id);
                state.IsEvolved = true;
            }
            else if (origin.IsRetired && !ColumnEvolution.IsDropped(column.Source))
            {
                var text = SplitAlarm(column.Source, column.Name);
                if (isUpsert) alarms.Retired = $"{text}. Write them again, as a snapshot at the source does";
                else alarms.Notify("split", text);
            }
        }

        return kept;
    }
}
