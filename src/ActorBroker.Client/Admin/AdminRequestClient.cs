using System.Collections.Immutable;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Routes the requests of <see cref="BrokerAdmin"/> and of transactions to any broker, a given broker, the controller or a
/// coordinator. It needs no actor system, so that the command-line tool starts quickly.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class AdminRequestClient : IDisposable
{
    private readonly BrokerRouter _router;
    private readonly AsyncLocal<AdminCall?> _currentCall = new();    // the call whose operation runs in this asynchronous flow
    private ImmutableDictionary<NodeId, ClusterNode> _nodes = ImmutableDictionary<NodeId, ClusterNode>.Empty;

    /// <exception cref="ArgumentException">There are no contact points, or one is not a valid address.</exception>
    public AdminRequestClient(AdminOptions options)
    {
        Options = options;
        RecentTopics = new RecentTopics(options.Clock);
        Func<string, BrokerAddress?> parse = options.Network is AkkaContactNetwork ? BrokerAddress.ParseContactPoint : BrokerAddress.Parse;
        ImmutableArray<string> contactPoints = [.. BrokerAddress.Split(options.ContactPoints).Select(point => parse(point)?.ToString()
            ?? throw new ArgumentException($"\"{point}\" is not a broker address: write \"host:port\".", nameof(options)))];
        if (contactPoints.IsEmpty)
        {
            throw new ArgumentException(
                "There is no contact point: name a broker to begin with, such as \"localhost:9092\".", nameof(options));
        }

        var factory = new ConnectionFactory(
            options.Network ?? SocketNetwork.Instance, options.Clock, options.ClientId, options.Security, options.ConnectTimeout);
        var firstContact = options.FirstContact ?? new FirstContact(options.FirstContactTimeout);
        _router = new BrokerRouter(factory, new ContactList(contactPoints, prefersContactPoints: true), firstContact);
    }

    public AdminOptions Options { get; }

    public RecentTopics RecentTopics { get; }

    /// <summary>Runs an operation of one or more requests, and repeats it after retriable errors until its timeout.</summary>
    /// <param name="failure">The start of the error message.</param>
    /// <param name="operation">One attempt. Its token is cancelled at the timeout.</param>
    /// <param name="timeout">Covers all attempts; null for the default of the options.</param>
    /// <param name="isChange">Whether the operation changes cluster state. A broker-side timeout is then not retried, and a lost response
    /// is reported as an unknown outcome.</param>
    public async Task<T> RetryAsync<T>(
        string failure, Func<CancellationToken, Task<T>> operation, TimeSpan? timeout, CancellationToken ct, bool isChange = false)
    {
        var call = new AdminCall(Options, _router, failure, isChange, enclosing: _currentCall.Value);
        _currentCall.Value = call;
        return await call.RunAsync(operation, timeout ?? Options.RequestTimeout, ct).ConfigureAwait(false);
    }

    /// <summary>Fetches metadata from any broker. If that broker does not know a topic, asks the controller too. If this client has
    /// recently created or seen the topic, keeps asking for a while, because the metadata may be stale.</summary>
    /// <param name="topics">Null for all topics.</param>
    /// <param name="mayCreate">Whether to allow topic auto-creation.</param>
    public async Task<MetadataResponse> MetadataAsync(IEnumerable<string>? topics, CancellationToken ct, bool mayCreate = false)
    {
        string[]? names = topics is null ? null : [.. topics];
        long? unknownSince = null;    // since when the controller has reported a topic as unknown
        for (var pause = Options.Backoff.Min; ; pause = Options.Backoff.After(pause))
        {
            var any = await ConnectToAnyAsync(ct).ConfigureAwait(false);
            var response = await MetadataFromAsync(any, names, mayCreate, ct).ConfigureAwait(false);
            if (mayCreate || !response.Topics.Exists(IsUnknown))
            {
                return response;
            }

            var hasController = response.Brokers.Exists(node => node.NodeId == response.ControllerId);
            if (hasController)
            {
                var controller = await ConnectToNodeAsync(new NodeId(response.ControllerId), ct).ConfigureAwait(false);
                response = await MetadataFromAsync(controller, names, mayCreate, ct).ConfigureAwait(false);
            }

            unknownSince = hasController ? unknownSince ?? Options.Clock.GetTimestamp() : null;
            var unknownFor = unknownSince is { } since ? Options.Clock.GetElapsedTime(since) : TimeSpan.Zero;
            if (!response.Topics.Exists(topic => IsUnknown(topic) && RecentTopics.MayBeUnknown(topic.Name ?? "", unknownFor)))
            {
                return response;
            }

            await Task.Delay(pause, Options.Clock, ct).ConfigureAwait(false);
        }

        // A node that lags behind the controller lists a new topic without partitions.
        static bool IsUnknown(MetadataResponse.MetadataResponseTopic topic) =>
            topic is { ErrorCode: (short)Kafka.ErrorCode.UnknownTopicOrPartition }
                or { ErrorCode: (short)Kafka.ErrorCode.LeaderNotAvailable, Partitions.Count: 0 };
    }

    private async Task<MetadataResponse> MetadataFromAsync(KafkaConnection broker, string[]? topics, bool mayCreate, CancellationToken ct)
    {
        var request = MetadataRequests.RequestFor(topics, mayCreate);
        request.IncludeHiddenTopics = topics?.Any(TrashNames.IsHiddenName) == true;
        var response = await RequestAsync<MetadataResponse>(broker, request, ct).ConfigureAwait(false);
        Volatile.Write(ref _nodes, MetadataRequests.NodesOf(response).ToImmutableDictionary(node => node.Id));
        return response;
    }

    /// <summary>Connects to any reachable broker.</summary>
    /// <exception cref="BrokerUnavailableException">None is reachable.</exception>
    public async Task<KafkaConnection> ConnectToAnyAsync(CancellationToken ct)
    {
        BrokerException? failure = null;
        List<(string Address, string Reason)> tried = [];
        var nodes = Volatile.Read(ref _nodes);
        foreach (var address in _router.Contacts.InOrder(nodes.Values))
        {
            try
            {
                // Parsing would respell an advertised IPv6 address, and so open a second connection to its broker.
                var advertised = nodes.Values.FirstOrDefault(node => node.Address == address)?.At;
                return await ConnectAsync(advertised ?? BrokerAddress.ParseContactPoint(address)!, ct).ConfigureAwait(false);
            }
            catch (BrokerException lost)
            {
                // The first transient failure is kept, so that the call is retried unless all failures are permanent.
                tried.Add((address, lost.Reason));
                failure = failure is null || AdminCall.IsPermanent(failure) ? lost : failure;
            }
        }

        throw new BrokerUnavailableException(BrokerUnavailableException.Describe(tried), failure!.InnerException)
        {
            Reason = failure.Reason,
            WasNeverAvailable = !_router.FirstContact.IsEstablished,
        };
    }

    /// <summary>Connects to the controller, or to any broker while it is unknown.</summary>
    public async Task<KafkaConnection> ConnectToControllerAsync(CancellationToken ct)
    {
        var controller = new NodeId((await MetadataAsync([], ct).ConfigureAwait(false)).ControllerId);
        return await (Knows(controller) ? ConnectToNodeAsync(controller, ct) : ConnectToAnyAsync(ct)).ConfigureAwait(false);
    }

    /// <summary>Makes <see cref="ConnectToAnyAsync"/> prefer the other brokers to one that responds, but cannot help.</summary>
    public void Avoid(KafkaConnection broker) => _router.Contacts.Deprioritize(broker.Address.ToString());

    public bool Knows(NodeId node) => Volatile.Read(ref _nodes).ContainsKey(node);

    /// <summary>Connects to a node of the latest metadata.</summary>
    /// <exception cref="BrokerException">It cannot be reached.</exception>
    public Task<KafkaConnection> ConnectToNodeAsync(NodeId node, CancellationToken ct) =>
        Volatile.Read(ref _nodes).TryGetValue(node, out var known)
        ? ConnectAsync(known.At, ct)
        : throw new BrokerException(SessionError.LeaderNotAvailable, $"Node {node} is not in the cluster now.");

    /// <summary>Connects to a group's coordinator.</summary>
    public Task<KafkaConnection> ConnectToCoordinatorAsync(string group, CancellationToken ct) =>
        ConnectToCoordinatorAsync(CoordinatorType.Group, group, ct);

    /// <summary>Connects to the coordinator of a transactional ID.</summary>
    public Task<KafkaConnection> ConnectToTransactionCoordinatorAsync(string transactionalId, CancellationToken ct) =>
        ConnectToCoordinatorAsync(CoordinatorType.Transaction, transactionalId, ct);

    private async Task<KafkaConnection> ConnectToCoordinatorAsync(CoordinatorType type, string key, CancellationToken ct)
    {
        var any = await ConnectToAnyAsync(ct).ConfigureAwait(false);
        var lookup = await RequestAsync(any, broker => CoordinatorRequests.FindCoordinator(broker, type, key), ct).ConfigureAwait(false);
        if (lookup.ErrorCode == (short)Kafka.ErrorCode.CoordinatorNotAvailable
            && (await MetadataFromAsync(any, [], mayCreate: false, ct).ConfigureAwait(false)).ControllerId < 0)
        {
            Avoid(any);    // it may be cut off from the other brokers
        }

        var keyName = type == CoordinatorType.Group ? "group" : "transactional id";
        KafkaErrors.ThrowIf(lookup.ErrorCode, $"Could not reach the coordinator of {keyName} '{key}'", lookup.ErrorMessage);
        return await ConnectAsync(lookup.Address, ct).ConfigureAwait(false);
    }

    /// <inheritdoc cref="RequestAsync{T}(KafkaConnection, Func{KafkaConnection, Task{T}}, CancellationToken, bool)"/>
    public Task<T> RequestAsync<T>(
        KafkaConnection broker, IRequest request, CancellationToken ct, bool mayTakeLong = false, Func<int, byte[]>? buffer = null)
        where T : IResponse => RequestAsync(broker, connection => SendAsync<T>(connection, request, buffer), ct, mayTakeLong);

    /// <summary>Sends a request to one broker.</summary>
    /// <param name="mayTakeLong">Whether the broker may hold the request, so that a slow response is no sign of failure.</param>
    /// <exception cref="BrokerException">The response was lost, or the broker lacks the API (UnsupportedVersion).</exception>
    public async Task<T> RequestAsync<T>(
        KafkaConnection broker, Func<KafkaConnection, Task<T>> request, CancellationToken ct, bool mayTakeLong = false)
    {
        var responseTimeout = mayTakeLong || !Options.WaitsForBrokers ? Timeout.InfiniteTimeSpan : Options.ConnectTimeout;
        _currentCall.Value?.MarkSent(broker);
        try
        {
            var response = await request(broker).WaitAsync(responseTimeout, Options.Clock, ct).ConfigureAwait(false);
            _router.Contacts.MarkResponded(broker.Address.ToString());
            return response;
        }
        catch (NotSupportedException missing)
        {
            throw new BrokerException(SessionError.UnsupportedVersion, false, $"Broker {broker.Address}: {missing.Message}", missing);
        }
        catch (Exception lost) when (lost is ConnectionLostException or TimeoutException)
        {
            broker.Dispose();
            _router.Contacts.Deprioritize(broker.Address.ToString());
            var reason = lost is TimeoutException ? $"no response within {responseTimeout.TotalSeconds} s"
                // A broker that is starting may have restarted while it executed the request, so report a closed connection.
                : mayTakeLong && lost.Message == KafkaConnection.Starting ? KafkaConnection.Closed
                : lost.Message;
            throw new BrokerException(SessionError.None, true, $"Broker {broker.Address}: {reason}", lost) { Reason = reason };
        }
    }

    public void Dispose() => _router.Dispose();

    /// <summary>A node of the previous release gets an extension request in the form that it knows.</summary>
    private static Task<T> SendAsync<T>(KafkaConnection broker, IRequest request, Func<int, byte[]>? buffer)
        where T : IResponse
    {
        return broker.Versions.Choose(request.Api) is null && PreviousReleaseRequests.Wrap(request) is { } wrapper
            ? SendWrappedAsync(wrapper)
            : broker.RequestAsync<T>(request, responseBuffer: buffer);

        async Task<T> SendWrappedAsync(DescribeClusterRequest wrapped)
        {
            var response = await broker.RequestAsync<DescribeClusterResponse>(wrapped, responseBuffer: buffer).ConfigureAwait(false);
            return (T)PreviousReleaseRequests.Unwrap(request.Api, response);
        }
    }

    private async Task<KafkaConnection> ConnectAsync(BrokerAddress address, CancellationToken ct)
    {
        try
        {
            return await _router.ConnectAsync(address).WaitAsync(ct).ConfigureAwait(false);
        }
        catch (ConnectionLostException lost)
        {
            throw new BrokerException(SessionError.None, true, $"Broker {address}: {lost.Message}", lost)
            {
                Reason = lost.Message,
                WasNotSent = true,
            };
        }
    }
}
