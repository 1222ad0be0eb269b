using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Connect.Schemas;
using ActorBroker.Ingest;

namespace ActorBroker.Node;

/// <summary>Where a request's records go, and who has sent them.</summary>
/// <param name="CreatesTopic">The topic is missing, and the caller may create it.</param>
internal readonly record struct IngestTarget(string Topic, RecordSchema Schema, HttpCaller Caller, bool CreatesTopic = false);

/// <summary>The parts of a ready node that ingest requests use.</summary>
/// <remarks>Thread-safe. The settings name all topics, so the writers are few.</remarks>
internal sealed class IngestServices(BrokerNode node, InternalClient client, DataRoutes data, IngestMetrics metrics)
{
    private readonly ConcurrentDictionary<(string Topic, string SchemaType), Lazy<TopicWriter>> _writers = new();
    private readonly ConcurrentDictionary<string, Lazy<DeadLetterWriter>> _deadLetters = new();

    public BrokerNode Node => node;

    /// <summary>The clock of record timestamps.</summary>
    public TimeProvider Clock => client.Clock;

    public IngestAccess Access { get; } = new(node, TimeProvider.System);

    public IngestLog Log { get; } = new(node.System, TimeProvider.System);

    public bool HasTopic(string topic) => node.Metadata.Current.Topic(topic) is not null;

    /// <summary>The refusal can be retried, because an operator may be about to create or undelete the topic.</summary>
    public HttpRefusal MissingTopic(string topic)
    {
        var message = $"There is no topic {topic}. Create it: actorbroker topics create {topic}";
        Log.NotStored(topic, message);
        return new(Microsoft.AspNetCore.Http.StatusCodes.Status503ServiceUnavailable, message);
    }

    /// <returns>Whether the records are committed. If not, some may be, and the log has the cause.</returns>
    public async Task<bool> TryWriteAsync(IngestTarget target, RecordSet records)
    {
        // A dead letter is only a sample, so no response waits for it.
        if (records.Samples.Count > 0) _ = WriteDeadLettersAsync(target.Topic, records);
        try
        {
            if (records.Count > 0) await WriterOf(target).WriteAsync(records, target.CreatesTopic);
        }
        catch (Exception cause) when (cause is BrokerException or RegistryException)
        {
            var subject = cause is RegistryException ? $"its schema cannot be registered as {target.Topic}-value. " : "";
            if (cause is not ClientClosedException) Log.NotStored(target.Topic, subject + cause.Message);
            return false;
        }

        metrics.CountItems(target.Topic, records.Count, records.Rejected);
        target.Caller.CountProduced(target.Topic, records.Count, records.Bytes);
        if (records.FirstReason is { } reason) Log.Rejected(target.Topic, records.Rejected, reason);
        return true;
    }

    private TopicWriter WriterOf(IngestTarget target) => _writers.GetOrAdd(
        (target.Topic, target.Schema.Type), static (_, state) => state.Services.NewWriter(state.Target), (Services: this, Target: target))
        .Value;

    private Lazy<TopicWriter> NewWriter(IngestTarget target) =>
        new(() => new TopicWriter(client.Client, data.Registry, target.Topic, target.Schema, TimeProvider.System));

    private async Task WriteDeadLettersAsync(string topic, RecordSet records)
    {
        try
        {
            var writer = _deadLetters.GetOrAdd(topic, _ => new(() => new(client.Client, topic, TimeProvider.System))).Value;
            await writer.WriteAsync(records.Samples, createsTopic: !HasTopic(writer.Topic), Clock.GetUtcNow());
        }
        catch (BrokerException cause)
        {
            if (cause is not ClientClosedException) Log.NotStored(topic + InternalNames.DeadLettersSuffix, cause.Message);
        }
    }
}
