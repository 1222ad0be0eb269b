using ActorBroker.Log;
using ActorBroker.Messages;
using Record = ActorBroker.Client.ConsumeResult<byte[], byte[]>;

namespace ActorBroker.Connect.Running;

/// <summary>Keeps the <see cref="KnownLosses"/> of a sink. Each partition has its own, because it has its own task and its own truncate
/// events.</summary>
/// <param name="offsets">Receives the changes of the connector's offsets.</param>
internal sealed class SinkLosses(CommonSettings common, SinkAdvice advice, StateChanges offsets)
{
    private static readonly SinkLoss[] EndedByTruncate = [SinkLoss.Rejected, SinkLoss.Damaged, SinkLoss.Ahead];

    /// <param name="json">The record's value, decoded if that was possible.</param>
    public static bool IsChangeEvent(IReadOnlyList<RecordHeader> headers, byte[]? json) =>
        headers.Any(each => each.Key == ChangeColumns.Header) || RowChange.IsPlainRow(headers) || OperationOf(headers, json) is not null;

    public void Raise(SinkLoss cause, TopicPartition partition, string because) =>
        offsets[(cause == SinkLoss.Skipped ? SinkState.PendingLosses : SinkState.Losses)[(cause, partition)]] =
            common.WithoutSecrets($"the copy of {partition.Topic} may differ, because {because}").ReplaceLineEndings(" ");

    /// <summary>Raises the losses of a written batch, and ends those that its truncate events have removed.</summary>
    /// <param name="records">The batch's records before the transforms.</param>
    /// <param name="stored">The offsets before the batch.</param>
    /// <param name="keepsRows">See <see cref="SinkConnector.KeepsCurrentRows"/>. Such a sink also needs every tombstone.</param>
    public async ValueTask ApplyAsync(SinkBatch batch, List<Record> records, StateView stored, bool keepsRows, CancellationToken ct)
    {
        foreach (var (cause, partition, because) in batch.Losses)
        {
            var obsoleteTopic = cause == SinkLoss.Moved ? partition.Topic : null;
            Raise(cause, partition, $"{because}. {await advice.RebuildAsync([partition], obsoleteTopic, ct)}");
        }

        // A topic that is read again has come back with its records.
        foreach (var loss in batch.Starts.Keys.Select(each => SinkState.PendingLosses[(SinkLoss.Skipped, each)]).Where(stored.Has))
        {
            offsets[loss] = null;
        }

        Dictionary<TopicPartition, Offset> lost = batch.Starts
            .Where(start => EndedByTruncate.Any(cause => stored.Has(SinkState.Losses[(cause, start.Key)]))).ToDictionary();
        foreach (var record in batch.Rejected.Count > 0 ? records : [])
        {
            if (!batch.Rejected.ContainsKey((record.TopicPartition, record.Offset))) continue;
            if (record.Value is null ? !keepsRows : !IsChangeEvent(record.Headers, batch.ContentOf(record).Value)) continue;
            lost[record.TopicPartition] = record.Offset + 1;
            Raise(SinkLoss.Rejected, record.TopicPartition,
                $"a change became a dead letter: correct the cause that {common.DeadLetterTopic} names. "
                + (advice.ForEvents([record.TopicPartition], stored)
                    ?? await advice.RebuildAsync([record.TopicPartition], obsoleteTopic: null, ct)));
        }

        foreach (var record in lost.Count > 0 ? batch.Records : [])
        {
            if (!lost.TryGetValue(record.TopicPartition, out var from) || record.Offset < from) continue;
            var json = batch.ContentOf(record).Value;
            if (json.AsSpan().IndexOf("\"t\""u8) < 0 || OperationOf(record.Headers, json) != "t") continue;
            foreach (var cause in EndedByTruncate) offsets[SinkState.Losses[(cause, record.TopicPartition)]] = null;
        }
    }

    private static string? OperationOf(IReadOnlyList<RecordHeader> headers, byte[]? json) =>
        JsonText.ObjectOf(json, out _) is { } value && RowChange.IsEnvelope(value, headers) ? $"{value["op"]}" : null;
}
