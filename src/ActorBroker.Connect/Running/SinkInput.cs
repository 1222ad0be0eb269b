using ActorBroker.Messages;
using ActorBroker.Registry.Rows;
using ActorBroker.Registry.Schemas;
using Record = ActorBroker.Client.ConsumeResult<byte[], byte[]>;

namespace ActorBroker.Connect.Running;

/// <summary>Decodes and transforms the records of a sink's batches.</summary>
/// <param name="decodes">False for a sink that passes bytes on.</param>
/// <param name="keepsRows">See <see cref="SinkConnector.KeepsCurrentRows"/>.</param>
internal sealed class SinkInput(RecordCodecs codecs, CommonSettings common, bool decodes, bool keepsRows)
{
    /// <summary>Limits the memory of a batch in which each record is a delete for every other target.</summary>
    private const int RemovalsMax = 100_000;

    /// <summary>The maximum number of routing targets per partition. It is limited because they are all stored in one entry of the
    /// sink's state (<c>SinkBatch.Notes</c>).</summary>
    private const int RoutesMax = 1000;

    /// <summary>The notes of the targets that each partition has been routed to by a field.</summary>
    public static readonly StateFamily<TopicPartition, HashSet<string>> Routes =
        new("routes of ", KeyFormat.Partition, StateJson.Of<HashSet<string>>(() => []), StateLifetime.UntilReset);

    /// <summary>Those that the batch has read.</summary>
    private readonly Dictionary<TopicPartition, HashSet<string>> _routes = [];

    /// <summary>Those of the batch's topics that hold events.</summary>
    private readonly Dictionary<string, TopicMode> _events = [];

    /// <summary>Whether each topic holds rows by its own settings. Asked only if a row can leave its target.</summary>
    private readonly Dictionary<string, bool> _isRowTopic = [];

    /// <summary>Caches unknown schema IDs for one batch, to avoid a registry request per record.</summary>
    private readonly Dictionary<int, UnknownSchemaException> _unknown = [];

    /// <summary>The first failure to read the schema registry. It is cached so that a sink that passes bytes through does not wait for the
    /// registry again. For a sink that reads rows, the failure ends the run.</summary>
    private ConnectorException? _registryFailure;

    /// <inheritdoc cref="SinkConnector.Modes"/>
    public TopicModes? Modes { get; init; }

    /// <summary>Null outside a run, where nothing is held back.</summary>
    public SinkSamples? Samples { get; init; }

    /// <summary>The most records that the next batch should have.</summary>
    public int RecordsMax => keepsRows && common.Transforms is { MovesRows: true, RoutesByField: true }
        ? RemovalsMax / (_routes.Count == 0 ? RoutesMax : _routes.Values.Max(targets => targets.Count) + 1)
        : int.MaxValue;

    /// <summary>Makes the next batch ask the schema registry again.</summary>
    public void ForgetFailure() => _registryFailure = null;

    /// <summary>Change path 8/10: decodes, transforms and routes. Next: <see cref="SinkConnector.WriteAsync"/>, as in
    /// <c>SqlSink</c>.</summary>
    /// <returns>The records for the sink. The others are filtered out, or rejected in the batch.</returns>
    public async Task<List<Record>> PrepareAsync(List<Record> records, SinkBatch batch, CancellationToken ct)
    {
        if (!decodes && !common.Transforms.ReadsRows) return records;
        _unknown.Clear();
        codecs.ForgetUnknown();
        _routes.Clear();
        _events.Clear();
        foreach (var topic in Modes is null ? [] : records.Select(record => record.Topic).Distinct())
        {
            var mode = await DecideModeAsync(topic, records, batch.State, ct);
            if (mode.IsOfEvents) _events[topic] = mode;
            if (mode != TopicMode.Rows || !common.Transforms.MovesRows || _isRowTopic.ContainsKey(topic)) continue;
            _isRowTopic[topic] = await Modes!.HoldsRowsAsync(topic, common, ct);
        }

        var accepted = new List<Record>(records.Count);
        foreach (var record in records)
        {
            try
            {
                await PrepareAsync(record, batch, accepted, ct);
            }
            catch (Exception cause) when (cause is FormatException || cause == _registryFailure)
            {
                var failure = cause is UnknownSchemaException && common.StopsAtUnknownSchema
                    ? new ConnectorException($"{record.TopicPartition}@{record.Offset}: {cause.Message}. "
                        + "To skip such records, set unknown-schemas = dead-letter", cause)
                    : cause;
                batch.Decoded[(record.TopicPartition, record.Offset)] = new(record.Key, record.Value) { Failure = failure };
                if (!common.Transforms.ReadsRows) accepted.Add(record);
                else batch.Fail(record, failure);
            }
        }

        if (common.Transforms.Names.MayHold && Samples is not null) await ObserveSamplesAsync(Samples, ct);
        await common.Transforms.Names.RequireAsync(offsets: null, ct);
        return accepted;
    }

    /// <param name="records">Of any topics, before the transforms.</param>
    public ValueTask<TopicMode> DecideModeAsync(string topic, List<Record> records, StateEditor sinkState, CancellationToken ct) =>
        Modes!.DecideAsync(topic, sinkState, common, needsKey => FindFirstAsync(
            records.Where(record => record.Topic == topic && record.Value is not null && (record.Key is not null || !needsKey)), ct), ct);

    private async Task ObserveSamplesAsync(SinkSamples samples, CancellationToken ct)
    {
        await foreach (var record in samples.ReadAsync(ct).TakeWhile(_ => common.Transforms.Names.IsOpen))
        {
            try
            {
                common.Transforms.Observe(await DecodeAsync(record, ct));
            }
            catch (Exception cause) when (cause is FormatException || cause == _registryFailure)
            {
                // The record fails again in its own batch, and is reported then.
            }
        }
    }

    /// <summary>Skips the records that will be dead letters, because they say nothing about their topic.</summary>
    private async ValueTask<FirstRecord> FindFirstAsync(IEnumerable<Record> records, CancellationToken ct)
    {
        foreach (var record in records)
        {
            try
            {
                var json = DecodedRecord.Of(null, null, record.Value, await DecodeAsync(record, isKey: false, ct)).Value;
                if (SinkLosses.IsChangeEvent(record.Headers, json)) return FirstRecord.Change;
                if (Modes!.TakesOpaqueValues || JsonText.ObjectOf(json, out _) is not null) return FirstRecord.Other;
            }
            catch (Exception cause) when (cause is FormatException || cause == _registryFailure)
            {
                // The record fails again when it is prepared, and is reported then.
            }
        }

        return FirstRecord.None;
    }

    /// <summary>Whether a delete only moves its row to a topic that this sink writes to the same target. The two topics have no common
    /// order, so the delete could otherwise remove the row's new version.</summary>
    private bool MovesWithinTarget(Record record) => RowMove.DestinationOf(record.Headers) is { } destination
        && common.Reads(destination) && common.Transforms.Route(destination) == common.Transforms.Route(record.Topic);

    private async ValueTask PrepareAsync(Record record, SinkBatch batch, List<Record> accepted, CancellationToken ct)
    {
        var eventMode = _events.GetValueOrDefault(record.Topic);
        var isRow = keepsRows && eventMode is null;
        if (isRow && MovesWithinTarget(record)) return;
        var transforms = common.Transforms;
        var original = await DecodeAsync(record, ct);
        var row = original with
        {
            IsRow = isRow && transforms.MovesRows,
            IsOfRowTopic = _isRowTopic.GetValueOrDefault(record.Topic),
        };
        var problem = transforms.Apply(ref row) is { } reason && !row.IsForAllRoutes ? reason : null;
        if (row.Move is not null) AddRemovals(record, row, row.IsDropped || problem is not null ? null : row.Topic, batch, accepted);
        if (problem is not null) throw new FormatException(problem);
        if (row.IsDropped) return;
        var decoded = DecodedRecord.Of(row.Key, row.TypedKey, row.Value, row.TypedValue);
        if (eventMode is not null)
        {
            var hidesKey = transforms.ChangesRows && decoded.Key is not null
                && EventRows.RevealsValue(
                    decoded.Key, DecodedRecord.Of(null, null, record.Value, original.TypedValue).Value, decoded.Value);
            decoded = decoded with { Mode = eventMode, HidesKey = hidesKey };
        }

        // A sink finds a row without a key by its old values, which the new target does not have.
        if (row.Move is not null && decoded.Key is null) decoded = WithOperation(decoded, "c");
        batch.Decoded[(record.TopicPartition, record.Offset)] = decoded;
        if (transforms.ChangesRows)
        {
            var headers = decoded.JsonNullsWith(row.Headers) is [_, ..] pointers ? JsonNulls.Replace(row.Headers!, pointers) : row.Headers!;
            record = record with { Key = decoded.Key!, Value = decoded.Value!, Headers = headers };
        }

        if (!transforms.RoutesByField)
        {
            accepted.Add(record);
            return;
        }

        foreach (var target in TargetsOf(row, record.TopicPartition, batch.State))
        {
            accepted.Add(record with { });
            batch.Targets[accepted[^1]] = target;
        }
    }

    private static DecodedRecord WithOperation(DecodedRecord change, string operation)
    {
        var envelope = JsonText.ObjectOf(change.Value!, out var problem) ?? throw new FormatException(problem);
        envelope["op"] = operation;
        return change with { Value = JsonText.BytesOf(envelope) };
    }

    /// <summary>Deletes a row from the targets that it has left: by a tombstone, or without a key by its old values.</summary>
    /// <param name="current">The row's target now; null if it has none.</param>
    private void AddRemovals(Record record, TransformRecord row, string? current, SinkBatch batch, List<Record> accepted)
    {
        var written = common.Transforms.RoutesByField ? WrittenTargetsOf(record.TopicPartition, batch.State) : [row.Topic];
        var removal = DecodedRecord.Of(row.Key, row.TypedKey, null, null);
        if (removal.Key is null) removal = WithOperation(DecodedRecord.Of(null, null, row.Value, row.TypedValue), "d");
        foreach (var target in row.Move!.TargetsAmong(written, current))
        {
            accepted.Add(record with { Key = removal.Key!, Value = removal.Value!, Headers = row.Headers! });
            (batch.Targets[accepted[^1]], batch.Removals[accepted[^1]]) = (target, removal);
        }
    }

    private HashSet<string> WrittenTargetsOf(TopicPartition partition, StateEditor sinkState) =>
        _routes.GetValueOrDefault(partition) ?? (_routes[partition] = sinkState[Routes[partition]]);

    private HashSet<string> TargetsOf(TransformRecord row, TopicPartition partition, StateEditor sinkState)
    {
        var known = WrittenTargetsOf(partition, sinkState);
        if (row.IsForAllRoutes) return known;
        if (known.Add(row.Topic)) sinkState[Routes[partition]] = known;
        return known.Count <= RoutesMax ? [row.Topic] : throw new ConnectorException(
            $"{partition} is routed to more than {RoutesMax} targets: route by a field with fewer values, and reset the offsets");
    }

    private async ValueTask<TransformRecord> DecodeAsync(Record record, CancellationToken ct) =>
        new(record.Topic, record.Key, record.Value, record.Headers)
        {
            TypedKey = await DecodeKeyAsync(record, ct),
            TypedValue = await DecodeAsync(record, isKey: false, ct),
        };

    private async ValueTask<TypedValue?> DecodeKeyAsync(Record record, CancellationToken ct)
    {
        try
        {
            return common.DecodesKeys ? await DecodeAsync(record, isKey: true, ct) : null;
        }
        catch (FormatException) when (record.Key is [0, ..] && !SchemaTag.Of(record.Key, record.Headers, isKey: true).IsInHeader)
        {
            return null;    // the key may be a big-endian number, which begins with 0 like the schema registry's wire format
        }
    }

    private async ValueTask<TypedValue?> DecodeAsync(Record record, bool isKey, CancellationToken ct)
    {
        var bytes = isKey ? record.Key : record.Value;
        if (bytes is null) return null;
        if (_registryFailure is not null && SchemaTag.Of(bytes, record.Headers, isKey).NamesSchema) throw _registryFailure;
        try
        {
            bytes = await codecs.WithPrefixAsync(bytes, record.Headers, isKey, ct);
            if (PayloadDecoder.SchemaIdOf(bytes) is { } id && _unknown.TryGetValue(id, out var known)) throw known;
            return await codecs.DecodeAsync(bytes, ct);
        }
        catch (UnknownSchemaException unknown)
        {
            _unknown[unknown.SchemaId] = unknown;
            throw;
        }
        catch (ConnectorException failure)
        {
            _registryFailure = failure;
            throw;
        }
    }
}
