using System.Runtime.CompilerServices;
using ActorBroker.Connect.Running;
using ActorBroker.Log;

namespace ActorBroker.Connect.Capture;

/// <summary>Adds a delete for a row that stops matching the filter or gets another route.</summary>
internal sealed class MovedRows(Transforms transforms, ChangeRecords records, SourceAlarms alarms)
{
    private readonly ConditionalWeakTable<SourceTable, Dependence> _tables = [];

    /// <summary>Whether an update of the table can change a row's topic, or whether the row is published.</summary>
    public bool CanMove(SourceTable table) => transforms.MovesRows && DependenceOf(table) is { IsFiltered: true } or { IsRouted: true };

    /// <summary>Whether an update of the table can change a row's topic.</summary>
    public bool CanChangeRoute(SourceTable table) => DependenceOf(table).IsRouted;

    /// <summary>Adds a change whose row may have been published before.</summary>
    public void Add(SourceBatch batch, Change change, RecordHeader[] headers)
    {
        var after = RecordOf(change, change.After!, headers);
        var target = transforms.TargetOf(after);
        if (change.HasFullBeforeImage)
        {
            var previous = transforms.TargetOf(RecordOf(change, change.Before!, headers));
            if (previous != target && previous is not null)
            {
                records.Add(batch, change with { Operation = "d", After = null }, headers, new(previous) { To = target });
            }

            // Sinks find a row without a key by its old values, which the new target does not have.
            if (previous != target && !change.Table.HasKey) change = change with { Operation = "c", Before = null };
        }
        else if (target is null && change.Table.HasKey && transforms.AcceptsKey(after))
        {
            // The delete has only the key, because the filter may exist to keep the other values out of the topic.
            records.Add(batch, change with { Operation = "d", Before = change.After, After = null }, headers, RowMove.FromAny);
        }
        else if (target is not null && change.Operation == "u" && CanChangeRoute(change.Table))
        {
            // Deleting from all other topics would multiply every update, and erase the row in a sink that merges these topics.
            alarms.RaiseUnknownRoute(change.Table);
        }

        records.Add(batch, change, headers);
    }

    /// <summary>The record that the change would have with this row, before the transforms.</summary>
    private TransformRecord RecordOf(in Change change, string?[] row, RecordHeader[] headers)
    {
        var batch = new SourceBatch();
        records.Add(batch, new(change.Table, change.Origin, change.Operation, After: row), headers);
        var (record, details) = (batch.Records[0], batch.Details[0]);
        return new(record.Topic, record.Key, record.Value, record.Headers) { TypedKey = details.Key, TypedValue = details.Value };
    }

    private Dependence DependenceOf(SourceTable table) => _tables.GetOrAdd(table, static (table, self) => self.Examine(table), this);

    private Dependence Examine(SourceTable table)
    {
        return new(transforms.FilterFields.Any(IsUpdatable), transforms.RouteFieldsOf(records.TopicOf(table)).Any(IsUpdatable));

        // A change of the key is a delete and an insert already.
        bool IsUpdatable(string path) => transforms.MovesRows && !table.IsOutbox
            && table.Columns.Any(column => !column.IsKey && RecordFields.IsIn(path, column.Field));
    }

    private sealed record Dependence(bool IsFiltered, bool IsRouted);
}
