using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>Finds the topics of which a sink of release 1.5.0 has kept only each key's last event, even if no new record arrives.</summary>
internal sealed class MergedEvents(BrokerClient client, CommonSettings common, TopicModes modes)
{
    private const int SampleRecords = 100;

    private readonly SinkInput _input = new(new(client), common, decodes: true, keepsRows: true) { Modes = modes };
    private readonly HashSet<TopicPartition> _sampled = [];

    /// <returns>Null unless one of these topics is merged.</returns>
    public static string? AlarmOf(CommonSettings common, IEnumerable<string> topics, StateView state)
    {
        string[] merged = [.. topics.Where(topic => TopicModes.In(state, topic) == TopicMode.MergedEvents).Order(StringComparer.Ordinal)];
        var upserts = string.Concat(merged.Select(topic => $" --set {TopicModes.SettingOfTopic}.{topic}=upsert"));
        return merged is [] ? null
            : $"the sink keeps only the last record of each key of {string.Join(", ", merged)}, which drops events. To append all "
                + $"retained events to a new target beside the old one, run {TopicModes.RefillCommand(common, merged)}. "
                + $"If the records are rows, run `actorbroker connect restart {common.Name}{upserts}` instead";
    }

    /// <param name="sinkState">Gets the topic's mode.</param>
    public async Task ReviewAsync(TopicPartition partition, StateEditor sinkState, CancellationToken ct)
    {
        var (topic, note) = (partition.Topic, TopicModes.Stored[partition.Topic]);
        if (sinkState[note] is null) return;
        if (sinkState[note] == TopicMode.MergedEvents && await modes.HoldsRowsAsync(topic, common, ct)) sinkState[note] = TopicMode.Rows;
        var needsSample = sinkState[note] == TopicMode.Unchecked && _sampled.Add(partition);
        await _input.DecideModeAsync(topic, needsSample ? await SampleAsync(partition, ct) : [], sinkState, ct);
    }

    private async Task<List<ConsumeResult<byte[], byte[]>>> SampleAsync(TopicPartition partition, CancellationToken ct)
    {
        var ends = await client.Admin.OffsetsAsync([partition], OffsetSpec.CommittedEnd, ct: ct);
        await using var consumer = client.CreateConsumer<byte[], byte[]>(
            new() { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Earliest });
        consumer.Assign([new TopicPartitionStart(partition, Start.Earliest) { End = ends[partition].Offset }]);
        return await consumer.Take(SampleRecords).ToListAsync(ct);
    }
}
