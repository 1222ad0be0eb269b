using System.Data;
using System.IO.Hashing;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Running;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Sql;

/// <summary>Finds damage that stops no write, by the last row that a partition's change events have written: the table was emptied, or a
/// column was dropped, replaced or overwritten. No check scans the table.</summary>
internal sealed class LastRow(ISqlTarget target, StateEditor sinkState, TopicPartition partition, string table)
{
    /// <summary>How much of a value is read for its hash.</summary>
    private const int PrefixLength = 200;

    private static readonly PlaceFamily<Entry?> Entries = LastKeys.NotesOf<Entry>();
    private readonly StateEntry<Entry?> _note = Entries[(partition, table)];

    /// <summary>The entry that <see cref="CheckAsync"/> has found up to date.</summary>
    private Entry? _checked;

    private Entry? Stored { get => sinkState[_note]; set => sinkState[_note] = value; }

    /// <summary>Looks whether the partition has other rows, if its last one is deleted. No batch waits for that.</summary>
    public async Task FindRowsAsync(TableShape shape, long next, CancellationToken ct)
    {
        if (Stored is not { } last || (last.HasRows && last.Next == next) || !shape.Columns.Contains(SqlTable.Origin)) return;
        var hasRows = await SampleAsync(SqlTable.Origin, $"WHERE v = '{partition}' LIMIT 1", ct) > 0;
        Stored = hasRows ? new(next, last.Next == next ? last.Columns : [], HasRows: true) : null;
    }

    /// <param name="next">The partition's offset as the database has it.</param>
    /// <param name="isCleared">Tells whether the source no longer has a column, which may then be dropped.</param>
    public async Task CheckAsync(TableShape? shape, long next, Func<string, bool> isCleared, CancellationToken ct)
    {
        if (shape is null || Stored is not { } last || last.Next != next) return;
        var kept = Array.FindAll(last.Columns, column => shape.Columns.Contains(column.Name) || !isCleared(column.Name));
        if (kept.Length < last.Columns.Length) Stored = last = last with { Columns = kept };
        _checked = last;
        if (!last.HasRows) return;
        ConnectorException? damage;
        try
        {
            damage = await FindDamageAsync(shape, last, ct);
        }
        catch (Exception failure) when (failure is DataException || target.IsRowError(failure, _ => true))
        {
            damage = Damage($"the key of table {table} no longer takes a value that was written to it: {failure.Message}");
        }

        if (damage is not null) throw damage;
    }

    /// <summary>Reads the row back, because the table decides what its values become.</summary>
    /// <param name="backwards">The changes that were just applied, from the last one.</param>
    public async Task StoreAsync(TableShape shape, long next, IEnumerable<RowChange> backwards, CancellationToken ct)
    {
        var row = backwards.FirstOrDefault(each => each.Action != RowAction.Delete);
        if (row is null ? Stored is null : row is not { IsDatabaseChange: true, Action: RowAction.Upsert })
        {
            if (sinkState.Has(_note)) Stored = null;
            return;
        }

        var names = row?.Fields.Select(field => field.Key).Concat(row.Unchanged) ?? _checked?.Columns.Select(each => each.Name) ?? [];
        var columns = ColumnsOf(shape, names.Where(shape.Columns.Contains));
        var key = row is null ? _checked?.Key
            : new(JsonText.TextOf(row.Key)!, SqlRow.TextOf(row.Types.Where(type => row.Key.ContainsKey(type.Key))));
        Stored = await ReadAsync(shape, columns, key, ct) is { } read ? new(next, read, HasRows: true, key) : new(next, columns);
    }

    /// <summary>Remembers no row, because one that waits can be written at any time, and would then look damaged.</summary>
    public void Suspend(long next)
    {
        if (Stored is not null) Stored = new(next, []);
    }

    /// <summary>It is short, so that the offsets tell little about a value.</summary>
    private static ushort? HashOf(string? text) => text is null ? null : (ushort)XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(text));

    private static Column[] ColumnsOf(TableShape shape, IEnumerable<string> names)
    {
        var late = shape.Columns.SkipWhile(name => name != SqlTable.Origin).ToHashSet(shape.Columns.Comparer);
        return [.. names.Select(name =>
            new Column(name, shape.Numbers?[name] ?? (late.Contains(name) ? 1 : 0), HashOf(shape.Types.GetValueOrDefault(name))))];
    }

    private ConnectorException Damage(string message) => LastKeys.Damage(table, message);

    private async Task<ConnectorException?> FindDamageAsync(TableShape shape, Entry last, CancellationToken ct)
    {
        if (Array.Find(last.Columns, column => !shape.Columns.Contains(column.Name)) is { } dropped)
        {
            return Damage($"column {dropped.Name} of table {table} was dropped or renamed: add it again");
        }

        var (columns, quoted) = (ColumnsOf(shape, last.Columns.Select(column => column.Name)), target.QuoteName(table));
        var read = await ReadAsync(shape, columns, last.Key, ct);
        if (read is null && await target.QueryAsync($"SELECT 1 FROM {quoted} LIMIT 1", ct) is [])
        {
            return LastKeys.Damage(table, $"table {table} was emptied", isEmptied: true);
        }

        foreach (var (was, now) in last.Columns.Zip(read ?? columns))
        {
            var differs = read is not null && now.Value != was.Value;
            var hasMoved = now.Place > was.Place && shape.Numbers?.ContainsValue(was.Place) != true;

            // A migration also moves a column, and a trigger changes a row. But a default gives all rows one value.
            if ((differs && now.Value is null) || ((hasMoved || (differs && now.Type == was.Type))
                && await SampleAsync(target.TextSql(target.QuoteName(was.Name)), "GROUP BY v LIMIT 2", ct) == 1))
            {
                return Damage($"column {was.Name} of table {table} has lost values, as when it is overwritten, or dropped and added again");
            }
        }

        return null;
    }

    /// <summary>Counts the results of a query over the values <c>v</c> of the table's first rows.</summary>
    private async Task<int> SampleAsync(string value, string clauses, CancellationToken ct) => (await target.QueryAsync(
        $"SELECT 1 FROM (SELECT {value} AS v FROM {target.QuoteName(table)} LIMIT {LastKeys.SampleRows}) s {clauses}", ct)).Count;

    /// <returns>The columns with their values. Null if the row is gone, or another partition has written it since.</returns>
    private async Task<Column[]?> ReadAsync(TableShape shape, Column[] columns, RowKey? of, CancellationToken ct)
    {
        if (of is not { Json.Length: <= LastKeys.KeyLengthMax }) return null;
        var (values, types) = (new SqlRow(), SqlRow.TypesOf(of.Types));
        foreach (var (name, value) in JsonNode.Parse(of.Json)!.AsObject()) values[name] = (value, types.GetValueOrDefault(name));
        if (!shape.Key.ToHashSet().SetEquals(values.Keys)) return null;

        // Bytes may be large, and the text of a composite value changes with its type's attributes.
        var texts = from column in columns
                    let value = $"t.{target.QuoteName(column.Name)}"
                    select shape.Binary.Contains(column.Name)
                        ? $", CASE WHEN NOT {value} IS NULL THEN '' END"
                        : $", substr({target.TextSql(value)}, 1, {PrefixLength})";
        var key = new SqlKey(shape.Key, IsExact: true, $"{partition}");
        var row = await target.SelectAsync(table, $"t.{SqlTable.Origin}{string.Concat(texts)}", key, values, ct);
        return row?[0] == key.Origin ? [.. columns.Select((column, at) => column with { Value = HashOf(row[at + 1]) })] : null;
    }

    /// <param name="Place">Its number, or else 1 if it comes after <see cref="SqlTable.Origin"/>.</param>
    /// <param name="Type">A hash, as is the value.</param>
    private sealed record Column(string Name, int Place, ushort? Type, ushort? Value = null);

    private sealed record RowKey(string Json, string Types);

    /// <param name="HasRows">False until <see cref="FindRowsAsync"/> has looked.</param>
    private sealed record Entry(long Next, Column[] Columns, bool HasRows = false, RowKey? Key = null);
}
