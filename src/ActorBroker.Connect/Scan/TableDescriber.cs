using System.Data;
using System.IO.Hashing;
using System.Text;
using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Scan;

/// <summary>Asks the database for a relation's columns and key, and chooses the columns that a scan reads.</summary>
internal sealed class TableDescriber(ChangeCapture capture, ScanSettings settings, ScanConnection connection)
{
    /// <summary>The table without columns. They are numbered as they appear, so after an offset reset it counts as another table.</summary>
    public SourceTable SourceOf(Relation relation) =>
        new(XxHash32.HashToUInt32(Encoding.UTF8.GetBytes($"{capture.Context.OffsetsId} {relation.Name}")) | 1, "", relation.Name)
        {
            IsMatched = !relation.IsNamed,
        };

    /// <exception cref="TableReadException">It cannot be scanned. The message does not name it.</exception>
    public async Task<ScannedTable> DescribeAsync(Relation relation, CancellationToken ct)
    {
        var (engine, source) = (connection.Engine, SourceOf(relation));
        var all = await ReadableColumnsAsync(relation, ct);
        await engine.RequireAllRowsAsync(connection, relation, ct);
        var (primary, leading) = relation.Query is null ? await engine.PrimaryKeyAsync(connection, relation, ct) : ([], null);
        var (key, cursor, range) = (KeyOf(relation, all, primary), CursorOf(relation, all), RangeOf(relation, all, leading));
        var (layout, topic) = (capture.Progress[ScanLayout.All[source]], capture.Records.TopicOf(source));
        var used = await engine.AdjustAsync(
            connection, relation, Array.FindAll(all, column => IsRead(column) || column.Name == range), layout,
            column => settings.IsText(source, column), ct);
        var columns = Array.FindAll(used, IsRead);
        if (Array.Find(columns, column => column.Type is null) is { } unknown)
        {
            throw new TableReadException($"the column {unknown.Name} has the type {unknown.TypeName}, which the connector does not know: "
                + "leave it out with the setting pick, or convert it in a query");
        }

        layout = layout.With(relation.Parts, columns);
        capture.Progress[ScanLayout.All[source]] = layout;
        source = source with
        {
            Columns = [.. columns.Select(each => PublishedAs(source, each, layout.Columns[each.Name].Number, key.Contains(each.Name)))],
            Key = Array.ConvertAll(key, name => (name, "")),
        };
        return new(relation, source, columns, Usable(cursor), Usable(range));

        // A masked column is read even if it is not picked, because a mask that matches no column is refused.
        bool IsRead(ScanColumn column) => key.Contains(column.Name) || column.Name == cursor || settings.IsPublished(column.Name)
            || settings.SelectsBy(topic, column.Name) || settings.Masked.Contains(column.Name);

        ScanColumn? Usable(string? name) => Array.Find(used, column => column.Name == name && column.Type is not null);
    }

    private static ScanColumn? Find(ScanColumn[] columns, string name) => Array.Find(columns, column => column.Name == name)
        ?? Array.Find(columns, column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    private static ScanColumn? FindOptional(ScanColumn[] columns, string? name) =>
        name is null or ScanSettings.NoColumn ? null : Find(columns, name);

    private static ScanColumn Require(ScanColumn[] columns, string name, string origin) => Find(columns, name)
        ?? throw new TableReadException($"{origin} names {name}, but its columns are "
            + MessageFormat.Shorten(string.Join(", ", columns.Select(each => each.Name)), 300));

    /// <summary>The catalog gives the names, and a statement without rows gives the types.</summary>
    private async Task<ScanColumn[]> ReadableColumnsAsync(Relation relation, CancellationToken ct)
    {
        var engine = connection.Engine;
        var names = relation.Query is null ? await engine.ColumnNamesAsync(connection, relation, ct) : [];
        var all = await connection.DescribeAsync(
            ScanStatements.Describe(engine.Driver, relation, names), CommandBehavior.Default, engine.ColumnsOf, ct);
        if (all.GroupBy(column => column.Name).FirstOrDefault(same => same.Key.Length == 0 || same.Count() > 1) is { Key: var name })
        {
            var problem = name.Length == 0 ? "a column has no name" : $"two columns are named {name}";
            throw new TableReadException($"{problem}: give each column a name of its own with AS");
        }

        return all;
    }

    private SourceColumn PublishedAs(SourceTable table, ScanColumn column, int number, bool isKey)
    {
        var type = settings.IsText(table, column.Name) ? ColumnType.Text : column.Type!;
        var typeId = XxHash32.HashToUInt32(Encoding.UTF8.GetBytes($"{type.Data}"));
        return new(column.Name, typeId, Modifier: -1, isKey, number, Rank: 0) { Type = type };
    }

    private string[] KeyOf(Relation relation, ScanColumn[] columns, string[] primary)
    {
        var setting = $"key.{relation.Name}";
        var given = ScanSettings.EntryOf(settings.Keys, relation.Name)?.Split(',', StringSplitOptions.TrimEntries);
        var (names, origin) = given is not null ? (given, $"the setting {setting}")
            : primary is not [] ? (primary, "its primary key")
            : ([.. settings.DefaultKey], "the setting key");
        return names is []
            ? throw new TableReadException($"it has no primary key: name its unique columns in the setting {setting}")
            : Array.ConvertAll(names, name => Require(columns, name, origin).Name);
    }

    /// <summary>A table that has lost its cursor is scanned without one.</summary>
    private string? CursorOf(Relation relation, ScanColumn[] columns) =>
        FindOptional(columns, ScanSettings.EntryOf(settings.Cursors, relation.Name) ?? settings.DefaultCursor)?.Name;

    /// <summary>Without an index on the column, each range would read the whole table.</summary>
    private string? RangeOf(Relation relation, ScanColumn[] columns, string? indexed) =>
        FindOptional(columns, ScanSettings.EntryOf(settings.RangeColumns, relation.Name) ?? indexed)?.Name;
}
