using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Lake;

/// <summary>The columns of one directory of Parquet files. They are stored with the offsets, and only grow and widen.</summary>
/// <remarks>Each task stores its columns in a separate entry of the sink's state (<c>SinkBatch.Notes</c>) and merges the entries of all
/// tasks, so no task can undo another's widening.</remarks>
internal sealed class LakeSchema
{
    private static readonly StateFamily<bool> Widened = new("widened ", StateFormat.Flag, StateLifetime.UntilReset);
    private static readonly StateFamily<DataType?> Columns = new(
        "columns of ",
        StateFormat.Optional(text => LakeTypes.FromJson(RowJson.ElementOf(text)),
            type => LakeTypes.ToJson(type).ToJsonString(JsonText.Options)),
        StateLifetime.UntilReset);

    /// <summary>Each row costs a cell in each column, and all names have to fit one stored record.</summary>
    private const int ColumnsMax = 2000, NameBytesMax = 255;
    private readonly OrderedDictionary<string, DataType> _columns = [];
    private readonly SinkBatch _batch;
    private readonly string _target;
    private readonly List<DataField> _stored;

    public LakeSchema(SinkBatch batch, string target)
    {
        (_batch, _target) = (batch, target);
        _stored = [.. batch.State.EntriesOf(ColumnsOfTasks).SelectMany(each => each.Value!.Fields)];
        foreach (var (name, type, _) in _stored) _columns[name] = LakeTypes.Wider(_columns.GetValueOrDefault(name), type);
    }

    /// <summary>Whether some file has a narrower type for a column than <see cref="Store"/> returned.</summary>
    public bool HasWidened => _batch.State[Widened[_target]];

    private StateFamily<DataType?> ColumnsOfTasks => Columns.Within($"{_target} in task ");

    /// <summary>Widens the columns for a row, or rejects it. A field without a schema becomes a column with its first value.</summary>
    public bool TryAdd(RowChange change, Dictionary<string, JsonNode?> row, Func<string, DataType?> declared)
    {
        string[] added = [.. row.Keys.Where(name => !_columns.ContainsKey(name))];
        if (_columns.Count + added.Length > ColumnsMax || added.Any(name => Encoding.UTF8.GetByteCount(name) is 0 or > NameBytesMax))
        {
            _batch.Reject(change.Record, $"a field name does not have 1 to {NameBytesMax} bytes, "
                + $"or {_target} would have more than {ColumnsMax} columns");
            return false;
        }

        foreach (var (name, value) in row)
        {
            var (has, given) = (_columns.GetValueOrDefault(name), declared(name) ?? Infer(value));
            if (given is null || given == has) continue;
            _columns[name] = LakeTypes.Wider(has, LakeTypes.Supported(given));
        }

        return true;
    }

    /// <summary>Finalizes the column types for the added rows, and stores them in the sink's state.</summary>
    public DataType Store(IEnumerable<Dictionary<string, JsonNode?>> rows)
    {
        // Repeat until no type changes: a later value may widen a decimal column to double, which may not hold an earlier value exactly.
        for (var isStable = false; !isStable;)
        {
            isStable = true;
            foreach (var (name, value) in rows.SelectMany(row => row))
            {
                if (value is null) continue;
                var wider = LakeTypes.WidenToFit(_columns[name], value);
                if (wider != _columns[name]) (_columns[name], isStable) = (wider, false);
            }
        }

        var type = DataType.Row("", _columns.Select(column => new DataField(column.Key, column.Value)));
        _batch.State[ColumnsOfTasks[$"{_batch.Task.Index}"]] = type;
        if (_stored.Any(column => column.Type != _columns[column.Name])) _batch.State[Widened[_target]] = true;
        return type;
    }

    private DataType? Infer(JsonNode? value) => TypeWidening.Infer(value) switch
    {
        { Kind: DataKind.Decimal } when _batch.IsOfFirstRelease => TypeWidening.Double,
        { Kind: DataKind.Json } => TypeWidening.Text,
        var type => type,
    };
}
