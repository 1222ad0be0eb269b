using ActorBroker.Connect.Capture;
using Npgsql.Replication.PgOutput.Messages;
using static Npgsql.Replication.PgOutput.Messages.RelationMessage;

namespace ActorBroker.Connect.Postgres;

/// <summary>Combines a relation message, which describes a table at the time of a change, with what only the catalog has.</summary>
/// <param name="HasKey">Whether the table's rows still have the columns of its key.</param>
/// <param name="HasOldKey">Whether updates and deletes name the row that they replace, by its key or, without one, by all values.</param>
internal sealed record RelationTable(SourceTable Table, bool HasKey, bool HasOldKey)
{
    public string Shape { get; } = Table.Shape;

    public bool HasGeneratedColumns { get; } = Array.Exists(Table.Columns, column => column.Generation is not null);

    /// <param name="transaction">The transaction ID of the first change that the message applies to.</param>
    public static async Task<RelationTable> ReadAsync(
        CaptureContext capture, SourceTable known, RelationMessage relation, uint transaction, CancellationToken ct)
    {
        var types = new TypeCatalog(capture.Database, capture.Settings);
        var now = await known.DescribeAsync(capture.Database, capture.Settings, types, ct);
        var attributes = await capture.Database.QueryAsync(
            "SELECT attnum, age(xmin) >= age($2::xid) FROM pg_attribute WHERE attrelid = $1 AND attnum > 0",
            ct, $"{known.Id}", $"{transaction}");
        var live = now.Columns.Where(column => column.Generation is null).ToDictionary(column => column.Number);
        var generated = Array.FindAll(now.Columns, column => column.Generation is not null);
        var before = capture.History.Of(known)?.Columns ?? [.. known.Columns.Select(PublishedColumn.Of)];
        var numbers = ColumnNumbers.Find(
            [.. relation.Columns.Select(column => (column.ColumnName, column.DataTypeId))],
            [.. before.ExceptBy(generated.Select(column => column.Number), column => column.Number)],
            [.. from row in attributes
                let number = Database.NumberOf(row[0])
                select new CatalogColumn(number, live.GetValueOrDefault(number), row[1] == "t")]);
        HashSet<int> identity = [.. numbers.Where((_, place) => relation.Columns[place].Flags.HasFlag(Column.ColumnFlags.PartOfKey))];
        var key = KeyOf(relation.ReplicaIdentity, identity, before, now);
        SourceColumn[] columns = [.. relation.Columns.Zip(numbers, (column, number) => new SourceColumn(
            column.ColumnName, column.DataTypeId, column.TypeModifier, key.Contains(number), number,
            (live.GetValueOrDefault(number) ?? Array.Find(known.Columns, each => each.Number == number))?.Rank ?? 0))];
        foreach (var column in generated.Where(each => !numbers.Contains(each.Number) && each.Generation!.Inputs.All(numbers.Contains)))
        {
            columns = [.. columns.Append(column).OrderBy(each => each.Number)];
        }

        var table = await types.ResolveAsync(known with { Columns = columns, Key = PartsOf(columns, now) }, ct);
        var hasKey = key.IsSubsetOf(numbers);
        var isFull = relation.ReplicaIdentity == ReplicaIdentitySetting.AllColumns;
        return new(table, hasKey, hasKey && (isFull || (key.Count > 0 && key.IsSubsetOf(identity))));
    }

    /// <summary>Gives a row of the stream a null in the place of each generated column.</summary>
    public string?[]? Widen(string?[]? row)
    {
        if (row is null || row.Length == Table.Columns.Length) return row;
        var next = 0;
        return Array.ConvertAll(Table.Columns, column => column.Generation is null ? row[next++] : null);
    }

    /// <summary>Whether a change can be published: a record with a partial key would replace or delete the wrong row, or none.</summary>
    public bool Identifies(string?[]? before, string?[]? after) => (before ?? after) is null
        || ((before is null ? HasKey : HasOldKey) && HasKeyValues(before) && HasKeyValues(after));

    /// <summary>Finds the numbers of the key columns. The message's replica identity is taken as the key if it is the default (the primary
    /// key), or an index that matches the key in the current catalog. Otherwise the previous key is kept.</summary>
    private static HashSet<int> KeyOf(ReplicaIdentitySetting setting, HashSet<int> identity, PublishedColumn[] before, SourceTable now)
    {
        var isKey = setting == ReplicaIdentitySetting.Default || (setting == ReplicaIdentitySetting.IndexWithIndIsReplIdent
            && identity.SetEquals(now.Columns.Where(column => column.IsKey).Select(column => column.Number)));
        return isKey && identity.Count > 0 ? identity : [.. before.Where(column => column.IsKey).Select(column => column.Number)];
    }

    /// <summary>The order and the casts of the current key apply only if its columns are unchanged.</summary>
    private static (string Name, string Cast)[] PartsOf(SourceColumn[] columns, SourceTable now)
    {
        var key = Array.FindAll(columns, column => column.IsKey);
        var isCurrent = key.Select(column => column.Shape).SequenceEqual(now.Columns.Where(each => each.IsKey).Select(each => each.Shape));
        return isCurrent ? now.Key : [.. key.Select(column => (column.Name, ""))];
    }

    private bool HasKeyValues(string?[]? row)
    {
        for (var i = 0; i < row?.Length; i++)
        {
            if (row[i] is null && Table.Columns[i].IsKey) return false;
        }

        return true;
    }
}
