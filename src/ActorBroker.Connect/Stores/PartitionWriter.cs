using System.Text.Json;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Stores;

/// <summary>Writes one partition's changes of a batch to a store, and advances the position that the store has for it.</summary>
internal sealed class PartitionWriter(IKeyedStore store, TopicPartition partition, string? stored)
{
    /// <summary>How many changes are tried at once after a refusal, so that many bad rows do not resend the batch each.</summary>
    private const int WindowMin = 16;
    private Position _position = stored is null ? new(0, []) : JsonSerializer.Deserialize<Position>(stored, JsonText.Options)!;
    private string? _stored = stored;

    /// <summary>The store has all records before this offset.</summary>
    public long Next => _position.Next;

    public async Task WriteAsync(StoreChange[] changes, SinkBatch batch, CancellationToken ct)
    {
        // A rejection is remembered until its dead letter is committed, because the record is skipped when it comes again.
        var rejected = _position.Rejected.Where(each => each.Key >= batch.Starts[partition].Value).ToDictionary();
        foreach (var change in changes)
        {
            if (rejected.TryGetValue(change.Offset, out var reason)) batch.Reject(change.Row.Record, reason);
        }

        var (end, window) = (changes[^1].Offset + 1, changes.Length);
        for (ArraySegment<StoreChange> open = Array.FindAll(changes, change => change.Offset >= Next); Next < end;)
        {
            if (open is [{ Row.Action: RowAction.Truncate } truncate, ..])
            {
                Check.That(truncate.Row.Record.TopicPartition == partition && truncate.Offset >= Next);
                await store.TruncateAsync(truncate.Target, new(partition, _stored, ""), ct);
                open = open[1..];
                continue;
            }

            var count = open.Take(window).TakeWhile(change => change.Row.Action != RowAction.Truncate).Count();
            var next = new Position(count < open.Count ? open[count].Offset : end, rejected);
            Check.AtMost(Next, next.Next);
            var text = JsonSerializer.Serialize(next, JsonText.Options);
            switch (await store.WriteAsync(open[..count], new(partition, _stored, text), batch.MovesRows, ct))
            {
                case null:
                    (_position, _stored, window) = (next, text, Math.Min(changes.Length, Math.Max(WindowMin, 2 * window)));
                    open = open[count..];
                    break;
                case { Index: 0 } refusal:
                    batch.Reject(open[0].Row.Record, rejected[open[0].Offset] = refusal.Reason);
                    open = open[1..];
                    window = WindowMin;
                    break;
                case var refusal:
                    window = refusal.Index;
                    break;
            }
        }
    }

    private sealed record Position(long Next, Dictionary<long, string> Rejected);
}
