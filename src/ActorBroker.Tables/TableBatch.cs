using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Codecs;
using ActorBroker.Connect.Columnar;
using ActorBroker.Connect.Rows;
using ActorBroker.Connect.Schemas;
using Record = ActorBroker.Client.ConsumeResult<byte[], byte[]>;

namespace ActorBroker.Tables;

/// <summary>The records of one commit, as rows, key changes and dead letters.</summary>
internal sealed class TableBatch
{
    private const int RecordsMax = 500_000, RejectionsMax = 10_000;

    /// <summary>Each time partition is a file to upload, and each incomplete row has large values to load.</summary>
    private const int PartitionsMax = 500, IncompleteMax = 1000;
    private const long HourMicros = 3600L * 1_000_000;
    private readonly TypedRows _typed;
    private readonly JsonRows _json;
    private readonly List<int> _appended = [];
    private readonly HashSet<int?> _partitions = [];
    private readonly Dictionary<int, string> _unknownSchemas = [];
    private readonly ColumnVector? _rawValue;
    private readonly long _partitionMicros;
    private long _rejectedBytes;

    public TableBatch(IReadOnlyList<Column> columns, TableLayout layout, long[] offsets)
    {
        (Rows, Mode, Offsets) = (new RowBuffer(columns), layout.Mode, [.. offsets]);
        var declared = TableNames.ParseColumns(layout.IsRaw ? "_value:binary" : layout.Columns)!;
        foreach (var (name, type) in declared.Where(column => Rows.ColumnsOf(Rows.Root, column.Name).Count == 0))
        {
            Rows.AddColumn(Rows.Root, name, IcebergSchema.ScalarOf(type));
        }

        _rawValue = layout.IsRaw ? Rows.Root.Children[^1] : null;
        (_typed, _json) = (new(Rows, declared.Select(column => column.Name).ToHashSet()), new(Rows));
        _partitionMicros = layout.Partitioning == "hour" ? HourMicros : 24 * HourMicros;
    }

    public RowBuffer Rows { get; }

    public KeyChanges Changes { get; } = new();

    public List<Rejection> Rejections { get; } = [];

    /// <summary>The last dead letter that stands for deleted records, as after DeleteRecords.</summary>
    public Rejection? Gap { get; set; }

    /// <summary>The next offset of each partition, after this batch.</summary>
    public List<long> Offsets { get; }

    public TableMode Mode { get; private set; }

    public int Accepted { get; private set; }

    /// <summary>The share of its memory limit that the batch has used.</summary>
    public double Fill => Math.Max((double)(Rows.Bytes + _rejectedBytes) / RowBuffer.BytesMax, (double)Accepted / RecordsMax);

    public bool IsFull =>
        Fill >= 1 || Rejections.Count >= RejectionsMax || _partitions.Count >= PartitionsMax || Changes.Incomplete.Count >= IncompleteMax;

    public ILookup<int?, int> RowsByPartition() => (Mode == TableMode.Upsert ? Changes.CurrentRows : _appended).ToLookup(PartitionOf);

    public void Advance(int partition, long next)
    {
        while (Offsets.Count <= partition) Offsets.Add(0);
        Offsets[partition] = Math.Max(Offsets[partition], next);
    }

    /// <exception cref="ConnectorException">The schema registry is unavailable.</exception>
    public async ValueTask AddAsync(Record record, RecordCodecs codecs, CancellationToken ct)
    {
        try
        {
            if (PayloadDecoder.SchemaIdOf(record.Value) is { } id && _unknownSchemas.TryGetValue(id, out var problem))
            {
                throw new FormatException(problem);
            }

            var isPlain = _rawValue is not null || record.Value is null || PayloadDecoder.SchemaIdOf(record.Value) <= 0;
            switch (isPlain ? null : await codecs.DecodeAsync(record.Value, ct))
            {
                case null: Add(record, null, record.Value); break;
                case (_, null): Add(record, null, null); break;
                case ({ Kind: DataKind.Json }, string json): Add(record, null, Encoding.UTF8.GetBytes(json)); break;
                case var typed: Add(record, typed, null); break;
            }

            Accepted++;
        }
        catch (FormatException cause)
        {
            if (cause is UnknownSchemaException unknown) _unknownSchemas[unknown.SchemaId] = cause.Message;
            Rejections.Add(new(record.Key, record.Value, record.Headers, $"{record.TopicPartition}@{record.Offset}", cause.Message));
            _rejectedBytes += SourceBatch.BytesOf(record.Key, record.Value, record.Headers);
        }

        Advance(record.Partition, record.Offset.Value + 1);
    }

    private void Add(Record record, TypedValue? typed, byte[]? json)
    {
        var isPlainRow = Mode != TableMode.Append && RowChange.IsPlainRow(record.Headers);
        var change = Mode == TableMode.Append ? default : ChangeEvent.Of(typed, json, isPlainRow || _rawValue is not null);
        var isOfDatabase = isPlainRow || change.IsEnvelope;
        if (change.Action == RowAction.Truncate)
        {
            if (Mode == TableMode.Upsert) Changes.Truncate(record.Partition, Rows.Count);
        }
        else if (Mode == TableMode.Upsert || (Mode == TableMode.Auto && isOfDatabase && record.Key is not null))
        {
            // Rows that were appended before the mode was known are tombstones.
            Upsert(record, change, isOfDatabase);
            Mode = TableMode.Upsert;
        }
        else
        {
            _appended.Add(AddRow(record, typed, json, isChange: false));
            if (typed is not null || json is not null) Mode = TableMode.Append;
        }
    }

    private void Upsert(Record record, ChangeEvent change, bool isOfDatabase)
    {
        var key = RowKey.Of(record.Partition, record.Key ?? throw new FormatException(
            $"the record has no key, which a current-state table needs. For such topics, set {TableNames.Mode}=append"));
        if (change.Action == RowAction.Delete)
        {
            Changes.Delete(key);
            return;
        }

        var names = isOfDatabase && _rawValue is null ? change.Unchanged() : [];
        var row = AddRow(record, change.Typed, change.Json, isOfDatabase);
        var columns = Rows.Root.Children;
        int[] unchanged = names is [] ? [] : [.. names.SelectMany(name => Rows.ColumnsOf(Rows.Root, name)).Select(c => columns.IndexOf(c))];
        foreach (var index in unchanged) columns[index].Clear(row);
        Changes.Upsert(key, row, unchanged);
    }

    private int AddRow(Record record, TypedValue? typed, byte[]? json, bool isChange)
    {
        var row = Rows.AddRows(1);
        try
        {
            if (typed is var (type, value)) _typed.Put(row, type, value!, isChange);
            else if (json is not null && _rawValue is null) _json.Put(row, json, isChange);
            else if (json is not null) _rawValue!.SetBytes(row, json);
        }
        catch (FormatException)
        {
            if (Rows.RemoveNewColumns()) _typed.ForgetBindings();
            throw;
        }

        Rows.Partition.Set(row, record.Partition);
        Rows.Offset.Set(row, record.Offset.Value);
        if (record.Timestamp is not null) Rows.Timestamp.Set(row, record.TimestampMs * 1000);
        if (record.Key is not null) Rows.Key.SetBytes(row, record.Key);
        var (first, header) = (Rows.Headers.AddList(row, record.Headers.Count), Rows.Headers.Children[0]);
        for (var i = 0; i < record.Headers.Count; i++)
        {
            header.Set(first + i, 0);
            header.Children[0].SetText(first + i, record.Headers[i].Key);
            if (record.Headers[i].Value is { } bytes) header.Children[1].SetBytes(first + i, bytes);
        }

        _partitions.Add(PartitionOf(row));
        return row;
    }

    private int? PartitionOf(int row) => Rows.Timestamp.Has(row) ? (int)(Rows.Timestamp[row] / _partitionMicros) : null;
}
