using ActorBroker.Backup;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages.Delivery;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Model;

/// <summary>Reads a topic in every way that it offers, and compares each result with the model.</summary>
internal sealed class Readers(ScriptContext run)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>How long a check waits for delayed records. A stepped clock or a failover makes them late.</summary>
    private static readonly TimeSpan DeliveryMax = Timeout / 2;

    private int _shareGroups;

    public TableReader Tables { get; } = new(run);

    public static BackupIo IoOf(SimulatedCluster cluster) => new(cluster.Admin.Options.Clock, TextWriter.Null, null);

    /// <summary>Each topic has one directory for each cluster, so a second backup is incremental.</summary>
    public static async Task<string> BackUpAsync(ScriptContext run, TopicModel topic)
    {
        var path = Path.Combine(run.Scratch.Value.FullName, $"{topic.Name}-{topic.Cluster.Image.Topic(topic.Name)?.Id}");
        using var folder = BackupFolder.Claim(path, mayBeNew: true);
        await new BackupRun(topic.Cluster.Admin, folder, IoOf(topic.Cluster), Timeout)
            .RunAsync(new NameFilter("--topics", topic.Name), new NameFilter("--groups", ""), false, default);
        return path;
    }

    public async Task CheckAsync(TopicModel topic)
    {
        List<ReadRecord> fetched = [];
        if (!await CompareAsync("a fetch", async () => fetched = await FetchWithDelayedAsync(topic))) return;
        await run.RequireAsync(topic.Name, "a seek", Timeout, () => SeekAsync(topic, fetched));
        if (topic.Has("key.index", "true"))
        {
            await CompareAsync("a read by key", () => ReadKeysAsync(topic, fetched), record => record.Content.Key is not null);
        }

        if (topic.Has("table.enable", "true") && topic.Cluster == run.Cluster && !topic.HasAcceptedLoss)
        {
            await CompareAsync("the table", () => Tables.ReadAsync(topic));
        }

        if (topic.IsReadEveryWay && fetched is [.., var last])
        {
            await CompareAsync("a share fetch", () => ShareFetchAsync(topic, last.Offset));
            await CompareAsync("the backup", async () =>
            [
                .. Directory.GetFiles(await BackUpAsync(run, topic), "*.log", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
                    .SelectMany(file => ReadRecord.In(File.ReadAllBytes(file))),
            ]);
        }

        async Task<bool> CompareAsync(string way, Func<Task<List<ReadRecord>>> read, Func<SentRecord, bool>? covers = null)
        {
            List<Symptom> found = [];
            var isRead = await run.RequireAsync(topic.Name, way, 2 * Timeout, async () => found = topic.Compare(way, await read(), covers));
            run.Symptoms.AddRange(found);
            return isRead && found.Count == 0;
        }
    }

    private static ReadRecord RecordOf(ConsumeResult<byte[], byte[]> record) =>
        new(record.Offset.Value, record.TimestampMs, new(record.Key, record.Value, [.. record.Headers]));

    private static bool IsUndelivered(SentRecord record) => record is { MayBeDelayed: true, Offset: null };

    private async Task<List<ReadRecord>> FetchWithDelayedAsync(TopicModel topic)
    {
        for (var deadline = run.World.Now + DeliveryMax; ; await run.PauseAsync(2))
        {
            var end = (await topic.Cluster.Admin.OffsetsAsync([topic.Partition], OffsetSpec.ConfirmedLatest))[topic.Partition].Offset;
            await using var consumer = topic.Cluster.Client.CreateConsumer<byte[], byte[]>(
                new() { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Earliest });
            consumer.Assign(new TopicPartitionStart(topic.Partition, Start.Earliest) { End = end });
            var read = await consumer.Select(RecordOf).ToListAsync();
            if (run.World.Now > deadline || !topic.MissingFrom(read).Any(IsUndelivered)) return read;
        }
    }

    /// <summary>Checks where the log starts, and the lookups that use its offset and time indexes.</summary>
    private async Task SeekAsync(TopicModel topic, List<ReadRecord> fetched)
    {
        if (fetched is [var first, ..] && first.Offset < topic.DeletedBefore)
        {
            run.Report(SymptomKind.Wrong, topic.Name, $"offset {first.Offset} is back after a deletion before {topic.DeletedBefore}");
        }

        var lasting = topic.Acknowledged.Where(each => !topic.WasCompacted && !each.MayBeGone).Select(each => each.Offset).ToHashSet();
        foreach (var wanted in fetched.Where(each => lasting.Contains(each.Offset)).Chunk((lasting.Count / 4) + 1).Select(it => it[^1]))
        {
            var time = OffsetSpec.AtTimestamp(DateTimeOffset.FromUnixTimeMilliseconds(wanted.Timestamp));
            var byTime = (await topic.Cluster.Admin.OffsetsAsync([topic.Partition], time))[topic.Partition].Offset.Value;
            if (byTime < 0 || byTime > wanted.Offset || fetched.Exists(each => each.Offset == byTime && each.Timestamp < wanted.Timestamp))
            {
                run.Report(SymptomKind.Wrong, topic.Name, $"a search for the timestamp of offset {wanted.Offset} finds offset {byTime}");
            }

            var slice = await new PartitionBatches(topic.Cluster.Admin, topic.Partition).ReadAsync(new(wanted.Offset), bytesMax: 1);
            if (slice.Pieces is [var piece, ..] && ReadRecord.In(piece.ToArray())[0].Content.Id != wanted.Content.Id)
            {
                run.Report(SymptomKind.Wrong, topic.Name, $"a fetch from offset {wanted.Offset} begins with another record");
            }
        }
    }

    private async Task<List<ReadRecord>> ReadKeysAsync(TopicModel topic, List<ReadRecord> fetched)
    {
        var (store, deadline) = (new KeyStore(topic.Cluster.Admin, topic.Name), run.World.Now + DeliveryMax);
        List<ReadRecord> all = [];
        foreach (var sent in topic.Sent.Where(each => each.Content.Key is not null).GroupBy(each => each.Content.KeyText).ToList())
        {
            var key = sent.First().Content.Key;
            var least = sent.Count(each => each is { Outcome: Outcome.Committed, IsTakenByFault: false }
                and not { MayBeErased: true, MayBeDelayed: true, Offset: null or -1 });
            var latest = await store.GetLatestAsync(key);

            // In a compacted topic, the fetch cannot tell a record that is still delayed from a superseded one, and has not waited.
            while (topic.HasAllVersions && latest.Version < least && run.World.Now < deadline && sent.Any(IsUndelivered))
            {
                await run.PauseAsync(0.5);
                latest = await store.GetLatestAsync(key);
            }

            var history = await store.HistoryAsync(key).ToListAsync();
            all.AddRange(history.Select(each => new ReadRecord(each.Offset, each.Timestamp.ToUnixTimeMilliseconds(),
                new(key, each.Value?.ToArray(), [.. each.Headers.Select(one => new RecordHeader(one.Name, one.Value?.ToArray()))]))));

            var last = fetched.FindLast(record => record.Content.KeyText == sent.Key);

            // Erasing a key's latest record by its offset does not make an earlier one the key's value.
            var mustExist = last?.Content.Value is not null && !sent.Any(each => each.MayBeDeleted)
                && !sent.Any(each => each.MayBeErased && (each.Content.Id == last.Content.Id || each.Offset > last.Offset));
            if (latest.Records is [var found] ? found.Offset < last?.Offset || found.Version != latest.Version : mustExist)
            {
                run.Report(SymptomKind.Wrong, topic.Name, $"the latest record of key {sent.Key} is not that at offset {last?.Offset}");
            }

            var most = sent.Any(each => each.MayRepeat) ? int.MaxValue : sent.Count(each => each.Outcome != Outcome.Refused);
            if (topic.HasAllVersions && (latest.Version < least || latest.Version > most))
            {
                run.Report(SymptomKind.Wrong, topic.Name, $"key {sent.Key} has version {latest.Version} after {least} to {most} records");
            }
        }

        return all;
    }

    private async Task<List<ReadRecord>> ShareFetchAsync(TopicModel topic, long lastOffset)
    {
        var group = $"reader-{++_shareGroups}";
        await topic.Cluster.Admin.AlterGroupConfigsAsync(group, new Dictionary<string, string>
        {
            [ShareSettingNames.OffsetReset] = "earliest",
            [ShareSettingNames.IsolationLevel] = "read_committed",
        });
        await run.PauseAsync(0.5);    // until the leader knows the group's settings
        await using var consumer = topic.Cluster.Client.CreateShareConsumer<byte[], byte[]>(
            new() { GroupId = group, Topics = [topic.Name] });

        // After a change of leader, records come again, and in another order.
        SortedList<long, ReadRecord> read = [];
        while (!(read.ContainsKey(lastOffset) && !topic.MissingFrom(read.Values).Any()))
        {
            var next = consumer.ReceiveAsync().AsTask();
            if (await Task.WhenAny(next, run.World.Pause(Timeout)) != next || await next is not { } job) break;
            read[job.Record.Offset.Value] = RecordOf(job.Record);
            job.Accept();
        }

        var hasStalled = read.Count == 0 && topic.MissingFrom(read.Values).Any();
        return hasStalled ? throw new BrokerException(SessionError.TimedOut, "no record has arrived") : [.. read.Values];
    }
}
