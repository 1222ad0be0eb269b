using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Connect.Running;
using ActorBroker.Log;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Capture;

/// <summary>Turns changes into the records that docs/connectors/change-events.md describes.</summary>
internal sealed class ChangeRecords(ConnectorContext context, CaptureSettings settings, SourceDialect dialect) : IDisposable
{
    /// <summary>Gives the topic to which a table is routed. Schemas are named after that topic, so that tables that are routed to one topic
    /// can share its schema registry subject.</summary>
    private readonly Transforms _transforms = new(context.Settings);
    private readonly JsonChangeWriter _json = new(dialect, settings.IsTyped);
    private readonly ConditionalWeakTable<SourceTable, Target> _targets = [];
    private SchemaEncoding? _schemas;

    /// <summary>The captured tables.</summary>
    public SourceTable[] Tables { get; set; } = [];

    public SourceDialect Dialect => dialect;

    public bool MovesRowsBetweenTopics => _transforms is { MovesRows: true, RoutesByField: true };

    public string TopicOf(SourceTable table) => TopicOf(table.ToString());

    public string TopicOf(string table) => RouteTemplate.TopicOf(context.Name, table);

    /// <summary>The other tables whose records a route sends to the topic of this one.</summary>
    public IEnumerable<SourceTable> TablesSharingTopic(SourceTable table)
    {
        if (!_transforms.Routes) return [];
        var target = _transforms.RoutePatternOf(TopicOf(table));
        return Tables.Where(other => other.Id != table.Id && !other.IsOutbox && _transforms.RoutePatternOf(TopicOf(other)) == target);
    }

    /// <returns>0 if there is no single topic, or no cluster to ask.</returns>
    public async Task<int> PartitionsAsync(SourceTable table, CancellationToken ct) =>
        table.IsOutbox || _transforms.RoutesByField || context.Client is null ? 0
        : (await context.Client.Admin.FindTopicAsync(_transforms.Route(TopicOf(table)), ct))?.Partitions.Length ?? settings.Partitions;

    /// <summary>The type of a column's values in an encoding without a schema; null in the others.</summary>
    public DataType? JsonTypeOf(SourceColumn column) => settings.Format is not null ? null
        : settings.IsTyped ? column.Type.Data : dialect.PlainTypeOf(column);

    /// <returns>Why the table's records could never be written, or null.</returns>
    public string? ProblemWith(SourceTable table)
    {
        if (table.IsOutbox) return settings.OutboxRouter.ProblemWith(table);
        if (TopicNameRule.ProblemWith(TopicOf(table)) is { } problem) return $"{table} has no valid topic: {problem}";
        if (!table.HasKey && settings.OmitsEnvelope) return $"{table} has no key, so format=after cannot express its updates and deletes";
        return table.Key.Select(part => part.Name).FirstOrDefault(settings.Masked.Contains) is { } name
            ? $"the setting mask names {name}, which is in the primary key of {table}: masked, all keys would be the same"
            : null;
    }

    /// <summary>Registers the schemas that the table's records would have.</summary>
    /// <param name="target">Their topic, if the route depends on a field.</param>
    /// <returns>Null unless the registry refuses one.</returns>
    public async Task<TableProblem?> RefusalAsync(SourceTable table, string target, CancellationToken ct)
    {
        if (settings.Format is not { } format) return null;
        var batch = new SourceBatch();
        Add(batch, new(table, default, "r", After: new string?[table.Columns.Length]), []);
        var (first, (key, value)) = (batch.Records[0], batch.Details[0]);
        var record = new TransformRecord(first.Topic, null, null, first.Headers) { TypedKey = key, TypedValue = value, IsRouted = true };
        _transforms.Apply(ref record);
        if (_transforms.RouteFieldsOf(first.Topic) is []) target = record.Topic;
        return await RegisterAsync("key", record.TypedKey) ?? await RegisterAsync("value", record.TypedValue);

        async Task<TableProblem?> RegisterAsync(string part, TypedValue? typed)
        {
            try
            {
                if (typed is { } sample) await (_schemas ??= new(context.Client, format)).EncodeAsync(target, part, sample, ct);
                return null;
            }
            catch (ConnectorException failure) when (TableProblem.OfRefusal(failure, target) is { } problem)
            {
                return problem;
            }
        }
    }

    /// <summary>Change path 4/10: adds the change event to the batch. Next: <c>SourceRun.ReadAsync</c>.</summary>
    /// <param name="move">For the delete of a row that has left the filter or its route: where it was.</param>
    public void Add(SourceBatch batch, in Change change, RecordHeader[] headers, RowMove? move = null)
    {
        var (table, row) = (change.Table, change.After ?? change.Before);
        var (topic, schema, hasKey, isCompactable) = _targets.GetOrAdd(table, static (table, self) => self.TargetOf(table), this);
        if (table.IsOutbox)
        {
            if (change.Operation is "c" or "r") settings.OutboxRouter.Add(batch, table, topic, row!);
            return;
        }

        if (schema is null) headers = WithJsonNulls(headers, change);
        if (settings.IsTyped) headers = WithInfinities(headers, change);

        // Without a key, only a single partition keeps the changes of a row in order.
        var key = row is null || (hasKey && schema is null) ? _json.Row(table, row ?? [], isKeyOnly: true) : null;
        var record = new ProducerRecord<byte[], byte[]>(topic, key, null)
        {
            Partition = row is null ? SourceBatch.AllPartitions : hasKey ? null : 0,
        };
        string? problem = null;
        var details = new RecordDetails(hasKey && row is not null ? schema?.Key(row, ref problem) : null)
        {
            Table = table.ToString(),
            Move = move,
            IsCompactable = row is null ? IsCompactable(table) : isCompactable,
            Problem = problem,
        };
        if (hasKey && move is { To: not null })
        {
            (record, headers) = (record with { Headers = move.Headers }, [.. headers, .. move.Headers]);
        }

        if (!settings.OmitsEnvelope || change.Operation != "d") AddValue(batch, change, schema, record with { Headers = headers }, details);
        if (change.Operation != "d" || !hasKey || !settings.WritesTombstones) return;

        // Without a schema, only the header shows that a key's text may be an infinite date.
        List<RecordHeader>? extremes = null;
        if (settings.IsTyped && schema is null) Infinities.Find(table, row, "", ref extremes);
        batch.Add(extremes is null ? record : record with { Headers = [.. record.Headers ?? [], Infinities.HeaderOf("")] }, details);
    }

    /// <param name="origin">At the end, its index is the number of changes.</param>
    public void AddBoundary(SourceBatch batch, in ChangeOrigin origin, bool isEnd)
    {
        if (!settings.WritesTransactions) return;
        var (id, count) = (dialect.TransactionIdOf(origin), isEnd ? origin.Index : (long?)null);
        var value = new { status = isEnd ? "END" : "BEGIN", id, event_count = count, ts_ms = origin.TimeMs };
        batch.Add(
            new($"{context.Name}.transaction", JsonSerializer.SerializeToUtf8Bytes(new { id }), JsonSerializer.SerializeToUtf8Bytes(value)),
            new() { IsMetadata = true });
    }

    public void Dispose() => _json.Dispose();

    private void AddValue(
        SourceBatch batch, in Change change, TableSchema? schema, ProducerRecord<byte[], byte[]> record, RecordDetails details)
    {
        var bare = settings.OmitsEnvelope ? change.After : null;
        // A bare row is the row after the change, without the change event's envelope.
        if (bare is not null) record = record with { Headers = [RowChange.PlainRow[0], .. record.Headers!] };

        // Among bare rows, a truncate is plain JSON: the subject has no schema for an envelope.
        if (schema is null || (settings.OmitsEnvelope && bare is null))
        {
            var json = bare is null ? _json.Envelope(change) : _json.Row(change.Table, bare, isKeyOnly: false);
            batch.Add(record with { Value = json }, details);
            return;
        }

        var problem = details.Problem;
        var value = bare is null ? schema.Envelope(change, ref problem) : schema.Row(bare, ref problem);
        batch.Add(record, details with { Value = value, Problem = problem }, Change.BytesOf(change.Before) + Change.BytesOf(change.After));
        if (problem is null || details.Problem is not null) return;

        // The record above becomes a dead letter, because a value does not fit the schema. Also publish the row with null for that value,
        // since later updates omit unchanged large values and rely on an earlier record of the row.
        var rest = change with { Before = schema.NullInvalidValues(change.Before), After = schema.NullInvalidValues(change.After) };
        problem = null;
        value = bare is null ? schema.Envelope(rest, ref problem) : schema.Row(rest.After!, ref problem);
        batch.Add(record, details with { Value = value }, Change.BytesOf(rest.Before) + Change.BytesOf(rest.After));
    }

    private RecordHeader[] WithInfinities(RecordHeader[] headers, in Change change)
    {
        List<RecordHeader>? found = null;
        if (!settings.OmitsEnvelope) Infinities.Find(change.Table, change.Before, "/before", ref found);
        Infinities.Find(change.Table, change.After, settings.OmitsEnvelope ? "" : "/after", ref found);
        return found is null ? headers : [.. headers, .. found.DefaultIfEmpty(Infinities.HeaderOf(""))];
    }

    private RecordHeader[] WithJsonNulls(RecordHeader[] headers, in Change change)
    {
        List<string>? pointers = null;
        if (!settings.OmitsEnvelope) FindJsonNulls(change.Table, change.Before, "/before", ref pointers);
        FindJsonNulls(change.Table, change.After, settings.OmitsEnvelope ? "" : "/after", ref pointers);
        return pointers is null ? headers : JsonNulls.Replace(headers, pointers);
    }

    private void FindJsonNulls(SourceTable table, string?[]? row, string rowPointer, ref List<string>? pointers)
    {
        for (var i = 0; i < row?.Length; i++)
        {
            var column = table.Columns[i];
            if (column.Type.Data.Kind is not (DataKind.Json or DataKind.Array or DataKind.Row) || row[i] is not { } text) continue;
            var type = JsonTypeOf(column)!;

            // Only typed-json looks into arrays and composite values, and they are parsed only if they may have such a null.
            var value = type.Kind == DataKind.Json ? text
                : settings.IsTyped && text.Contains(JsonNulls.Text, StringComparison.Ordinal) ? column.Type.ParseOrKeep(text, out _)
                : null;
            foreach (var rest in JsonNulls.In(type, value)) (pointers ??= []).Add(rowPointer + JsonNulls.PointerTo(column.Field) + rest);
        }
    }

    /// <summary>The rows of tables that share a topic can have equal keys.</summary>
    private bool IsCompactable(SourceTable table) => table.HasKey && !TablesSharingTopic(table).Any();

    private Target TargetOf(SourceTable table) => new(
        TopicOf(table), settings.Format is null ? null : new(table, dialect, _transforms.Route(TopicOf(table))), table.HasKey,
        IsCompactable(table));

    private sealed record Target(string Topic, TableSchema? Schema, bool HasKey, bool IsCompactable);
}
