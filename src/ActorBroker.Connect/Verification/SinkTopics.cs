using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Connect.Running;
using ActorBroker.Log;
using ActorBroker.Messages;
using Record = ActorBroker.Client.ConsumeResult<byte[], byte[]>;

namespace ActorBroker.Connect.Verification;

/// <summary>A table, collection, index or key prefix, with the partitions that feed it or have fed it.</summary>
internal sealed record SinkTarget(string Name, TopicPartition[] Partitions)
{
    public string[] Topics { get; } = [.. Partitions.Select(partition => partition.Topic).Distinct().Order(StringComparer.Ordinal)];
}

/// <summary>Reads the topics of a sink as the sink does, to compare them with its targets.</summary>
internal sealed class SinkTopics(VerifyContext context, CommonSettings common, TopicModes modes)
{
    private const int BatchRecords = 2000, BatchBytes = 8 * ByteSizes.MiB;
    private HashSet<string> _existing = [];

    /// <summary>The sink's offsets before the comparison.</summary>
    public StoredState Offsets { get; private set; } = StoredState.Empty;

    public static long NextOf(StateView state, TopicPartition partition) => state[SinkState.Next[partition]] ?? 0;

    /// <summary>Compares every target, including those whose topics are gone.</summary>
    /// <param name="nameOf">Gives the name that a target has in the sink's store.</param>
    /// <param name="listWritten">Gives the partitions for which the store has a position.</param>
    /// <param name="read">Adds both sides to the comparison, and returns why it could not, or null.</param>
    public async IAsyncEnumerable<VerifyResult> CompareAsync(
        Func<string, string> nameOf, Func<string, string> describe, Func<CancellationToken, Task<IEnumerable<string>>> listWritten,
        Func<SinkTarget, RowComparison, CancellationToken, Task<string?>> read, [EnumeratorCancellation] CancellationToken ct)
    {
        var current = await CatchUpAsync(ct);
        var written = (await listWritten(ct)).Select(KeyFormat.ParsePartition).OfType<TopicPartition>();
        var earlier = Offsets.KeysOf(SinkState.Next).Concat(written)
            .Where(partition => !_existing.Contains(partition.Topic) && common.Reads(partition.Topic));
        var targets = from partition in current.Union(earlier)
                      let routes = Offsets[SinkState.NoteOf(SinkInput.Routes[partition])]
                      from name in routes.DefaultIfEmpty(common.Transforms.Route(partition.Topic))
                      group partition by nameOf(name) into partitions
                      select new SinkTarget(partitions.Key, [.. partitions.Distinct()]);
        foreach (var target in targets.OrderBy(each => each.Name, StringComparer.Ordinal))
        {
            var round = 0;
            var result = await RowComparison.SettleAsync(begin => CompareOnceAsync(target, begin, round++ > 0), context.KeysMax);
            if (result.Different > 0 || target.Topics.Any(_existing.Contains)) yield return result;
        }

        async Task<VerifyResult> CompareOnceAsync(SinkTarget target, Func<RowComparison> begin, bool isRepeated)
        {
            if (isRepeated) await CatchUpAsync(ct);
            using var comparison = begin();
            var result = new VerifyResult(describe(target.Name), $"topic {string.Join(", ", target.Topics)}")
            {
                Error = target.Partitions.Intersect(current).Max(each => Offsets[SinkState.Stops[each]])
                    ?? (target.Topics.Any(IsMerged) ? MergedEvents.AlarmOf(common, _existing.Where(common.Reads), Offsets) : null)
                    ?? await read(target, comparison, ct),
            };
            foreach (var topic in target.Topics) comparison.SourceLostRecords |= await context.HasLostRecordsAsync(topic, ct);
            return result.Error is null ? await comparison.CompareAsync(result, context, ct) : result;
        }

        bool IsMerged(string topic) => TopicModes.In(Offsets, topic) == TopicMode.MergedEvents;
    }

    /// <summary>Whether a row came from a topic that this sink has never read. Sinks may share a target.</summary>
    public bool IsOfOtherSink(string? origin) => origin is not null && KeyFormat.ParsePartition(origin) is { Topic: var topic } partition
        && !Offsets.Has(SinkState.Next[partition]) && _existing.Contains(topic) && !common.Reads(topic);

    /// <summary>Reads the topics to their ends, and keeps the records whose target is wanted.</summary>
    public async IAsyncEnumerable<SinkBatch> ReadAsync(
        string[] topics, Func<string, bool> isWanted, [EnumeratorCancellation] CancellationToken ct)
    {
        var input = new SinkInput(new RecordCodecs(context.Client), common, decodes: true, keepsRows: true) { Modes = modes };
        var (records, bytes, sinkState) = (new List<Record>(), 0L, SinkOffsets.NotesOf(Offsets).Where(IsMode).ToDictionary());
        foreach (var topic in topics)
        {
            await foreach (var record in context.ReadAsync([], await context.EndsAsync(topic, ct), ct))
            {
                records.Add(record);
                bytes += SourceBatch.BytesOf(record.Key, record.Value, record.Headers);
                if (records.Count >= Math.Min(BatchRecords, input.RecordsMax) || bytes >= BatchBytes) yield return await TakeAsync();
            }
        }

        yield return await TakeAsync();

        static bool IsMode(KeyValuePair<string, string> note) => TopicModes.Stored.Declares(note.Key);

        async Task<SinkBatch> TakeAsync()
        {
            List<Record> accepted = [];
            Dictionary<TopicPartition, Offset> starts = [];
            var batch = new SinkBatch(accepted, starts) { Notes = sinkState, Route = common.Transforms.Route };
            accepted.AddRange(await input.PrepareAsync(records, batch, ct));
            (records, bytes) = ([], 0);
            accepted.RemoveAll(record => !isWanted(batch.TargetOf(record)));
            return batch;
        }
    }

    /// <summary>Waits until the sink has written the records that exist now, except in the partitions that it has stopped.</summary>
    private async Task<TopicPartition[]> CatchUpAsync(CancellationToken ct)
    {
        _existing = [.. (await context.Client.Admin.ListTopicsAsync(ct: ct)).Select(topic => topic.Name)];
        Dictionary<TopicPartition, long> ends = [];
        foreach (var topic in _existing.Where(common.Reads))
        {
            foreach (var (partition, end) in await context.EndsAsync(topic, ct)) ends[partition] = end;
        }

        Offsets = await context.AwaitOffsetsAsync(context.Connector, "catch up", stored =>
            ends.All(end => NextOf(stored, end.Key) >= end.Value || stored.Has(SinkState.Stops[end.Key])), ct);
        return [.. ends.Keys];
    }
}
