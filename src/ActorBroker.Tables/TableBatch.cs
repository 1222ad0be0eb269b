using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Columnar;
using ActorBroker.Connect.Running;
using ActorBroker.Registry.Rows;
using ActorBroker.Registry.Schemas;
using Record = ActorBroker.Client.ConsumeResult<byte[], byte[]>;

namespace ActorBroker.Tables;

/// <summary>The records of one commit, as rows, key changes and dead letters.</summary>
internal sealed class TableBatch
{
    private const int RecordsMax = 500_000, RejectionsMax = 10_000;

    /// <summary>Limits for one batch. Each Iceberg partition needs a file upload. Each incomplete row, an update that omits unchanged large
    /// values, has to load them from the stored row.</summary>
    private const int PartitionsMax = 500, IncompleteMax = 1000;
    private readonly TableLayout _layout;
    private readonly ColumnEvolution _columns;
    private readonly TypedRows _typed;
    private readonly JsonRows _json;
    private readonly ChangeRows _changed;
    private readonly SpareColumns _spare;
    private readonly KeySchemas _keySchemas;
    private readonly List<int> _appended = [];
    private readonly HashSet<PartitionValue> _partitions = [];
    private readonly Dictionary<int, string> _unknownSchemas = [];
    private readonly ColumnVector? _rawValue;
    private readonly bool _hasEnvelopeColumns;
    private (Partitioner? Value, int Generation, int Columns) _partitioner;
    private PartitionValue _lastPartition;
    private ChangeColumns? _lastDefinition;
    private long _rejectedBytes;

    /// <param name="state">The batch's own copy.</param>
    public TableBatch(IReadOnlyList<Column> columns, TableLayout layout, long[] offsets, TableState state)
    {
        (Rows, Mode, Offsets, State, _layout) = (new RowBuffer(columns, state), layout.Mode, [.. offsets], state, layout);
        _columns = new(Rows, state);
        (Guessed, _spare) = (new(Rows, _columns), new(Rows));
        _columns.Declare(layout.IsRaw ? "_value:binary" : layout.Columns);
        _rawValue = layout.IsRaw ? _columns.LiveOf("_value") : null;
        _hasEnvelopeColumns = _columns.LiveOf("op") is not null;
        var cells = new CellWriter(Rows, state, _columns, Errors);
        (_typed, _json) = (new(Rows, _columns, cells), new(Rows, _columns, cells, Guessed, _spare));
        (_changed, _keySchemas) = (new(Rows, state, _columns, cells), new(state.Keys));
    }

    public RowBuffer Rows { get; }

    public TableState State { get; }

    public KeyChanges Changes { get; private set; } = new();

    public CellErrors Errors { get; } = new();

    public GuessedColumns Guessed { get; }

    /// <summary>The records that cannot be rows: unreadable change events, and those without the key that a current-state table needs.
    /// </summary>
    public List<Rejection> Rejections { get; } = [];

    /// <summary>The last dead letter that reports records which were deleted from the log, as by DeleteRecords, before the table read
    /// them.</summary>
    public Rejection? Gap { get; private set; }

    /// <summary>Whether a gap or a change event became a dead letter, other than those that <see cref="KeyHistory"/> follows.</summary>
    public bool HasMissedRecords { get; private set; }

    /// <summary>The next offset of each partition, after this batch.</summary>
    public List<long> Offsets { get; }

    /// <summary>The topic's partition count.</summary>
    public int TopicPartitions { get; set; }

    public TableMode Mode { get; private set; }

    /// <summary>Whether the stored rows must be discarded, because the table has changed its mode.</summary>
    public bool ReplacesTable { get; private set; }

    /// <inheritdoc cref="ColumnEvolution.HasConversions"/>
    public bool HasConversions => _columns.HasConversions;

    public int Accepted { get; private set; }

    /// <summary>The share of its memory limit that the batch has used.</summary>
    public double Fill =>
        Math.Max((double)(Rows.Bytes + Errors.Bytes + _rejectedBytes) / RowBuffer.BytesMax, (double)Accepted / RecordsMax);

    public bool IsFull =>
        Fill >= 1 || Rejections.Count >= RejectionsMax || _partitions.Count >= PartitionsMax || Changes.Incomplete.Count >= IncompleteMax;

    public Partitioner Partitioner
    {
        get
        {
            var (generation, columns) = (Rows.Generation, Rows.Root.Children.Count);
            if (_partitioner.Value is null || (_partitioner.Generation, _partitioner.Columns) != (generation, columns))
            {
                _partitioner = (Partitioner.For(Rows, _columns, State.Partitioning, _layout.Partitioning), generation, columns);
            }

            return _partitioner.Value!;
        }
    }

    public void Advance(int partition, long next)
    {
        while (Offsets.Count <= partition) Offsets.Add(0);
        Offsets[partition] = Math.Max(Offsets[partition], next);
    }

    public void AddGap(int partition, Rejection gap)
    {
        Rejections.Add(Gap = gap);
        if (Mode == TableMode.Upsert && State.Latest is not null) State.Keys.Incomplete.Add(partition);
        else HasMissedRecords = true;
    }

    /// <exception cref="ConnectorException">The schema registry is unavailable.</exception>
    public ValueTask AddAsync(Record record, RecordCodecs codecs, CancellationToken ct)
    {
        // Only the keys of change events are decoded, and the first event may still be to come.
        if (Mode != TableMode.Append && _keySchemas.NeedsLoading(record.Key)
            && (State.Latest is not null || record.Value.AsSpan().IndexOf("\"source\""u8) >= 0))
        {
            return LoadKeySchemaAndAddAsync(record, codecs, ct);
        }

        State.LastRecords[record.Partition] = new(record.Offset.Value, record.LeaderEpoch.Value);
        return _rawValue is null && SchemaTag.Of(record.Value, record.Headers, isKey: false).IsInHeader
            ? AddWithHeaderAsync(record, codecs, ct)
            : AddAsync(record, record.Value, codecs, ct);
    }

    /// <summary>Finishes the rows. Call it after the updates that omit unchanged values have received those values from the stored
    /// rows.</summary>
    /// <returns>The rows to write.</returns>
    public List<PartitionRows> Complete()
    {
        Changes.Inherit(Rows, Errors);
        var (isUpsert, alarms) = (Mode == TableMode.Upsert, State.Alarms);
        var rows = isUpsert ? [.. Changes.CurrentRows] : _appended;
        var split = ColumnConversion.Apply(Rows, State, rows) ?? _columns.LastSplit;

        // A split column still holds values of a field's earlier type. In upsert mode, ColumnMigration raises the alarm for
        // top-level columns.
        if (split is not null && !(isUpsert && Rows.Root.Children.Contains(split)) && State.IsRetired(split.Id))
        {
            alarms.Notify("split", ColumnMigration.SplitAlarm(split.Source, split.Name));
        }

        if (Errors.Store(Rows, rows) is { } cells)
        {
            if (isUpsert) alarms.Cells = cells;
            else alarms.Notify("cells", cells);
        }

        if (rows.Count > 0) State.Partitioning.Problem = Partitioner.Problem;
        State.LastColumnId = Rows.LastId;
        return Partitioner.Group(rows);
    }

    private async ValueTask LoadKeySchemaAndAddAsync(Record record, RecordCodecs codecs, CancellationToken ct)
    {
        await _keySchemas.LoadAsync(record.Key, codecs, ct);
        await AddAsync(record, codecs, ct);
    }

    private async ValueTask AddWithHeaderAsync(Record record, RecordCodecs codecs, CancellationToken ct)
    {
        byte[]? value;
        try
        {
            value = await codecs.WithPrefixAsync(record.Value, record.Headers, isKey: false, ct);
        }
        catch (UnknownSchemaException cause)
        {
            AddUnreadable(record, cause.Message);
            return;
        }

        await AddAsync(record, value, codecs, ct);
    }

    /// <param name="value">The record's value, with its schema ID as a prefix if it has one.</param>
    private ValueTask AddAsync(Record record, byte[]? value, RecordCodecs codecs, CancellationToken ct)
    {
        // Only a schema's first record waits, so the others do not pay for an async method.
        var schemaId = _rawValue is null ? PayloadDecoder.SchemaIdOf(value) : null;
        if (schemaId is { } id && !codecs.IsLoaded(id)) return LoadSchemaAndAddAsync(record, value, id, codecs, ct);
        DecodeAndAdd(record, value, codecs);
        return ValueTask.CompletedTask;
    }

    private async ValueTask LoadSchemaAndAddAsync(Record record, byte[]? value, int schemaId, RecordCodecs codecs, CancellationToken ct)
    {
        try
        {
            if (!_unknownSchemas.ContainsKey(schemaId)) await codecs.CodecAsync(schemaId, ct);
        }
        catch (FormatException cause)
        {
            _unknownSchemas[schemaId] = cause.Message;
        }

        if (_unknownSchemas.TryGetValue(schemaId, out var problem)) AddUnreadable(record, problem);
        else DecodeAndAdd(record, value, codecs);
    }

    private void DecodeAndAdd(Record record, byte[]? value, RecordCodecs codecs)
    {
        try
        {
            switch (_rawValue is not null || value is null ? null : codecs.Decode(value))
            {
                case null: Add(record, null, record.Value); break;
                case (_, null): Add(record, null, null); break;
                case ({ Kind: DataKind.Json }, string json): Add(record, null, Encoding.UTF8.GetBytes(json)); break;
                case var typed: Add(record, typed, null); break;
            }

            Accept(record);
        }
        catch (FormatException cause)
        {
            AddUnreadable(record, cause.Message, cause is NoRowException);
        }
    }

    private void Accept(Record record)
    {
        Accepted++;
        Advance(record.Partition, record.Offset.Value + 1);
    }

    /// <summary>Keeps the record's bytes in a row, unless it is unknown which row the record changes.</summary>
    private void AddUnreadable(Record record, string reason, bool mustReject = false)
    {
        if (mustReject || MayBeChangeEvent(record) || (Mode == TableMode.Upsert && record.Key is null))
        {
            Reject(record, reason);
            return;
        }

        var row = AddRow(record, null, null, default);
        if (record.Value is not null) _spare.PutValue(row, record.Value);
        Errors.Add(row, new(CellError.WholeValue, null, reason));
        if (Mode == TableMode.Auto) Mode = TableMode.Append;
        if (Mode == TableMode.Append) _appended.Add(row);
        else Changes.Upsert(RowKey.Of(record.Partition, record.Key), row, record.Timestamp, [], hasPrevious: true);
        Accept(record);
    }

    private bool MayBeChangeEvent(Record record) => State.Latest is not null || SinkLosses.IsChangeEvent(record.Headers, record.Value);

    private void Reject(Record record, string reason)
    {
        Rejections.Add(new(record.Key, record.Value, record.Headers, $"{record.TopicPartition}@{record.Offset}", reason));
        _rejectedBytes += SourceBatch.BytesOf(record.Key, record.Value, record.Headers);
        if (Mode == TableMode.Upsert && State.Latest is not null && record.Key is { } key)
        {
            key = UnifiedOf(key) ?? key;
            State.Keys.Reject(RowKey.Of(record.Partition, key));
        }
        else if (!HasMissedRecords)
        {
            HasMissedRecords = MayBeChangeEvent(record);
        }

        Advance(record.Partition, record.Offset.Value + 1);
    }

    private void Add(Record record, TypedValue? typed, byte[]? json)
    {
        var hasHeaders = record.Headers.Count > 0;
        if (hasHeaders && typed is { } decoded) InfiniteTimes.Restore(decoded, record.Headers);
        else if (hasHeaders && json is not null && _rawValue is null) json = InfiniteTimes.Restore(json, record.Headers);
        var definition = hasHeaders && _rawValue is null ? ChangeColumns.Read(record.Headers, _lastDefinition) : null;
        _lastDefinition = definition ?? _lastDefinition;
        var isPlainRow = hasHeaders && RowChange.IsPlainRow(record.Headers);
        var change = Mode != TableMode.Append || (State.Keys.FollowsKey && (_hasEnvelopeColumns || State.Keys.IsKeyless))
            ? ChangeEvent.Of(typed, json, isPlainRow || _rawValue is not null, definition is not null || State.TakesAnyEnvelope)
            : default;
        var isChangeEvent = isPlainRow || (change.IsEnvelope && change.Problem is null);
        var origin = isChangeEvent ? AdaptMode(record, change, definition) : default(ChangeOrigin);
        if (origin is null) return;
        if (Mode == TableMode.Append)
        {
            _appended.Add(AddRow(record, typed, json, isPlainRow ? origin.Value : default));
        }
        else if (change.Problem is { } problem)
        {
            throw new NoRowException(problem);
        }
        else if (change.Action == RowAction.Truncate)
        {
            if (Mode == TableMode.Upsert) Changes.Truncate(record.Partition, Rows.Count);
        }
        else if (Mode == TableMode.Upsert || (isChangeEvent && record.Key is not null))
        {
            Upsert(record, change, origin.Value);

            // Rows that were appended before the mode was known are tombstones.
            ReplacesTable |= Mode == TableMode.Auto;
            Mode = TableMode.Upsert;
        }
        else
        {
            _appended.Add(AddRow(record, typed, json, default));
            if (typed is not null || json is not null) Mode = TableMode.Append;
        }
    }

    /// <summary>Changes the mode if the database table has gained or lost its key.</summary>
    /// <returns>Null if the event must be skipped.</returns>
    private ChangeOrigin? AdaptMode(Record record, ChangeEvent change, ChangeColumns? definition)
    {
        var time = new ChangeTime(record.TimestampMs, definition?.Table ?? 0, definition?.Version ?? 0);
        var newest = time.LatestAfter(State.Latest);
        State.Latest = newest ?? State.Latest;
        var isTruncate = change.Action == RowAction.Truncate;
        var hasKey = definition?.HasKey ?? (isTruncate ? null : record.Key is not null);
        switch (State.Keys.Classify(Mode, record.Partition, isTruncate, hasKey, newest is not null, definition?.Table > 0))
        {
            case KeyChangeAction.Skip:
                return null;
            case KeyChangeAction.SwitchMode:
                (Mode, Changes, ReplacesTable) = (Mode == TableMode.Upsert ? TableMode.Append : TableMode.Upsert, new(), true);
                _appended.Clear();
                foreach (var column in Rows.ValueColumns.Where(each => each != _rawValue).ToArray()) _columns.Drop(column);
                break;
            case KeyChangeAction.ApplyWithAlarm:
                State.Alarms.Notify("keyed", $"change events with a key are appended. To keep them, set {TableNames.Mode}=append; "
                    + $"for a row for each key, set {TableNames.Mode}=upsert and rebuild the table");
                break;
        }

        return new(true, time, definition);
    }

    private byte[]? UnifiedOf(byte[] key) => TopicPartitions == 1 && State.Keys.Shapes.Count > 0 ? _keySchemas.Unify(key) : null;

    private void Upsert(Record record, ChangeEvent change, ChangeOrigin origin)
    {
        var given = record.Key ?? throw new NoRowException(
            $"the record has no key, which a current-state table needs. For such topics, set {TableNames.Mode}=append");
        if (UnifiedOf(given) is { } unified)
        {
            record = record with { Key = unified };
        }
        else if (origin.IsChangeEvent && origin.Definition?.Table != 0
            && (change.Action == RowAction.Upsert || State.Keys.Shapes.Count > 0))
        {
            State.Keys.AddShape(record.Partition, TopicPartitions, given, change.Typed is not null || _keySchemas.HasSchema(given));
        }

        var key = RowKey.Of(record.Partition, record.Key);
        if (change.Action == RowAction.Delete)
        {
            State.Keys.Accept(key);
            Changes.Delete(key, record.Timestamp);
            return;
        }

        var names = origin.IsChangeEvent && _rawValue is null ? change.Unchanged() : [];
        var row = AddRow(record, change.Typed, change.Json, origin, isUpsert: true);
        UnchangedField[] unchanged = names is [] ? [] : [.. names.Select(name => Omit(row, name, origin)).OfType<UnchangedField>()];
        Changes.Upsert(key, row, record.Timestamp, unchanged, State.Keys.Accept(key));
    }

    /// <summary>Removes the placeholder of an unchanged field from a row.</summary>
    /// <returns>Null if the field has been dropped since.</returns>
    private UnchangedField? Omit(int row, string name, ChangeOrigin origin)
    {
        var field = origin.Definition is null ? null : _changed.Find(name);
        if (field is { Binding: null }) return null;
        name = field?.Binding?.Column.Source ?? name;
        ColumnVector[] columns = [.. Rows.ColumnsOf(Rows.Root, name)];
        foreach (var column in columns) column.Clear(row);
        Errors.Remove(row, name);
        return new(name, columns, IsNeverNull: origin.Definition is null || field?.Listed is not null);
    }

    private int AddRow(Record record, TypedValue? typed, byte[]? json, ChangeOrigin origin, bool isUpsert = false)
    {
        var row = Rows.AddRows(1);
        try
        {
            var isDefined = origin.IsChangeEvent && _rawValue is null && (typed is not null || origin.Definition is not null);
            if (isDefined) _changed.Bind(typed?.Type, origin.Definition, origin.Time, keepsHistory: !isUpsert);
            var defined = isDefined ? _changed : null;
            if (typed is null) defined?.ReadJsonNulls(record.Headers);
            if (typed is { } value && defined is not null) defined.Put(row, value);
            else if (typed is { } plain) PutTyped(row, plain);
            else if (json is not null) PutUntyped(row, json, isUpsert && origin.IsChangeEvent, defined);
        }
        catch (FormatException)
        {
            Rows.RemoveNewColumns();
            throw;
        }

        RecordCells.Put(Rows, row, record);
        var partition = Partitioner.Of(row);
        if (partition != _lastPartition || _partitions.Count == 0) _partitions.Add(_lastPartition = partition);
        return row;
    }

    /// <summary>A value with more fields than the table can have columns is stored like JSON, whose further fields share one.</summary>
    private void PutTyped(int row, TypedValue value)
    {
        if (_typed.TryPut(row, value)) return;
        var fields = DataType.Row("", TypedRows.FieldsOf(value.Type));
        _json.Put(row, RowJson.ToBytes(fields, TypedRows.ValuesOf(value)), isChange: false, null);
    }

    private void PutUntyped(int row, byte[] value, bool isChange, ChangeRows? defined)
    {
        if (_rawValue is not null) _rawValue.SetBytes(row, value);
        else if (JsonTokens.IsObject(value)) _json.Put(row, value, isChange, defined);
        else if (State.Latest is null) _spare.PutValue(row, value);
        else throw new FormatException("the value has no schema and is not a JSON object, unlike a change event");
    }

    /// <summary>A record that can be read, but cannot be a row of this table.</summary>
    private sealed class NoRowException(string message) : FormatException(message);

    /// <summary>Where a row comes from. The default value stands for an ordinary record that is not a database's change event.</summary>
    private readonly record struct ChangeOrigin(bool IsChangeEvent, ChangeTime Time, ChangeColumns? Definition);
}
