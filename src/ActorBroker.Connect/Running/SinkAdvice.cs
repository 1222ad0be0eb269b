using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>Words the commands that rebuild a sink's target, with the names of the sink and of its topics' sources.</summary>
internal sealed class SinkAdvice(TopicSources sources, SinkConnector sink, string name)
{
    /// <summary>A target of events must never be emptied, because it may have the only copy of those that have expired.</summary>
    /// <returns>Null unless one of the topics holds events.</returns>
    public string? ForEvents(TopicPartition[] partitions, StateView state) =>
        partitions.Any(each => TopicModes.In(state, each.Topic)?.IsOfEvents == true)
            ? $"To write the retained events again, and keep the others that the target has, run {KnownLosses.ResetCommand(name)}"
            : null;

    /// <param name="obsoleteTopic">See <see cref="RebuildException.ObsoleteTopic"/>.</param>
    public async Task<string> RebuildAsync(TopicPartition[] partitions, string? obsoleteTopic, CancellationToken ct)
    {
        if (obsoleteTopic is not null) return await StartTopicOverAsync(obsoleteTopic, ct);
        string[] topics = [.. partitions.Select(each => each.Topic).Distinct()];
        var refill = await sources.FindAsync(topics, ct) is [_, ..] tables
            ? $"run {KnownLosses.SnapshotCommands(tables)}"
            : "have its producer send all rows again";
        var reset = KnownLosses.ResetCommand(name);

        // A sink that is not paused may write again before the reset, which then finds rows and keeps the loss.
        var steps = sink.KeepsCurrentRows
            ? $"run `actorbroker connect pause {name}`, {sink.EmptyingAdvice}, and run {reset} and `actorbroker connect resume {name}`"
            : $"empty the target if it copies a table, and run {reset}";
        return $"To start over with the retained records, {steps}. If the topic no longer has every row, also {refill}";
    }

    /// <summary>Only a topic that a source can fill again may be deleted.</summary>
    private async Task<string> StartTopicOverAsync(string topic, CancellationToken ct) =>
        await sources.FindAsync([topic], ct) is [_, ..] tables
            ? $"Then run `actorbroker topics delete {topic}`, which has the old keys; run {KnownLosses.SnapshotCommands(tables)}; "
                + $"and run {KnownLosses.ResetCommand(name)}. The topic's other sinks need a reset too"
            : $"Then have the producer send all rows to a new topic, because {topic} has the old keys; "
                + $"and run `actorbroker connect offsets {name} --reset --set topics=TOPICS`, with the new topic in its place";
}
