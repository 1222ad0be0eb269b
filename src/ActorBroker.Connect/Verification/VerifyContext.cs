using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Verification;

/// <summary>A connector whose result can be compared with its source.</summary>
internal interface IVerifiable
{
    IAsyncEnumerable<VerifyResult> VerifyAsync(VerifyContext context, CommonSettings common, CancellationToken ct);
}

/// <summary>What one verification reads from the cluster, and where it reports its progress.</summary>
/// <param name="Report">Receives the current step.</param>
internal sealed record VerifyContext(WorkerContext Worker, ConnectorDescription Connector, Func<string, CancellationToken, Task> Report)
{
    /// <summary>Limits memory use, because a consumer buffers at least one record batch of each of its partitions.</summary>
    private const int PartitionsAtOnceMax = 32;
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan PollMin = TimeSpan.FromMilliseconds(50), PollMax = TimeSpan.FromSeconds(1);

    /// <summary>A connector that fails for this long is not expected to catch up.</summary>
    private static readonly TimeSpan FailingTimeMax = TimeSpan.FromSeconds(30);
    private long? _reportedAt;

    /// <summary>The maximum number of differing keys that are listed for each compared topic or table.</summary>
    public int KeysMax { get; init; } = 20;

    /// <summary>If not null, only the Iceberg table of this topic is compared.</summary>
    public string? OnlyTableOf { get; init; }

    public BrokerClient Client => Worker.Client;

    public bool IsReportDue => _reportedAt is not { } last || Clock.GetElapsedTime(last) >= ReportInterval;

    private TimeProvider Clock => Worker.Options.Clock;

    public async Task ReportAsync(string step, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        if (!IsReportDue) return;
        await Report(step, ct);
        _reportedAt = Clock.GetTimestamp();
    }

    /// <summary>Waits until a connector's offsets meet a condition.</summary>
    /// <param name="what">Completes "waiting for the connector to".</param>
    /// <exception cref="ConnectorException">The connector is paused, was changed, or keeps failing.</exception>
    public async Task<StoredState> AwaitOffsetsAsync(
        ConnectorDescription connector, string what, Func<StoredState, bool> isReached, CancellationToken ct)
    {
        for (var (pause, healthyAt) = (PollMin, Clock.GetTimestamp()); ; pause = pause * 2 < PollMax ? pause * 2 : PollMax)
        {
            var offsets = await Worker.Catalog.ReadStateAsync(connector, ct: ct);
            if (isReached(offsets)) return offsets;
            await ReportAsync($"waiting for {connector.Name} to {what}", ct);
            await Task.Delay(pause, Clock, ct);
            if (pause < PollMax) continue;
            var now = (await Worker.Catalog.ListAsync(ct: ct)).GetValueOrDefault(connector.Name);

            if (now?.Lineage != connector.Lineage) throw new ConnectorException($"{connector} was deleted or reset meanwhile");
            if (now.Goal != ConnectorGoal.Run) throw new ConnectorException($"{connector} is not running, so it cannot {what}: resume it");
            var status = (await Worker.Catalog.ReadStatusesAsync(ct)).GetValueOrDefault(connector.Name);
            if (status?.State != ConnectorState.Failing) healthyAt = Clock.GetTimestamp();
            else if (Clock.GetElapsedTime(healthyAt) > FailingTimeMax) throw new ConnectorException($"{connector} fails: {status.Error}");
        }
    }

    /// <summary>The end of each partition of a topic, which is after every record that has been written.</summary>
    /// <returns>Empty if the topic does not exist.</returns>
    public Task<Dictionary<TopicPartition, long>> EndsAsync(string topic, CancellationToken ct) =>
        OffsetsAsync(topic, OffsetSpec.ConfirmedLatest, ct);

    /// <summary>Whether retention or DeleteRecords has removed the first records of a topic.</summary>
    public Task<bool> HasLostRecordsAsync(string topic, CancellationToken ct) => Client.Admin.HasLostRecordsAsync(topic, ct);

    /// <summary>Reads committed records. A partition without a start is read from its first record.</summary>
    public async IAsyncEnumerable<ConsumeResult<byte[], byte[]>> ReadAsync(
        Dictionary<TopicPartition, long> starts, Dictionary<TopicPartition, long> ends, [EnumeratorCancellation] CancellationToken ct)
    {
        var count = 0L;
        foreach (var group in ends.Where(end => end.Value > starts.GetValueOrDefault(end.Key)).Chunk(PartitionsAtOnceMax))
        {
            await using var consumer = Client.CreateConsumer<byte[], byte[]>(
                new() { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Earliest });
            consumer.Assign(group.Select(end =>
                new TopicPartitionStart(end.Key, starts.TryGetValue(end.Key, out var start) ? Start.At(new Offset(start)) : Start.Earliest)
                {
                    End = new Offset(end.Value),
                }));
            await foreach (var record in consumer.WithCancellation(ct))
            {
                count++;
                if (IsReportDue) await ReportAsync($"topic {record.Topic}: read {MessageFormat.Count(count, "record")}", ct);
                yield return record;
            }
        }
    }

    private async Task<Dictionary<TopicPartition, long>> OffsetsAsync(string topic, OffsetSpec spec, CancellationToken ct)
    {
        if (await Client.Admin.FindTopicAsync(topic, ct) is not { } found) return [];
        var offsets = await Client.Admin.OffsetsAsync(
            [.. found.Partitions.Select(each => new TopicPartition(topic, each.Number))], spec, ct: ct);
        return offsets.ToDictionary(each => each.Key, each => each.Value.Offset.Value);
    }
}
