using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Postgres;

/// <summary>Turns changes into the records that docs/connectors/postgres.md describes.</summary>
internal sealed class ChangeRecords(
    ConnectorContext context, string database, SourceSettings settings, OutboxRouter outbox, bool hasTextDomains) : IDisposable
{
    /// <summary>Schemas are named after their target, so that tables that are routed to one topic can share its subject.</summary>
    private readonly Func<string, string> _route = new Transforms(context.Settings).Route;
    private readonly JsonChangeWriter _json = new(database, settings.IsTyped, hasTextDomains);
    private readonly ConditionalWeakTable<SourceTable, Target> _targets = [];

    public string TopicOf(SourceTable table) => RouteTemplate.Escape($"{context.Name}.{table}");

    /// <returns>Why the table's records could never be written, or null.</returns>
    public string? ProblemWith(SourceTable table)
    {
        if (table.IsOutbox) return outbox.ProblemWith(table);
        if (TopicNameRule.ProblemWith(TopicOf(table)) is { } problem) return $"{table} has no valid topic: {problem}";
        if (!table.HasKey && settings.OmitsEnvelope) return $"{table} has no key, so format=after cannot express its updates and deletes";
        return table.Key.Select(part => part.Name).FirstOrDefault(settings.Masked.Contains) is { } name
            ? $"the setting mask names {name}, which is in the primary key of {table}: masked, all keys would be the same"
            : null;
    }

    /// <summary>Stops the connector before a masked column appears unmasked under a new name.</summary>
    /// <param name="shape">The table's previous shape.</param>
    public void KeepMasks(SourceTable table, string shape)
    {
        if (settings.Masked.Count == 0) return;
        string[] names = [.. table.Columns.Select(column => column.Name)];
        string[] gone = [.. settings.Masked.Where(Had).Except(names)], come = [.. names.Where(name => !Had(name))];
        if (come.Count(settings.Masked.Contains) < Math.Min(gone.Length, come.Length))
        {
            throw new ConnectorException($"{table} has lost the masked column {string.Join(", ", gone)}, and has {string.Join(", ", come)} "
                + "now: add its new name to the setting mask; if it was dropped, take it out there");
        }

        bool Had(string name) => $" {shape}".Contains($" {name}:", StringComparison.Ordinal);
    }

    public void Add(SourceBatch batch, in Change change)
    {
        var (table, row) = (change.Table, change.After ?? change.Before);
        var (topic, schema, hasKey) = _targets.GetOrAdd(table, static (table, self) => self.TargetOf(table), this);
        if (table.IsOutbox)
        {
            if (change.Operation is "c" or "r") outbox.Add(batch, table, topic, row!);
            return;
        }

        // Without a key, only a single partition keeps the changes of a row in order.
        var key = row is null || (hasKey && schema is null) ? _json.Row(table, row ?? [], isKeyOnly: true) : null;
        var record = new ProducerRecord<byte[], byte[]>(topic, key, null)
        {
            Partition = row is null ? SourceBatch.AllPartitions : hasKey ? null : 0,
        };
        string? problem = null;
        var details = new RecordDetails(hasKey && row is not null ? schema?.Key(row, ref problem) : null)
        {
            IsChange = true,
            IsCompacted = settings.Compacts && hasKey,
            Problem = problem,
        };
        if (!settings.OmitsEnvelope || change.Operation != "d") AddValue(batch, change, schema, record, details);
        if (change.Operation == "d" && hasKey) batch.Add(record, details);
    }

    /// <param name="origin">At the end, its index is the number of changes.</param>
    public void AddBoundary(SourceBatch batch, in ChangeOrigin origin, bool isEnd)
    {
        if (!settings.WritesTransactions) return;
        var (id, count) = ($"{origin.Transaction}:{origin.Position.Commit}", isEnd ? origin.Position.Index : (long?)null);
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
        if (bare is not null) record = record with { Headers = RowChange.PlainRow };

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
    }

    private Target TargetOf(SourceTable table) =>
        new(TopicOf(table), settings.Format is null ? null : new(table, database, _route(TopicOf(table))), table.HasKey);

    private sealed record Target(string Topic, TableSchema? Schema, bool HasKey);
}
