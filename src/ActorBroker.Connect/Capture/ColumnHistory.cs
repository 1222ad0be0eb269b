using System.IO.Hashing;
using System.Text;
using ActorBroker.Connect.Running;
using ActorBroker.Log;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Capture;

/// <summary>The definition with which a table's latest record was published.</summary>
/// <param name="Key">The numbers, names and types of the key columns, which determine the bytes of the record keys. If they change, new
/// records no longer replace the earlier records of the same rows.</param>
/// <param name="Digest">A hash of the <see cref="ChangeColumns"/> that <paramref name="Version"/> identifies.</param>
internal sealed record PublishedColumns(uint Table, long Version, string Key, string Digest, PublishedColumn[] Columns)
{
    /// <summary>By table.</summary>
    public static readonly StateFamily<PublishedColumns?> All = new("columns ", StateJson.Of<PublishedColumns>());
}

internal sealed record PublishedColumn(int Number, string Name, uint Type, bool IsKey)
{
    public static PublishedColumn Of(SourceColumn column) => new(column.Number, column.Name, column.TypeId, column.IsKey);
}

/// <summary>Follows the definitions of the captured tables in the order in which their records are published.</summary>
internal sealed class ColumnHistory(
    CaptureSettings settings, FieldRules rules, ChangeRecords records, SourceProgress progress, TimeProvider clock)
{
    private readonly Dictionary<uint, (SourceTable Table, RecordHeader[] Headers)> _current = [];

    /// <returns>Null if this table has not been captured under its name.</returns>
    public PublishedColumns? Of(SourceTable table) =>
        progress[PublishedColumns.All[table]] is { } published && published.Table == table.Id ? published : null;

    /// <summary>Begins the history of a new table, or of one that an earlier release has captured.</summary>
    public void Begin(SourceTable table)
    {
        if (table.IsOutbox || Of(table) is not null) return;
        var (published, _) = Describe(table, null);
        var shape = progress[table] is { } at && at.Id == table.Id ? at.Shape : "";
        var hasSameKey = shape.Length == 0 || table.Columns.Where(column => column.IsKey)
            .All(column => $" {shape} ".Contains($" {column.Shape} ", StringComparison.Ordinal));
        progress[PublishedColumns.All[table]] = hasSameKey ? published : published with { Key = "unknown" };
    }

    public bool KeepsKeys(SourceTable table) =>
        IsCurrent(table) || table.IsOutbox || Of(table) is not { } published || published.Key == KeyOf(table);

    /// <summary>Makes this the table's latest definition.</summary>
    /// <returns>The headers of its records.</returns>
    public RecordHeader[] Adopt(SourceTable table)
    {
        if (table.IsOutbox) return [];
        if (IsCurrent(table)) return _current[table.Id].Headers;
        var (published, columns) = Describe(table, Of(table));
        progress[PublishedColumns.All[table]] = published;
        RecordHeader[] headers = [columns.ToHeader()];
        _current[table.Id] = (table, headers);
        return headers;
    }

    private bool IsCurrent(SourceTable table) => _current.TryGetValue(table.Id, out var known) && ReferenceEquals(known.Table, table);

    private (PublishedColumns Published, ChangeColumns Columns) Describe(SourceTable table, PublishedColumns? before)
    {
        var isShared = records.TablesSharingTopic(table).Any();
        var fields = table.Columns.Where(IsField)
            .Select(column => new ChangeColumn(isShared ? 0 : column.Number, rules.Renamed(column.Field), records.JsonTypeOf(column)));
        var columns = new ChangeColumns(isShared ? 0 : table.Id, 0, table.HasKey, [.. fields]) { HasServerText = !settings.IsTyped };

        // With a schema, the header has no types. A change of type needs a new version all the same: events of one version have no
        // order across partitions, so an Iceberg table could take the old type for the newest.
        var types = settings.Format is null ? "" : string.Join(' ', table.Columns.Where(IsField).Select(column => column.Type.Data));
        var digest = Convert.ToHexStringLower(XxHash3.Hash([.. columns.ToHeader().Value!, .. Encoding.UTF8.GetBytes(types)]));

        // The clock keeps versions growing across a reset of the offsets.
        var next = Math.Max(clock.GetUtcNow().ToUnixTimeMilliseconds(), (before?.Version ?? 0) + 1);
        var version = digest == before?.Digest ? before.Version : next;
        var all = Array.ConvertAll(table.Columns, PublishedColumn.Of);
        return (new(table.Id, version, KeyOf(table), digest, all), columns with { Version = version });
    }

    /// <summary>Flattening replaces a nested column with its members.</summary>
    private bool IsField(SourceColumn column) => rules.IsPicked(column.Field) && !rules.IsFlattened(column);

    private string KeyOf(SourceTable table) => string.Join(' ', table.Columns.Where(column => column.IsKey).Select(column =>
    {
        // In JSON, integers of all sizes are the same.
        var isInteger = settings.Format is null && column.Type.Data.Kind is DataKind.Int16 or DataKind.Int32 or DataKind.Int64;
        return $"{column.Number}:{rules.Renamed(column.Field)}:{(isInteger ? "integer" : records.Dialect.KeyTypeOf(column))}";
    }));
}
