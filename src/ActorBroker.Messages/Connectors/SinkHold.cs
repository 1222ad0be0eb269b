using System.Globalization;

namespace ActorBroker.Messages.Connectors;

/// <summary>The records that one sink has yet to read, and for which retention and compaction wait. It follows from the sink's description
/// and offsets alone, so it needs no worker.</summary>
internal sealed class SinkHold(string name, SinkPatterns topics, StateView state)
{
    /// <summary>Other kinds are known to be sinks once they have run: see <see cref="SinkState.Tasks"/>.</summary>
    public static bool IsBuiltInSink(string kind) =>
        kind is "sql" or "mongodb-sink" or "redis" or "lake" or "http" or "elasticsearch" or "opensearch";

    /// <param name="state">Null if it cannot be read.</param>
    /// <returns>Null if the connector is no sink.</returns>
    public static SinkHold? Of(string name, string kind, SinkPatterns topics, StateView? state) =>
        IsBuiltInSink(kind) || state?.Has(SinkState.Tasks) != false ? new(name, topics, state ?? StoredState.Empty) : null;

    /// <summary>Whether a worker has found a topic of this name for the sink.</summary>
    public bool HasFound(string topic) => state.Has(SinkState.TopicIds[topic]);

    /// <summary>The connectors' own topics are never held, because compaction removes the secrets of replaced settings from them.</summary>
    public bool Holds(string topic) => !topic.StartsWith(InternalNames.ConnectPrefix, StringComparison.Ordinal)
        && topic != name + InternalNames.DeadLettersSuffix && (topics.Includes(topic) || (topics.HasSecret && HasFound(topic)));

    /// <summary>It is 0 before the first commit, and for a recreated topic, which the sink reads from its start after a reset.</summary>
    public long FirstUnread(TopicPartition partition, Guid topicId) => state[SinkState.TopicIds[partition.Topic]] == $"{topicId}"
        && long.TryParse(state[SinkState.Next[partition].As(StateFormat.Text)], CultureInfo.InvariantCulture, out var next)
            ? Math.Max(next, 0)
            : 0;
}
