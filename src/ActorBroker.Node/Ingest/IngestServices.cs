using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Ingest;
using ActorBroker.Registry.Schemas;

namespace ActorBroker.Node;

/// <summary>Where a request's records go, and who has sent them.</summary>
/// <param name="CreatesTopic">The topic is missing, and the caller may create it.</param>
internal readonly record struct IngestTarget(string Topic, RecordSchema Schema, HttpCaller Caller, bool CreatesTopic = false);

/// <summary>The parts of a ready node that ingest requests use.</summary>
/// <remarks>Thread-safe. The settings name all topics, so the writers are few.</remarks>
internal sealed class IngestServices(BrokerNode node, InternalClient client, DataRoutes data, IngestMetrics metrics)
{
    private readonly ConcurrentDictionary<(string Topic, string SchemaType), Lazy<Task<TopicWriter>>> _writers = new();
    private readonly ConcurrentDictionary<string, Lazy<Task<SampleWriter>>> _samples = new();

    public BrokerNode Node => node;

    /// <summary>The clock of record timestamps.</summary>
    public TimeProvider Clock => client.Clock;

    public IngestAccess Access { get; } = new(node, TimeProvider.System);

    public IngestLog Log { get; } = new(node.System, TimeProvider.System);

    public bool HasTopic(string topic) => node.Metadata.Current.Topic(topic) is not null;

    public bool IsCompacted(string topic) =>
        node.Metadata.Current.Topic(topic)?.Configs.GetValueOrDefault("cleanup.policy") is { } policy
        && policy.Contains("compact", StringComparison.Ordinal);

    /// <summary>The refusal can be retried, because an operator may be about to create or undelete the topic.</summary>
    public HttpRefusal MissingTopic(string topic)
    {
        var message = $"There is no topic {topic}. Create it: actorbroker topics create {topic}. "
            + "If it was deleted by mistake, see actorbroker trash list.";
        Log.NotStored(topic, message);
        return new(Microsoft.AspNetCore.Http.StatusCodes.Status503ServiceUnavailable, message);
    }

    /// <returns>Whether the records are committed. If not, some may be, and the log has the cause.</returns>
    public async Task<bool> TryWriteAsync(IngestTarget target, RecordSet records)
    {
        // No response waits for samples.
        if (records.Samples.Count > 0) _ = WriteSamplesAsync(target.Topic + InternalNames.RejectedSuffix, records);
        try
        {
            if (records.Count > 0) await (await WriterOf(target)).WriteAsync(records, target.CreatesTopic);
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

    /// <summary>Creating the node's client waits for the thread pool. If requests blocked their threads meanwhile, a node that starts under
    /// load would have none left.</summary>
    private static Lazy<Task<T>> WithoutBlocking<T>(Func<T> create) => new(async () =>
    {
        await Task.Yield();
        return create();
    });

    private Task<TopicWriter> WriterOf(IngestTarget target) => _writers.GetOrAdd(
        (target.Topic, target.Schema.Type), static (_, state) => state.Services.NewWriter(state.Target), (Services: this, Target: target))
        .Value;

    private Lazy<Task<TopicWriter>> NewWriter(IngestTarget target) =>
        WithoutBlocking(() => new TopicWriter(client.Client, data.Registry, target.Topic, target.Schema, TimeProvider.System));

    private async Task WriteSamplesAsync(string topic, RecordSet records)
    {
        try
        {
            var lazy = _samples.GetOrAdd(topic, _ => WithoutBlocking(() => new SampleWriter(client.Client, topic, TimeProvider.System)));
            var writer = await lazy.Value;
            await writer.WriteAsync(records.Samples, createsTopic: !HasTopic(topic));
        }
        catch (BrokerException cause)
        {
            if (cause is not ClientClosedException) Log.NotStored(topic, cause.Message);
        }
    }
}
