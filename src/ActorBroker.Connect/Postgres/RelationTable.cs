using ActorBroker.Connect.Running;
using Npgsql.Replication.PgOutput.Messages;

namespace ActorBroker.Connect.Postgres;

/// <summary>Combines a relation message, which describes a table at the time of a change, with what only the catalog has.</summary>
internal static class RelationTable
{
    public static async Task<SourceTable> ReadAsync(Capture capture, SourceTable known, RelationMessage relation, CancellationToken ct)
    {
        var types = new TypeCatalog(capture.Database, capture.Settings);
        var now = capture.Settings.IsTyped ? await known.DescribeAsync(capture.Database, capture.Settings.Publication, types, ct) : known;
        var keys = KeysOf(known, relation);
        HashSet<int> numbers = [];
        var columns = relation.Columns.Select((column, place) =>
        {
            var name = column.ColumnName;
            var declared = now.Columns.Concat(known.Columns).FirstOrDefault(each => each.Name == name);
            var number = (declared?.Number ?? capture.Progress[known].Layout?.NumberOf(name)) is { } found && numbers.Add(found)
                ? found
                : RowProjection.NumberOf(name);
            declared ??= Array.Find(now.Columns, each => each.Number == number);
            return new SourceColumn(name, column.DataTypeId, column.TypeModifier, keys[place], number, declared?.Rank ?? 0);
        });
        return await types.ResolveAsync(known with { Columns = [.. columns] }, ct);
    }

    private static bool[] KeysOf(SourceTable known, RelationMessage relation)
    {
        // With any other replica identity, the flags are not those of the primary key.
        bool[] flags = [.. relation.Columns.Select(column => column.Flags.HasFlag(RelationMessage.Column.ColumnFlags.PartOfKey))];
        if (relation.ReplicaIdentity == RelationMessage.ReplicaIdentitySetting.Default && flags.Contains(true)) return flags;
        var hasNames = known.Key.All(part => relation.Columns.Any(column => column.ColumnName == part.Name));
        return [.. relation.Columns.Select((column, place) =>
            hasNames ? known.Key.Any(part => part.Name == column.ColumnName) : known.Columns.ElementAtOrDefault(place)?.IsKey == true)];
    }
}
