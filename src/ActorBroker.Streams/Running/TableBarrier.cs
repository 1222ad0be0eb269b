using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Streams.Running;

/// <summary>Holds back a task's events until it has received every table row that was written before them. A table's partition may have
/// another leader, whose fetch response arrives later.</summary>
/// <remarks>Owner: the <see cref="ActiveTask"/>.</remarks>
internal sealed class TableBarrier
{
    private readonly Inbox[] _tables;
    private readonly Inbox[] _events;
    private readonly Inbox[] _moved;
    private readonly string _group;

    /// <summary>The tables' other partitions, which may have rows that belong here.</summary>
    private readonly TopicPartition[] _others;

    /// <summary>The tables' end offsets, read after the events before <see cref="_cleared"/> were received.</summary>
    private Ends? _ends;
    private Offset[] _cleared;
    private (Task<Ends> Ends, Offset[] Received)? _check;

    public TableBarrier(Topology topology, Inbox[] inboxes)
    {
        var (least, most) = (inboxes.Min(inbox => inbox.LeadMs), inboxes.Max(inbox => inbox.LeadMs));
        _tables = Array.FindAll(inboxes, inbox => inbox.LeadMs > least && !inbox.IsMoved);
        _moved = Array.FindAll(inboxes, inbox => inbox.LeadMs > least && inbox.IsMoved);
        (_events, _group) = (Array.FindAll(inboxes, inbox => inbox.LeadMs < most), topology.Name);
        _others =
        [
            .. from inbox in _moved
               let input = topology.Sources.Find(source => source.Topic == inbox.Partition.Topic)!.MovedFrom!.Value
               from number in Enumerable.Range(0, input.Partitions)
               where number != inbox.Partition.Partition
               select new TopicPartition(input.Topic, number),
        ];
        _cleared = Array.ConvertAll(_events, _ => Offset.Zero);
    }

    /// <summary>Applies the last response, and requests the end offsets again if more events have arrived.</summary>
    /// <returns>The new request, or null.</returns>
    /// <exception cref="BrokerException">The last request failed, and retrying cannot help.</exception>
    public async ValueTask<Task?> UpdateAsync(BrokerAdmin admin, CancellationToken ct)
    {
        if (_check is ({ IsCompleted: true } ends, var received))
        {
            _check = null;
            try
            {
                (_ends, _cleared) = (await ends.ConfigureAwait(false), received);
            }
            catch (BrokerException error) when (error.IsRetriable)
            {
                // The events keep waiting, and the request is repeated.
            }
        }

        if (_check is null && _events.Where((inbox, i) => inbox.Received > _cleared[i]).Any())
        {
            _check = (FindEndsAsync(admin, ct), Array.ConvertAll(_events, inbox => inbox.Received));
            return _check.Value.Ends;
        }

        return null;
    }

    /// <summary>Whether the first record of this inbox may be processed.</summary>
    public bool Allows(Inbox next, Func<TopicPartition, Offset?> positionOf)
    {
        if (Array.IndexOf(_events, next) is not (>= 0 and var index))
        {
            return true;
        }

        if (next.Records.Peek().Offset >= _cleared[index])
        {
            return false;
        }

        foreach (var table in _tables)
        {
            if (table.LeadMs > next.LeadMs && table.Records.Count == 0 && !(positionOf(table.Partition) >= _ends!.Of(table)))
            {
                return false;
            }
        }

        return true;
    }

    /// <inheritdoc cref="Tasks.TaskContext.AreRowsMovedIn"/>
    public bool AreRowsMovedIn(Func<TopicPartition, Offset?> positionOf)
    {
        foreach (var inbox in _moved)
        {
            if (_ends?.Moved is not { } ends || inbox.Records.Count > 0 || !(positionOf(inbox.Partition) >= ends[inbox.Partition].Offset))
            {
                return false;
            }
        }

        return true;
    }

    private async Task<Ends> FindEndsAsync(BrokerAdmin admin, CancellationToken ct)
    {
        var tables = await admin.OffsetsAsync([.. _tables.Select(inbox => inbox.Partition), .. _others], OffsetSpec.CommittedEnd, ct: ct)
            .ConfigureAwait(false);
        if (_others.Length == 0)
        {
            return new Ends(tables, null);
        }

        var read = await admin.GroupOffsetsAsync(_group, _others, ct: ct).ConfigureAwait(false);
        return Array.Exists(_others, other => (read.GetValueOrDefault(other)?.Offset ?? Offset.Zero) < tables[other].Offset)
            ? new Ends(tables, null)
            : new Ends(
                tables,
                await admin.OffsetsAsync([.. _moved.Select(inbox => inbox.Partition)], OffsetSpec.Latest, ct: ct).ConfigureAwait(false));
    }

    /// <param name="Moved">The ends of the moved rows; null if other tasks had not yet read their tables to the end.</param>
    private sealed record Ends(
        IReadOnlyDictionary<TopicPartition, FoundOffset> Tables, IReadOnlyDictionary<TopicPartition, FoundOffset>? Moved)
    {
        public Offset Of(Inbox table) => Tables[table.Partition].Offset;
    }
}
