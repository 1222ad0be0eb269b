using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Sql;

/// <summary>The rows of one table that are in conflict with another row: it has their value in a unique column, or their key in another
/// spelling, such as <c>a</c> and <c>A</c>. They are stored with the offsets, until a <see cref="WaitingWriter"/> can write them.</summary>
/// <remarks>The two rows may be in different partitions, which have no common order. So the sink cannot tell which is the newer one until
/// the delete or update of the other arrives.</remarks>
/// <param name="stored">The result of <see cref="ToString"/>.</param>
internal sealed class WaitingRows(string? stored)
{
    /// <summary>All rows are stored in one value, which must fit into a statement.</summary>
    public const int BytesMax = 4 * ByteSizes.MiB;

    private readonly Dictionary<(TopicPartition Partition, string Key), Entry> _rows = JsonSerializer
        .Deserialize<Entry[]>(stored ?? "[]", JsonText.Options)!
        .ToDictionary(row => (new TopicPartition(row.Topic, row.Partition), row.Key));

    private long _bytes = Encoding.UTF8.GetByteCount(stored ?? "");

    public int Count => _rows.Count;

    public bool IsFull => _bytes >= BytesMax;

    public IEnumerable<string> Topics => _rows.Keys.Select(id => id.Partition.Topic).Distinct();

    public RowChange[] Rows => [.. _rows.Values.Select(row => row.ToChange())];

    /// <summary>Identifies a row among those of its table.</summary>
    public static string NameOf(RowChange row) => $"{IdOf(row)}";

    public bool Has(RowChange row) => _rows.ContainsKey(IdOf(row));

    public bool HasAnyOf(TopicPartition partition) => _rows.Keys.Any(id => id.Partition == partition);

    public void Remove(RowChange row) => _rows.Remove(IdOf(row));

    /// <summary>Fields that the row omits keep their waiting values.</summary>
    public void Add(RowChange row)
    {
        var (id, earlier) = (IdOf(row), _rows.GetValueOrDefault(IdOf(row))?.ToChange());
        var fields = earlier?.Fields ?? [];
        foreach (var (name, value) in row.Fields) fields[name] = JsonNulls.Copy(value, keepsMarks: true);
        var types = (earlier?.Types ?? []).RemoveRange(row.Fields.Select(field => field.Key)).SetItems(row.Types);
        _rows[id] = new(
            row.Record.Topic, row.Record.Partition, id.Key, JsonText.TextOf(fields)!, SqlRow.TextOf(types),
            [.. JsonNulls.MarksIn(fields)], [.. row.Unchanged.Where(name => earlier?.Unchanged.Contains(name) != false)]);
        _bytes += JsonSerializer.SerializeToUtf8Bytes(_rows[id], JsonText.Options).Length;
    }

    /// <summary>Applies changes that the table has taken to the rows that wait.</summary>
    public void Apply(RowChange[] changes)
    {
        foreach (var change in changes.TakeWhile(_ => Count > 0))
        {
            if (change.Action == RowAction.Delete) Remove(change);
            else if (change.Action == RowAction.Upsert && Has(change)) Add(change);
            if (change.Action != RowAction.Truncate) continue;
            foreach (var id in _rows.Keys.Where(id => id.Partition == change.Record.TopicPartition)) _rows.Remove(id);
        }
    }

    public override string ToString() => JsonSerializer.Serialize(_rows.Values, JsonText.Options);

    private static (TopicPartition Partition, string Key) IdOf(RowChange row) => (row.Record.TopicPartition, JsonText.TextOf(row.Key)!);

    /// <param name="Types">As a <see cref="ChangeColumns"/> header.</param>
    /// <param name="Nulls">The <see cref="JsonNulls"/> of the fields.</param>
    private sealed record Entry(string Topic, int Partition, string Key, string Fields, string Types, string[] Nulls, string[] Unchanged)
    {
        public RowChange ToChange()
        {
            var (key, fields) = (JsonNode.Parse(Key)!.AsObject(), JsonNode.Parse(Fields)!.AsObject());
            JsonNulls.Mark(fields, Nulls);
            return new(new(new(Topic, Partition), default, 0, [], [], [], default), RowAction.Upsert, key, fields, Unchanged)
            {
                Types = SqlRow.TypesOf(Types),
            };
        }
    }
}
