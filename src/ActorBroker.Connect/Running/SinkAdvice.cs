using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>Words the commands that rebuild a sink's target, with the names of the sink and of its topics' sources.</summary>
internal sealed class SinkAdvice(TopicSources sources, SinkConnector sink, string name)
{
    /// <param name="obsoleteTopic">See <see cref="RebuildException.ObsoleteTopic"/>.</param>
    public async Task<string> RebuildAsync(TopicPartition[] partitions, string? obsoleteTopic, CancellationToken ct)
    {
        string[] topics = [.. partitions.Select(each => each.Topic).Distinct()];
        var refill = await sources.FindAsync(topics, ct) is [_, ..] tables
            ? $"run {KnownLosses.SnapshotCommands(tables)}"
            : "have its producer send all rows again";
        var reset = KnownLosses.ResetCommand(name);
        if (obsoleteTopic is not null)
        {
            return $"Then run `actorbroker topics delete {obsoleteTopic}`, which has the old keys; "
                + $"{refill}; and run {reset}. The topic's other sinks need a reset too";
        }

        // A sink that is not paused may write again before the reset, which then finds rows and keeps the loss.
        var steps = sink.KeepsCurrentRows
            ? $"run `actorbroker connect pause {name}`, {sink.EmptyingAdvice}, and run {reset} and `actorbroker connect resume {name}`"
            : $"empty the target if it copies a table, and run {reset}";
        return $"To start over with the retained records, {steps}. If the topic no longer has every row, also {refill}";
    }
}
