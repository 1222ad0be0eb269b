using System.Text;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Applications;

/// <summary>An application's topics, what has happened to them, and the checks of what it has processed and committed.</summary>
internal sealed class ApplicationModel(ScriptContext run, WayToConsume way)
{
    public const string Group = "billing";
    public const string Output = "invoices";

    private static readonly Dictionary<string, string> JournalSettings = new()
    {
        ["key.index"] = "true",
        ["key.partitioner"] = "murmur2",
        ["retention.ms"] = "-1",
    };

    public WayToConsume Way => way;

    public string Input => way == WayToConsume.Projection ? "akka.events" : "orders";

    public Handler Handler { get; } = new(run.World);

    /// <summary>Grows when a recreation of the input begins, and again when it ends.</summary>
    public int Recreations { get; private set; }

    /// <summary>The acknowledged keys of the present input topic.</summary>
    public HashSet<string> Acknowledged { get; } = [];

    /// <summary>What a projection keeps in its own database. Who recreates the journal resets it.</summary>
    public Akka.Persistence.Query.Offset? StoredOffset { get; set; }

    private BrokerAdmin Admin => run.Cluster.Admin;

    public async Task CreateInputAsync(int partitions)
    {
        var settings = way == WayToConsume.Projection ? JournalSettings : null;
        await Admin.EnsureTopicAsync(new NewTopic(Input, partitions, run.Cluster.Replicas, settings));
    }

    public async Task RecreateInputAsync(int partitions, TimeSpan gap)
    {
        Recreations++;
        await Admin.DeleteTopicAsync(Input);
        await run.World.Pause(gap);
        await CreateInputAsync(partitions);
        Recreations++;
        StoredOffset = null;
        Acknowledged.Clear();
    }

    public async Task<TopicPartition[]> PartitionsAsync(string topic) =>
        [.. (await Admin.DescribeTopicsAsync([topic]))[0].Partitions.Select(partition => new TopicPartition(topic, partition.Number))];

    /// <summary>No commit may pass an unprocessed record.</summary>
    public async Task CheckCommitsAsync()
    {
        // In this order, because what is processed only grows.
        var committed = await CommittedAsync();
        var processed = await ProcessedAsync();
        var passed = (await ReadAsync(Input)).FindAll(record => IsCommitted(record, committed) && !processed.Contains(record.Key));
        if (passed is [var first, ..])
        {
            Report(SymptomKind.Loss, $"offset {committed[first.TopicPartition]} of {first.TopicPartition} is committed, but "
                + $"{passed.Count} records before it are not processed, from offset {first.Offset} on");
        }
    }

    /// <summary>Waits until each record of the input is processed.</summary>
    /// <returns>False if that has not happened in time, which is reported.</returns>
    public async Task<bool> AwaitProcessedAsync(TimeSpan limit)
    {
        var records = await ReadAsync(Input);
        if (Acknowledged.Except(records.Select(record => record.Key)).ToArray() is [var lost, ..] all)
        {
            Report(SymptomKind.Loss, $"{all.Length} acknowledged records are not in the topic, such as {lost}");
        }

        for (var deadline = run.World.Now + limit; run.World.Now < deadline; await run.PauseAsync(2))
        {
            var processed = await ProcessedAsync();
            records.RemoveAll(record => processed.Contains(record.Key));
            if (records.Count == 0) return true;
        }

        Report(SymptomKind.Stop, $"{records.Count} records are not processed after {limit.TotalSeconds} s without an event, such as "
            + $"offset {records[0].Offset} of {records[0].TopicPartition}");
        return false;
    }

    /// <summary>After a graceful stop of an application that had processed everything, nothing is left to repeat.</summary>
    public async Task CheckAllCommittedAsync()
    {
        var committed = await CommittedAsync();
        if ((await ReadAsync(Input)).FindAll(record => !IsCommitted(record, committed)) is [var first, ..] all)
        {
            Report(SymptomKind.Wrong, $"the stop succeeded, but {all.Count} processed records are not committed, such as "
                + $"offset {first.Offset} of {first.TopicPartition}");
        }
    }

    public void Report(SymptomKind kind, string text) => run.Report(kind, "", $"application {way}: {text}");

    private static bool IsCommitted(StoredKey record, Dictionary<TopicPartition, long> committed) =>
        record.Offset.Value < committed.GetValueOrDefault(record.TopicPartition);

    private async Task<Dictionary<TopicPartition, long>> CommittedAsync() => way.IsShared()
        ? (await Admin.ShareGroupOffsetsAsync(Group)).ToDictionary(each => each.Key, each => each.Value.Start.Value)
        : (await Admin.GroupOffsetsAsync(Group)).ToDictionary(each => each.Key, each => each.Value.Offset.Value);

    private async Task<HashSet<string>> ProcessedAsync() =>
        way.HasOutput() ? [.. (await ReadAsync(Output)).Select(record => record.Key)] : Handler.Processed;

    /// <summary>Reads batches, so that the check does not depend on the consumer that it checks.</summary>
    private async Task<List<StoredKey>> ReadAsync(string topic)
    {
        List<StoredKey> found = [];
        foreach (var (partition, end) in await Admin.OffsetsAsync(await PartitionsAsync(topic), OffsetSpec.ConfirmedLatest))
        {
            var batches = new PartitionBatches(Admin, partition);
            await foreach (var records in Admin.ReadRangesAsync(batches, Offset.Zero, end.Offset, default))
            {
                found.AddRange(records.Select(record => new StoredKey(partition, record.Offset, Encoding.UTF8.GetString(record.Key!))));
            }
        }

        return found;
    }

    private sealed record StoredKey(TopicPartition TopicPartition, Offset Offset, string Key);
}
