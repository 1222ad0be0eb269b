namespace ActorBroker.Tables.Forgetting;

/// <summary>Searches a data file by the partition, offset, timestamp and key of its rows, without decoding their values.</summary>
internal static class RecordScan
{
    private const int ColumnCount = 4;

    /// <param name="deletes">The file's position deletes; null to search its deleted rows too.</param>
    public static async Task<bool> AnyAsync(
        TableFolder folder, TableFile file, TableFile? deletes, Func<RowBuffer, int, bool> isWanted, CancellationToken ct)
    {
        var (isDeleted, position) = (await PositionDeletes.ReadAsync(folder, file, deletes, ct), 0);
        await using var reader = await DataFileReader.OpenAsync(await folder.ReadAsync(file.Path, ct), ct);
        foreach (var group in reader.Groups)
        {
            var (rows, isFound) = (new RowBuffer([.. IcebergSchema.RecordColumns.Take(ColumnCount)]), false);
            await reader.ReadAsync(group.Number, rows, ct);
            for (var row = 0; row < rows.Count && !isFound; row++) isFound = !isDeleted[position++] && isWanted(rows, row);
            rows.Release();
            if (isFound) return true;
        }

        return false;
    }
}
