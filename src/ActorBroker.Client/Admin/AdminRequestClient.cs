using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Routes and retries the requests of <see cref="BrokerAdmin"/> and of transactions. It needs no actor system, so a tool gets its
/// response sooner than one could start.</summary>
/// <remarks>Thread-safe. It keeps one connection per broker, opened on first use.</remarks>
internal sealed class AdminRequestClient : IDisposable
{
    /// <summary>How long a failover may take to appear in the metadata. Even a fail-fast call waits this long for an unreachable node's
    /// successor.</summary>
    private static readonly TimeSpan FailoverTime = TimeSpan.FromSeconds(10);

    private readonly ImmutableArray<BrokerAddress> _contacts;
    private readonly ConcurrentDictionary<BrokerAddress, Lazy<Task<KafkaConnection>>> _connections = [];
    private readonly ConcurrentDictionary<BrokerAddress, long> _lostAt = [];    // when each address last lost a response
    private readonly CancellationTokenSource _closed = new();
    private readonly ConnectionFactory _factory;
    private readonly FirstContact _firstContact;
    private ImmutableDictionary<int, BrokerAddress> _nodes = ImmutableDictionary<int, BrokerAddress>.Empty;
    private BrokerAddress? _last;    // the last broker to respond, whose metadata includes the changes made there
    private int _sent;    // the number of requests sent by all calls

    /// <exception cref="ArgumentException">There are no contact points, or one is not a valid address.</exception>
    public AdminRequestClient(AdminOptions options)
    {
        Options = options;
        FreshTopics = new FreshTopics(options.Clock);
        _factory = new ConnectionFactory(
            options.Network ?? SocketNetwork.Instance, options.Clock, options.ClientId, options.Security, options.ConnectTimeout);
        _firstContact = options.FirstContact ?? new FirstContact(options.FirstContactTimeout);
        Func<string, BrokerAddress?> parse = options.Network is AkkaContactNetwork ? BrokerAddress.ParseContactPoint : BrokerAddress.Parse;
        _contacts = [.. options.ContactPoints.Select(point => parse(point)
            ?? throw new ArgumentException($"\"{point}\" is not a broker address: write \"host:port\".", nameof(options)))];
        if (_contacts.IsEmpty)
        {
            throw new ArgumentException(
                "There is no contact point: name a broker to begin with, such as \"localhost:9092\".", nameof(options));
        }
    }

    public AdminOptions Options { get; }

    public FreshTopics FreshTopics { get; }

    /// <summary>Runs a call, repeating it after retriable errors until its timeout.</summary>
    /// <param name="failure">The start of the error message.</param>
    /// <param name="timeout">Covers all attempts; null for the default of the options.</param>
    /// <param name="isChange">Whether the call changes cluster state. A broker-side timeout is then not retried, and a lost response is
    /// reported as an unknown outcome.</param>
    public async Task<T> RetryAsync<T>(
        string failure, Func<CancellationToken, Task<T>> steps, TimeSpan? timeout, CancellationToken ct, bool isChange = false)
    {
        var limit = timeout ?? Options.RequestTimeout;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(limit, TimeSpan.Zero, nameof(timeout));
        using var time = new CancellationTokenSource(limit, Options.Clock);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(time.Token, _closed.Token, ct);
        BrokerException? last = null;
        var begun = Options.Clock.GetTimestamp();
        var retries = new RetrySchedule(Options.Backoff, _firstContact);
        var sentBefore = Volatile.Read(ref _sent);
        try
        {
            while (true)
            {
                end.Token.ThrowIfCancellationRequested();
                try
                {
                    return await steps(end.Token).ConfigureAwait(false);
                }
                catch (BrokerException refused)
                    when (ShouldRetry(refused, last is null, isChange)
                        || (IsNodeLost(refused) && Options.Clock.GetElapsedTime(begun) < FailoverTime))
                {
                    last = refused;
                }

                var pause = retries.Next(Options.Clock.GetElapsedTime(begun), last is BrokerUnavailableException) ?? throw last;
                await Task.Delay(pause, Options.Clock, end.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            if (_closed.IsCancellationRequested)
            {
                throw new ClientClosedException($"{failure}: the client has ended.");
            }

            if (isChange && WasSent())
            {
                throw InDoubt(failure, last);
            }

            if (last is BrokerUnavailableException unavailable && !WasSent())
            {
                throw new BrokerUnavailableException(unavailable.Message, unavailable)
                {
                    Reason = unavailable.Reason,
                    WasNeverAvailable = unavailable.WasNeverAvailable,
                };
            }

            throw TimedOut($"{failure} within {limit.TotalSeconds} s{(last is null ? "" : ": ")}{last?.Message}", last);
        }
        catch (BrokerException lost) when (isChange && lost is { Error: SessionError.None, IsRetriable: true } && WasSent())
        {
            throw InDoubt(failure, lost);
        }
        catch (Exception wrong) when (wrong is ArgumentOutOfRangeException or InvalidOperationException or KeyNotFoundException)
        {
            throw new BrokerException(SessionError.None, false, $"{failure}: the broker's response leaves something out.", wrong);
        }

        // BrokerUnavailableException promises that nothing was done, which is unknown once a request has been sent.
        bool WasSent() => Volatile.Read(ref _sent) != sentBefore;
    }

    /// <summary>Fetches metadata from any broker. For an unknown topic it also tries the controller, and waits if the topic is
    /// fresh.</summary>
    /// <param name="topics">Null: all topics.</param>
    /// <param name="mayCreate">Whether to allow topic auto-creation.</param>
    public async Task<MetadataResponse> MetadataAsync(IEnumerable<string>? topics, CancellationToken end, bool mayCreate = false)
    {
        string[]? names = topics is null ? null : [.. topics];
        for (var pause = Options.Backoff.Min; ; pause = Options.Backoff.After(pause))
        {
            var response = await MetadataOfAsync(await ToAnyAsync(end).ConfigureAwait(false), names, mayCreate, end).ConfigureAwait(false);
            if (mayCreate || !response.Topics.Exists(IsUnknown))
            {
                return response;
            }

            var hasController = response.Brokers.Exists(node => node.NodeId == response.ControllerId);
            if (hasController)
            {
                var controller = await ToNodeAsync(new NodeId(response.ControllerId), end).ConfigureAwait(false);
                response = await MetadataOfAsync(controller, names, mayCreate, end).ConfigureAwait(false);
            }

            if (!response.Topics.Exists(topic => IsUnknown(topic) && FreshTopics.MayBeUnknown(topic.Name ?? "", hasController)))
            {
                return response;
            }

            await Task.Delay(pause, Options.Clock, end).ConfigureAwait(false);
        }

        static bool IsUnknown(MetadataResponse.MetadataResponseTopic topic) =>
            topic.ErrorCode == (short)Kafka.ErrorCode.UnknownTopicOrPartition;
    }

    private async Task<MetadataResponse> MetadataOfAsync(KafkaConnection broker, string[]? topics, bool mayCreate, CancellationToken end)
    {
        var response = await RequestAsync<MetadataResponse>(broker, MetadataRequests.RequestFor(topics, mayCreate), end).ConfigureAwait(
            false);
        Volatile.Write(
            ref _nodes, response.Brokers.ToImmutableDictionary(node => node.NodeId, node => new BrokerAddress(node.Host, node.Port)));
        return response;
    }

    /// <summary>Connects to any reachable broker.</summary>
    /// <exception cref="BrokerUnavailableException">None is reachable.</exception>
    public async Task<KafkaConnection> ToAnyAsync(CancellationToken end)
    {
        BrokerException? failure = null;
        List<(string Address, string Reason)> tried = [];
        IEnumerable<BrokerAddress> last = Volatile.Read(ref _last) is { } good ? [good] : [];
        foreach (var address in last.Concat(_contacts).Concat(Volatile.Read(ref _nodes).Values).Distinct()
            .OrderBy(address => _lostAt.GetValueOrDefault(address)))
        {
            try
            {
                return await ToAsync(address, end).ConfigureAwait(false);
            }
            catch (BrokerException lost)
            {
                tried.Add((address.ToString(), lost.Reason));
                failure = failure is null || IsPermanent(failure) ? lost : failure;
            }
        }

        throw new BrokerUnavailableException(BrokerUnavailableException.Describe(tried), failure!.InnerException)
        {
            Reason = failure.Reason,
            WasNeverAvailable = !_firstContact.WasMade,
        };
    }

    /// <summary>Connects to the controller, or to any broker while it is unknown.</summary>
    public async Task<KafkaConnection> ToControllerAsync(CancellationToken end)
    {
        var controller = (await MetadataAsync([], end).ConfigureAwait(false)).ControllerId;
        return await (Volatile.Read(ref _nodes).ContainsKey(controller) ? ToNodeAsync(new NodeId(controller), end) : ToAnyAsync(end))
            .ConfigureAwait(false);
    }

    /// <summary>Connects to a node of the latest metadata.</summary>
    /// <exception cref="BrokerException">It cannot be reached.</exception>
    public Task<KafkaConnection> ToNodeAsync(NodeId node, CancellationToken end) =>
        Volatile.Read(ref _nodes).TryGetValue(node.Value, out var address)
        ? ToAsync(address, end)
        : throw new BrokerException(SessionError.LeaderNotAvailable, $"Node {node} is not in the cluster now.");

    /// <summary>Connects to a group's coordinator.</summary>
    public Task<KafkaConnection> ToCoordinatorAsync(string group, CancellationToken end) =>
        ToCoordinatorAsync(new FindCoordinatorRequest { Key = group }, $"Could not reach the coordinator of group '{group}'", end);

    /// <summary>Connects to the coordinator of a transactional ID.</summary>
    public Task<KafkaConnection> ToTransactionCoordinatorAsync(string transactionalId, CancellationToken end) =>
        ToCoordinatorAsync(
            new FindCoordinatorRequest { Key = transactionalId, KeyType = 1 },
            $"Could not reach the coordinator of transactional id '{transactionalId}'", end);

    private async Task<KafkaConnection> ToCoordinatorAsync(FindCoordinatorRequest request, string failure, CancellationToken end)
    {
        var any = await ToAnyAsync(end).ConfigureAwait(false);
        var found = await RequestAsync<FindCoordinatorResponse>(any, request, end).ConfigureAwait(false);
        KafkaErrors.ThrowIf(found.ErrorCode, failure, found.ErrorMessage);
        return await ToAsync(new BrokerAddress(found.Host, found.Port), end).ConfigureAwait(false);
    }

    /// <inheritdoc cref="RequestAsync{T}(KafkaConnection, Func{KafkaConnection, Task{T}}, CancellationToken, bool)"/>
    public Task<T> RequestAsync<T>(KafkaConnection broker, IRequest request, CancellationToken end, bool mayTakeLong = false)
        where T : IResponse => RequestAsync(broker, connection => connection.RequestAsync<T>(request), end, mayTakeLong);

    /// <summary>Sends a request to one broker.</summary>
    /// <param name="mayTakeLong">Whether the broker may hold the request, so that a slow response is no sign of failure.</param>
    /// <exception cref="BrokerException">The response was lost, or the broker lacks the API (UnsupportedVersion).</exception>
    public async Task<T> RequestAsync<T>(
        KafkaConnection broker, Func<KafkaConnection, Task<T>> request, CancellationToken end, bool mayTakeLong = false)
    {
        var responseTimeout = mayTakeLong || !Options.WaitsForBrokers ? Timeout.InfiniteTimeSpan : Options.ConnectTimeout;
        Interlocked.Increment(ref _sent);
        try
        {
            var response = await request(broker).WaitAsync(responseTimeout, Options.Clock, end).ConfigureAwait(false);
            Volatile.Write(ref _last, broker.Address);
            _lostAt.TryRemove(broker.Address, out _);
            return response;
        }
        catch (NotSupportedException missing)
        {
            throw new BrokerException(SessionError.UnsupportedVersion, false, $"Broker {broker.Address}: {missing.Message}", missing);
        }
        catch (Exception lost) when (lost is ConnectionLostException or TimeoutException)
        {
            broker.Dispose();
            Interlocked.CompareExchange(ref _last, null, broker.Address);
            _lostAt[broker.Address] = Options.Clock.GetTimestamp();
            var reason = lost is TimeoutException ? $"no response within {responseTimeout.TotalSeconds} s"
                // It may have stopped while executing the request.
                : mayTakeLong && lost.Message == KafkaConnection.Starting ? KafkaConnection.Closed
                : lost.Message;
            throw new BrokerException(SessionError.None, true, $"Broker {broker.Address}: {reason}", lost) { Reason = reason };
        }
    }

    public void Dispose()
    {
        _closed.Cancel();
        foreach (var connection in _connections.Values)
        {
            connection.Value.ContinueWith(
                opened => opened.Result.Dispose(), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion,
                TaskScheduler.Default);
        }
    }

    private static BrokerTimeoutException TimedOut(string message, BrokerException? last) =>
        new(message, last is null or { Error: SessionError.None } ? SessionError.TimedOut : last.Error, last);

    private static BrokerTimeoutException InDoubt(string failure, BrokerException? last) => TimedOut(
        last switch
        {
            null => $"{failure}, or only the response was lost: check whether it was done",
            // The broker's message has the remedy.
            { Error: not SessionError.None, Reason: not "" } => $"{failure}, or that is not known yet: {last.Reason}",
            _ => $"{failure}, or only the response was lost: check whether it was done. {last.Message}",
        },
        last);

    private static bool IsPermanent(BrokerException failure) => failure.InnerException is ConnectionLostException { IsPermanent: true };

    private bool ShouldRetry(BrokerException refused, bool isFirst, bool isChange) => refused.Error switch
    {
        SessionError.None =>
            refused.IsRetriable && (Options.WaitsForBrokers || refused.Reason == KafkaConnection.Starting) && !IsPermanent(refused),
        // The topic may be new, and that broker's metadata stale.
        SessionError.UnknownTopicOrPartition => isFirst && Options.WaitsForBrokers,
        SessionError.TimedOut => !isChange,
        _ => refused.IsRetriable,
    };

    /// <summary>Whether the request was routed to a node that is unreachable, and so was never sent.</summary>
    private static bool IsNodeLost(BrokerException refused) =>
        refused is { Error: SessionError.None, InnerException: ConnectionLostException { IsPermanent: false }, WasNotSent: true }
            and not BrokerUnavailableException;

    private Task<KafkaConnection> ToAsync(BrokerAddress address, CancellationToken end)
    {
        if (_connections.TryGetValue(address, out var old)
            && (old.Value.IsFaulted || (old.Value.IsCompletedSuccessfully && old.Value.Result.Ended.IsCompleted)))
        {
            _connections.TryRemove(KeyValuePair.Create(address, old));
        }

        return _connections.GetOrAdd(address, at => new Lazy<Task<KafkaConnection>>(() => OpenAsync(at))).Value.WaitAsync(end);
    }

    private async Task<KafkaConnection> OpenAsync(BrokerAddress address)
    {
        try
        {
            var connection = await _factory.OpenAsync(address, _closed.Token).ConfigureAwait(false);
            _firstContact.Make();
            return connection;
        }
        catch (ConnectionLostException lost)
        {
            throw new BrokerException(
                SessionError.None, true, $"Broker {address}: {lost.Message}", lost)
            { Reason = lost.Message, WasNotSent = true };
        }
    }
}
