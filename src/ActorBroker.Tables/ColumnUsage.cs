using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>Finds out whether any row has a value in a top-level column, from statistics where they suffice.</summary>
/// <remarks>Rows can be deleted from a data file but never added, so a file without values in a column is not read again for that
/// column.</remarks>
internal sealed class ColumnUsage(TableFolder folder, FileSet files)
{
    private readonly Dictionary<int, HashSet<string>> _empty = [];

    /// <summary>By column: a data file in which a value was found, and its delete file at that time. The value still exists if both are
    /// unchanged.</summary>
    private readonly Dictionary<int, (string Data, string? Deletes)> _fileWithValue = [];

    /// <param name="file">A data file whose statistics are loaded.</param>
    /// <param name="lastId">The table's highest field ID. Up to a limit, a file has statistics for each of its scalar columns.</param>
    public static bool MayHaveValues(TableFile file, Column column, int lastId) =>
        ValueCount(file, column) is { } count ? count > 0 : column.Children.Count > 0 || lastId > DataFileWriter.StatisticsMax;

    public async Task<bool> HasValuesAsync(Column column, int lastId, CancellationToken ct)
    {
        if (_fileWithValue.TryGetValue(column.Id, out var last) && files.Find(last.Data) is { } same
            && files.DeletesOf(same)?.Path == last.Deletes)
        {
            return true;
        }

        var empty = _empty[column.Id] = [.. _empty.GetValueOrDefault(column.Id, []).Where(path => files.Find(path) is not null)];
        await foreach (var file in files.ReadDataAsync(ct))
        {
            if (!MayHaveValues(file, column, lastId) || empty.Contains(file.Path)) continue;
            var deletes = files.DeletesOf(file);
            if (ValueCount(file, column) > (deletes?.Rows ?? 0) || await HasValueAsync(file, column, (_, _) => true, ct))
            {
                _fileWithValue[column.Id] = (file.Path, deletes?.Path);
                return true;
            }

            empty.Add(file.Path);
        }

        _fileWithValue.Remove(column.Id);
        _empty.Remove(column.Id);
        return false;
    }

    /// <summary>Whether an integer column has a value that a double would change.</summary>
    public async Task<bool> HasLargeIntegersAsync(Column column, int lastId, CancellationToken ct)
    {
        await foreach (var file in files.ReadDataAsync(ct))
        {
            var known = file.Statistics.FirstOrDefault(each => each.Id == column.Id)?.As(DataKind.Int64);
            if (!MayHaveValues(file, column, lastId) || (IsSafe(known?.Lower) && IsSafe(known?.Upper))) continue;
            if (await HasValueAsync(file, column, (values, row) => !JsonTokens.IsSafe(values[row]), ct)) return true;
        }

        return false;

        static bool IsSafe(byte[]? bound) => bound is not null && JsonTokens.IsSafe(BitConverter.ToInt64(bound));
    }

    private static long? ValueCount(TableFile file, Column column) =>
        file.Statistics.FirstOrDefault(each => each.Id == column.Id) is { } known ? known.Values - known.Nulls : null;

    private async Task<bool> HasValueAsync(TableFile file, Column column, Func<ColumnVector, int, bool> matches, CancellationToken ct)
    {
        var (isDeleted, start) = (await PositionDeletes.ReadAsync(folder, file, files.DeletesOf(file), ct), 0);
        await using var reader = await DataFileReader.OpenAsync(await folder.ReadAsync(file.Path, ct), ct);
        foreach (var group in reader.Groups)
        {
            var buffer = new RowBuffer([column]);
            await reader.ReadAsync(group.Number, buffer, ct);
            var values = buffer.Root.Children[0];
            var hasValue = Enumerable.Range(0, group.Rows).Any(row => values.Has(row) && !isDeleted[start + row] && matches(values, row));
            buffer.Release();
            if (hasValue) return true;
            start += group.Rows;
        }

        return false;
    }
}
