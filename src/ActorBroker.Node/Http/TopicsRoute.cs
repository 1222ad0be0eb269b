using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Sessions;
using ActorBroker.Sessions.Authorization;
using ActorBroker.Topics;
using ActorBroker.Validation;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary><c>POST /topics/orders</c>: produces one record or a batch with acks=all.</summary>
/// <remarks>Thread-safe. The producers are closed with the client.</remarks>
internal sealed class TopicsRoute(NodeServices node, BrokerClient client)
{
    private const string Action = "Produce";

    private const int ValidatedProducers = 16;

    private readonly Producer<byte[], byte[]> _producer = CreateProducer(client);

    /// <summary>Validated topics are spread over producers of their own, because a costly schema delays its connection.</summary>
    private readonly ConcurrentDictionary<uint, Lazy<Producer<byte[], byte[]>>> _validated = new();

    public async Task RespondAsync(HttpContext context, HttpCaller caller, string topic, byte[] body, CancellationToken ct)
    {
        var (known, query) = (Admit(caller, topic), context.Request.Query);
        var isBatch = query.ContainsKey("batch");
        var records = isBatch ? PostedRecords.Batch(topic, query, body) : [PostedRecords.ParseSingle(topic, context.Request, body)];
        var partitions = known ?? node.DefaultPartitions;
        if (records.Find(record => record.Partition < 0 || record.Partition >= partitions).Partition is { } wrong)
        {
            throw HttpRefusal.BadRequest($"Topic {topic} has no partition {wrong}. Use 0 to {partitions - 1}, or name none.");
        }

        if (node.Metadata.Current.Topic(topic) is not { } image || !KeySettings.IsDeclinedIn(image.Configs))
        {
            records.ForEach(KeyRoutes.RefuseConditionHeader);
        }

        caller.Produce(node, body.Length);
        var validation = PostedValidation.SettingsOf(node, topic);
        var rejected = await PostedValidation.CheckAsync(node, caller, validation, records, ct);
        var producer = validation.IsOn ? ValidatedProducerOf(topic) : _producer;
        var outcomes = await Task.WhenAll(records.Select((record, i) => Refusal(rejected, i) ?? StoreAsync(producer, record, ct)))
            .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var stored = records.Where((_, i) => outcomes[i].Status == StatusCodes.Status200OK).ToList();
        caller.CountProduced(topic, stored.Count, stored.Sum(record => (long)(record.Key?.Length ?? 0) + (record.Value?.Length ?? 0)));
        context.Response.StatusCode = outcomes.Select(outcome => outcome.Status).Append(StatusCodes.Status200OK).Max();
        await context.Response.WriteAsJsonAsync(
            isBatch ? outcomes.Select(outcome => outcome.Body) : outcomes[0].Body, HttpApi.Json, context.RequestAborted);
    }

    /// <summary>It times out before the request does, so that the response can give the cause.</summary>
    private static Producer<byte[], byte[]> CreateProducer(BrokerClient client) => client.CreateProducer<byte[], byte[]>(
        new() { Acks = ProducerAcks.All, MaxBlock = TimeSpan.FromSeconds(20), DeliveryTimeout = TimeSpan.FromSeconds(25) });

    private static Task<(int Status, object Body)>? Refusal(BatchRejected? rejected, int index)
    {
        if (rejected?.ReasonFor(index) is not { } reason) return null;
        var status = rejected.IsRetriable ? StatusCodes.Status503ServiceUnavailable : StatusCodes.Status400BadRequest;
        return Task.FromResult<(int, object)>((status, new { error_code = status, message = $"It is not stored: {reason}." }));
    }

    private Producer<byte[], byte[]> ValidatedProducerOf(string topic) => _validated
        .GetOrAdd((uint)topic.GetHashCode(StringComparison.Ordinal) % ValidatedProducers, _ => new(() => CreateProducer(client))).Value;

    /// <exception cref="HttpRefusal">The caller may not write to the topic.</exception>
    public static void DemandWrite(NodeServices node, HttpCaller caller, string topic)
    {
        if (TopicNames.Validate(topic) is { } problem) throw HttpRefusal.BadRequest(problem);
        caller.Demand(Action, new RequiredPermission(AccessOperation.Write, ResourceKind.Topic, topic));
        if (TopicNames.IsInternal(topic) || ReservedNames.Has(ResourceKind.Topic, topic))
        {
            throw new HttpRefusal(
                StatusCodes.Status403Forbidden, $"Topic {topic} is an internal topic, and accepts no records by HTTP. Use another one.");
        }

        if (RetryTopicDependency.Of(topic, node.Metadata.Current) is { } deadLetterTopic)
        {
            caller.Demand(Action, new RequiredPermission(AccessOperation.Write, ResourceKind.Topic, deadLetterTopic));
        }
    }

    /// <exception cref="HttpRefusal">The caller may not create the topic.</exception>
    public static void DemandCreate(HttpCaller caller, string topic)
    {
        caller.Demand(Action, new RequiredPermission(AccessOperation.Create, ResourceKind.Topic, topic, OrOnCluster: true));
        caller.Audit("CreateTopics", topic, refusal: null);
    }

    /// <returns>The partition count, or null if the topic will be auto-created.</returns>
    private int? Admit(HttpCaller caller, string topic)
    {
        DemandWrite(node, caller, topic);
        if (node.Metadata.Current.Topic(topic) is { } known) return known.Partitions.Length;
        if (!node.AutoCreate)
        {
            throw new HttpRefusal(
                StatusCodes.Status404NotFound, $"There is no topic {topic}. Create it: actorbroker topics create {topic}");
        }

        DemandCreate(caller, topic);
        return null;
    }

    /// <summary>Inspects failures without throwing them, because a batch may have thousands.</summary>
    private static async Task<(int Status, object Body)> StoreAsync(
        Producer<byte[], byte[]> producer, ProducerRecord<byte[], byte[]> record, CancellationToken ct)
    {
        var sending = producer.SendAsync(record, ct).WaitAsync(ct);
        await ((Task)sending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (sending.IsCompletedSuccessfully)
        {
            return (StatusCodes.Status200OK, new { sending.Result.TopicPartition.Partition, Offset = sending.Result.Offset.Value });
        }

        var cause = sending.Exception?.InnerException;
        var (status, message) = (cause as BrokerException)?.Error switch
        {
            SessionError.BatchTooLarge => (StatusCodes.Status413PayloadTooLarge, cause!.Message),
            SessionError.InvalidBatch or SessionError.InvalidTopicName => (StatusCodes.Status400BadRequest, cause!.Message),
            SessionError.UnknownTopicOrPartition => (StatusCodes.Status404NotFound, cause!.Message),
            SessionError.NotAllowed =>
                (StatusCodes.Status500InternalServerError,
                    $"The node's own client is refused (actorbroker.client.security): {cause!.Message}"),
            _ =>
                (StatusCodes.Status503ServiceUnavailable,
                    $"It may or may not be stored; send it again. {cause?.Message ?? "The request timed out, or the node is stopping."}"),
        };
        return (status, new { error_code = status, message });
    }
}
