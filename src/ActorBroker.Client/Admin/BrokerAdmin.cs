using System.Collections.Concurrent;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Administers topics, settings, offsets, groups and reassignments. Get it from a <see cref="BrokerClient"/>, or create one
/// without an actor system. Each method retries transient errors until its timeout, which defaults to that of the options.</summary>
/// <remarks>Thread-safe. All methods fail with <see cref="BrokerException"/>: <see cref="BrokerUnavailableException"/> if no broker
/// responds, <see cref="BrokerTimeoutException"/> if the outcome is unknown, or the broker's error.</remarks>
/// <param name="options">Bootstrap servers and timeouts.</param>
/// <exception cref="ArgumentException">There are no contact points, or one is not a valid address.</exception>
public sealed class BrokerAdmin(AdminOptions options) : IDisposable
{
    private const int KeyStoresMax = 10_000;

    private readonly ConcurrentDictionary<string, KeyStore> _keyStores = new(StringComparer.Ordinal);

    /// <param name="contactPoints">Bootstrap servers, as <c>host:port</c>. One reachable broker is enough.</param>
    public BrokerAdmin(params IReadOnlyCollection<string> contactPoints)
        : this(new AdminOptions(contactPoints))
    {
    }

    /// <summary>The options that this client was created with.</summary>
    public AdminOptions Options => Brokers.Options;

    internal AdminRequestClient Brokers { get; } = new(options);

    /// <summary>Closes the connections. Pending calls fail with <see cref="ClientClosedException"/>.</summary>
    public void Dispose() => Brokers.Dispose();

    /// <summary>Reads and appends by key. The topic needs <c>key.index=true</c>.</summary>
    public KeyStore Keys(string topic) => _keyStores.TryGetValue(topic, out var known) ? known
        : _keyStores.Count < KeyStoresMax ? _keyStores.GetOrAdd(topic, new KeyStore(this, topic))
        : new KeyStore(this, topic);

    /// <summary>Lists the earliest or latest offsets of partitions, or those at a timestamp.</summary>
    /// <exception cref="UnknownTopicOrPartitionException">One of them does not exist.</exception>
    public Task<IReadOnlyDictionary<TopicPartition, FoundOffset>> OffsetsAsync(
        IReadOnlyCollection<TopicPartition> partitions, OffsetSpec spec, TimeSpan? timeout = null, CancellationToken ct = default) =>
        AskLeadersAsync("Could not list offsets", partitions, async (leader, itsPartitions, end) =>
        {
            var response = await Brokers.RequestAsync<ListOffsetsResponse>(leader, new ListOffsetsRequest
            {
                ReplicaId = -1,
                IsolationLevel = (sbyte)spec.IsolationLevel,
                ConfirmsLeader = spec.ConfirmsLeader,
                Topics = itsPartitions.ByTopic(
                    partition => partition,
                    partition =>
                        new ListOffsetsRequest.ListOffsetsPartition { PartitionIndex = partition.Partition, Timestamp = spec.TimestampMs },
                    (topic, parts) => new ListOffsetsRequest.ListOffsetsTopic { Name = topic, Partitions = parts }),
            }, end).ConfigureAwait(false);
            return response.Topics.ByPartition(topic => topic.Name, topic => topic.Partitions, partition => partition.PartitionIndex)
                .Select(found =>
            {
                DateTimeOffset? time = spec.TimestampMs < 0 || found.Value.Timestamp < 0
                    ? null
                    : DateTimeOffset.FromUnixTimeMilliseconds(found.Value.Timestamp);
                return (found.Key, found.Value.ErrorCode, new FoundOffset(new Offset(found.Value.Offset), time));
            });
        }, timeout, ct);

    /// <summary>Deletes a partition's records before an offset.</summary>
    /// <param name="before"><see cref="Offset.None"/> deletes all records.</param>
    /// <returns>The new log start offset.</returns>
    /// <exception cref="OffsetOutOfRangeException">The offset is beyond the partition's end.</exception>
    public async Task<Offset> DeleteRecordsAsync(
        TopicPartition partition, Offset before, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var starts = await AskLeadersAsync("Could not delete records", [partition], async (leader, _, end) =>
        {
            var response = await Brokers.RequestAsync<DeleteRecordsResponse>(leader, new DeleteRecordsRequest
            {
                TimeoutMs = ServerTimeoutMs(timeout),
                Topics =
                    [new()
                    {
                        Name = partition.Topic,
                        Partitions = [new() { PartitionIndex = partition.Partition, Offset = before.Value }],
                    }],
            }, end, mayTakeLong: true).ConfigureAwait(false);
            var reply = response.Topics[0].Partitions[0];
            return (IEnumerable<(TopicPartition, short, Offset)>)[(partition, reply.ErrorCode, new Offset(reply.LowWatermark))];
        }, timeout, ct).ConfigureAwait(false);
        return starts[partition];
    }

    /// <summary>Allocates a producer ID that is unique in the cluster.</summary>
    public Task<ProducerIdentity> NewProducerAsync(TimeSpan? timeout = null, CancellationToken ct = default) =>
        Brokers.RetryAsync("Could not get a producer id", async end =>
        {
            var request = new InitProducerIdRequest { TransactionalId = null, TransactionTimeoutMs = ServerTimeoutMs(timeout) };
            var broker = await Brokers.ConnectToAnyAsync(end).ConfigureAwait(false);
            var response = await Brokers.RequestAsync<InitProducerIdResponse>(broker, request, end).ConfigureAwait(false);
            if (response.ErrorCode == (short)Kafka.ErrorCode.RequestTimedOut) Brokers.Avoid(broker);
            KafkaErrors.ThrowIf(
                response.ErrorCode, "Could not get a producer id",
                KafkaErrors.OfTopic(response.ErrorCode.ToSessionError(), "Write on a topic"));
            return new ProducerIdentity(response.ProducerId, response.ProducerEpoch);
        }, timeout, ct);

    /// <summary>Sends a request to the leader of each partition, and retries the partitions that failed with a retriable error.</summary>
    internal async Task<IReadOnlyDictionary<TopicPartition, T>> AskLeadersAsync<T>(
        string failure,
        IReadOnlyCollection<TopicPartition> partitions,
        Func<KafkaConnection, TopicPartition[], CancellationToken, Task<IEnumerable<(TopicPartition Partition, short Error, T Value)>>> ask,
        TimeSpan? timeout,
        CancellationToken ct)
    {
        var found = new Dictionary<TopicPartition, T>();
        return await Brokers.RetryAsync(failure, async end =>
        {
            TopicPartition[] remaining = [.. partitions.Distinct().Where(partition => !found.ContainsKey(partition))];
            var metadata = await Brokers.MetadataAsync(
                remaining.Select(partition => partition.Topic).Distinct(StringComparer.Ordinal), end).ConfigureAwait(false);
            var known = metadata.Topics.ByPartition(
                topic => topic.Name ?? "", topic => topic.Partitions, partition => partition.PartitionIndex);
            var leaders = remaining.ToLookup(partition => known.TryGetValue(partition, out var described) ? described.LeaderId
                : throw new UnknownTopicOrPartitionException($"{failure}: there is no partition {partition}."));
            var responses = await Task.WhenAll(leaders.Where(leader => leader.Key >= 0).Select(async leader =>
            {
                var connection = await Brokers.ConnectToNodeAsync(new NodeId(leader.Key), end).ConfigureAwait(false);
                return await ask(connection, [.. leader], end).ConfigureAwait(false);
            })).ConfigureAwait(false);
            var refused = leaders[-1].Select(partition => (partition, (short)ErrorCode.LeaderNotAvailable)).ToList();
            foreach (var (partition, error, value) in responses.SelectMany(response => response))
            {
                if (error == 0)
                {
                    found[partition] = value;
                }
                else
                {
                    // The metadata lists the partition, so an "unknown" error only means that the leader lags. Make it retriable.
                    refused.Add(
                        (partition, error == (short)ErrorCode.UnknownTopicOrPartition ? (short)ErrorCode.LeaderNotAvailable : error));
                }
            }

            // Report fatal errors before retriable ones.
            foreach (var (partition, error) in refused.OrderBy(each => SessionErrors.IsRetriable(each.Item2.ToSessionError())).Take(1))
            {
                KafkaErrors.ThrowIf(error, $"{failure}: {partition}");
            }

            return found;
        }, timeout, ct).ConfigureAwait(false);
    }

    /// <summary>Sends a request that changes cluster state to the controller.</summary>
    /// <param name="failure">The start of the error message.</param>
    /// <param name="isDone">The error that means "already done". It counts as success after an attempt with an unknown outcome.</param>
    internal Task<T> ChangeAsync<T>(
        string failure, IRequest request, Func<T, (short Error, string? Message)> errorOf, TimeSpan? timeout, CancellationToken ct,
        ErrorCode? isDone = null)
        where T : IResponse => AskControllerAsync(failure, request, errorOf, timeout, ct, isChange: true, isDone);

    /// <summary>Sends a request to the controller, and retries retriable errors. See <see cref="ChangeAsync"/>.</summary>
    internal Task<T> AskControllerAsync<T>(
        string failure, IRequest request, Func<T, (short Error, string? Message)> errorOf, TimeSpan? timeout, CancellationToken ct,
        bool isChange = false, ErrorCode? isDone = null)
        where T : IResponse
    {
        var isOutcomeUnknown = false;
        return Brokers.RetryAsync(failure, async end =>
        {
            var controller = await Brokers.ConnectToControllerAsync(end).ConfigureAwait(false);
            var wasOutcomeUnknown = isOutcomeUnknown;
            isOutcomeUnknown = true;
            var response = await Brokers.RequestAsync<T>(controller, request, end, mayTakeLong: true).ConfigureAwait(false);
            var (error, message) = errorOf(response);
            // A deposed controller does not know whether the change was committed.
            isOutcomeUnknown = wasOutcomeUnknown || (ErrorCode)error == ErrorCode.NotController;
            if (!wasOutcomeUnknown || (ErrorCode)error != isDone)
            {
                var mayBeOwnChange = wasOutcomeUnknown
                    && (ErrorCode)error is ErrorCode.TopicAlreadyExists or ErrorCode.InvalidPartitions;
                KafkaErrors.ThrowIf(
                    error, mayBeOwnChange ? $"{failure}, unless by an earlier attempt whose outcome is unknown" : failure, message);
            }

            return response;
        }, timeout, ct, isChange);
    }

    /// <summary>The timeout to put in a request. It is shorter than the client's, so that the broker's timeout error arrives
    /// first.</summary>
    internal int ServerTimeoutMs(TimeSpan? timeout) =>
        (int)Math.Clamp((timeout ?? Options.RequestTimeout).TotalMilliseconds * 0.9, 1, int.MaxValue);
}
