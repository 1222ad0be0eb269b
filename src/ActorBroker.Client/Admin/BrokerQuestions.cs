using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Puts single questions to the brokers of a cluster: finds who has to answer, and asks again what may pass. Without an actor system:
/// an answer is there before one would be.</summary>
/// <remarks>Any thread. One connection to each broker that was needed, opened when it is.</remarks>
internal sealed class BrokerQuestions : IDisposable
{
    /// <summary>So long it may take until the others lead what a node did that has just ended, and say so.</summary>
    private static readonly TimeSpan TakeOverWithin = TimeSpan.FromSeconds(10);

    private readonly ImmutableArray<BrokerAddress> _contacts;
    private readonly ConcurrentDictionary<BrokerAddress, Lazy<Task<KafkaConnection>>> _connections = [];
    private readonly ConcurrentDictionary<BrokerAddress, long> _lostAt = [];    // where a question had no answer, and when
    private readonly CancellationTokenSource _closed = new();
    private readonly FirstContact _firstContact;
    private ImmutableDictionary<int, BrokerAddress> _nodes = ImmutableDictionary<int, BrokerAddress>.Empty;
    private BrokerAddress? _last;    // that answered: it knows of what was done there
    private int _asked;    // questions that were put to a broker, by all calls

    /// <exception cref="ArgumentException">No contact point, or one that is no address.</exception>
    public BrokerQuestions(AdminOptions options)
    {
        Options = options;
        FreshTopics = new FreshTopics(options.Clock);
        _firstContact = options.FirstContact ?? new FirstContact(options.FirstContactTimeout);
        Func<string, BrokerAddress?> parse = options.Network is AkkaContactNetwork ? BrokerAddress.ParseContactPoint : BrokerAddress.Parse;
        _contacts = [.. options.ContactPoints.Select(point => parse(point)
            ?? throw new ArgumentException($"\"{point}\" is not a broker address: write \"host:port\".", nameof(options)))];
        if (_contacts.IsEmpty)
        {
            throw new ArgumentException("There is no contact point: name a broker to begin with, such as \"localhost:9092\".", nameof(options));
        }
    }

    public AdminOptions Options { get; }

    public FreshTopics FreshTopics { get; }

    /// <summary>Carries out the steps of a call, again while what stands in their way may pass, until its time is over.</summary>
    /// <param name="failure">What has not happened then, as a sentence begins.</param>
    /// <param name="timeout">For all attempts; null: that of the options.</param>
    /// <param name="isChange">What a broker did not finish in time is not begun again behind the caller's back; and where its answer is missing, the caller hears that it may be done.</param>
    public async Task<T> TryAsync<T>(string failure, Func<CancellationToken, Task<T>> steps, TimeSpan? timeout, CancellationToken ct, bool isChange = false)
    {
        var patience = timeout ?? Options.RequestTimeout;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(patience, TimeSpan.Zero, nameof(timeout));
        using var time = new CancellationTokenSource(patience, Options.Clock);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(time.Token, _closed.Token, ct);
        BrokerException? last = null;
        var begun = Options.Clock.GetTimestamp();
        var askedBefore = Volatile.Read(ref _asked);
        try
        {
            for (var pause = TimeSpan.Zero; ;)
            {
                end.Token.ThrowIfCancellationRequested();
                try
                {
                    return await steps(end.Token).ConfigureAwait(false);
                }
                catch (BrokerException refused) when (MayPass(refused, last is null, isChange) || (IsNodeLost(refused) && Options.Clock.GetElapsedTime(begun) < TakeOverWithin))
                {
                    last = refused;
                }

                pause = Options.Backoff.After(pause);
                if (last is BrokerUnavailableException && _firstContact.IsGivenUp(Options.Clock.GetElapsedTime(begun) + pause))
                {
                    throw last;
                }

                await Task.Delay(pause, Options.Clock, end.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw _closed.IsCancellationRequested ? new ClientClosedException($"{failure}: the client has ended.")
                : isChange && WasHeard() ? InDoubt(failure, last)
                : last is BrokerUnavailableException nobody && !WasHeard() ? new BrokerUnavailableException(nobody.Message, nobody) { Reason = nobody.Reason, WasNeverAvailable = nobody.WasNeverAvailable }
                : TimedOut($"{failure} within {patience.TotalSeconds} s{(last is null ? "" : ": ")}{last?.Message}", last);
        }
        catch (BrokerException lost) when (isChange && lost is { Error: SessionError.None, IsRetriable: true } && WasHeard())
        {
            throw InDoubt(failure, lost);
        }
        catch (Exception wrong) when (wrong is ArgumentOutOfRangeException or InvalidOperationException or KeyNotFoundException)
        {
            throw new BrokerException(SessionError.None, false, $"{failure}: the broker's response leaves something out.", wrong);
        }

        // That no broker answers says that nothing was done, which is not known once one may have heard the question.
        bool WasHeard() => Volatile.Read(ref _asked) != askedBefore;
    }

    /// <summary>The metadata of any broker. For an unknown topic it asks the controller, and waits if the topic is fresh.</summary>
    /// <param name="topics">Null: all topics.</param>
    /// <param name="mayCreate">Brokers that create topics by themselves create those that are missing.</param>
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
        var response = await AskAsync<MetadataResponse>(broker, new MetadataRequest
        {
            Topics = topics?.Select(name => new MetadataRequest.MetadataRequestTopic { Name = name }).ToList(),
            AllowAutoTopicCreation = mayCreate,
        }, end).ConfigureAwait(false);
        Volatile.Write(ref _nodes, response.Brokers.ToImmutableDictionary(node => node.NodeId, node => new BrokerAddress(node.Host, node.Port)));
        return response;
    }

    /// <summary>A connection to whichever broker answers.</summary>
    /// <exception cref="BrokerUnavailableException">None does.</exception>
    public async Task<KafkaConnection> ToAnyAsync(CancellationToken end)
    {
        BrokerException? failure = null;
        List<(string Address, string Reason)> tried = [];
        IEnumerable<BrokerAddress> last = Volatile.Read(ref _last) is { } good ? [good] : [];
        foreach (var address in last.Concat(_contacts).Concat(Volatile.Read(ref _nodes).Values).Distinct().OrderBy(address => _lostAt.GetValueOrDefault(address)))
        {
            try
            {
                return await ToAsync(address, end).ConfigureAwait(false);
            }
            catch (BrokerException lost)
            {
                tried.Add((address.ToString(), lost.Reason));
                failure = failure is null || IsHopeless(failure) ? lost : failure;
            }
        }

        throw new BrokerUnavailableException(BrokerUnavailableException.Describe(tried), failure!.InnerException)
        {
            Reason = failure.Reason,
            WasNeverAvailable = !_firstContact.WasMade,
        };
    }

    /// <summary>A connection to the broker that decides on topics and moves, or to any while none is known.</summary>
    public async Task<KafkaConnection> ToControllerAsync(CancellationToken end)
    {
        var controller = (await MetadataAsync([], end).ConfigureAwait(false)).ControllerId;
        return await (Volatile.Read(ref _nodes).ContainsKey(controller) ? ToNodeAsync(new NodeId(controller), end) : ToAnyAsync(end)).ConfigureAwait(false);
    }

    /// <summary>A connection to a node of the last metadata.</summary>
    /// <exception cref="BrokerException">It cannot be reached.</exception>
    public Task<KafkaConnection> ToNodeAsync(NodeId node, CancellationToken end) => Volatile.Read(ref _nodes).TryGetValue(node.Value, out var address)
        ? ToAsync(address, end)
        : throw new BrokerException(SessionError.LeaderNotAvailable, $"Node {node} is not in the cluster now.");

    /// <summary>A connection to the broker that keeps a group.</summary>
    public Task<KafkaConnection> ToCoordinatorAsync(string group, CancellationToken end) =>
        ToCoordinatorAsync(new FindCoordinatorRequest { Key = group }, $"Could not reach the coordinator of group '{group}'", end);

    /// <summary>A connection to the broker that decides on the transactions of a transactional id.</summary>
    public Task<KafkaConnection> ToTransactionCoordinatorAsync(string transactionalId, CancellationToken end) =>
        ToCoordinatorAsync(new FindCoordinatorRequest { Key = transactionalId, KeyType = 1 }, $"Could not reach the coordinator of transactional id '{transactionalId}'", end);

    private async Task<KafkaConnection> ToCoordinatorAsync(FindCoordinatorRequest request, string failure, CancellationToken end)
    {
        var any = await ToAnyAsync(end).ConfigureAwait(false);
        var found = await AskAsync<FindCoordinatorResponse>(any, request, end).ConfigureAwait(false);
        Refusal.ThrowIf(found.ErrorCode, failure, found.ErrorMessage);
        return await ToAsync(new BrokerAddress(found.Host, found.Port), end).ConfigureAwait(false);
    }

    /// <inheritdoc cref="AskAsync{T}(KafkaConnection, Func{KafkaConnection, Task{T}}, CancellationToken, bool)"/>
    public Task<T> AskAsync<T>(KafkaConnection broker, IRequest request, CancellationToken end, bool mayTakeLong = false)
        where T : IResponse => AskAsync(broker, connection => connection.AskAsync<T>(request), end, mayTakeLong);

    /// <summary>Asks one broker.</summary>
    /// <param name="mayTakeLong">Brokers answer this only when something is done: silence says nothing.</param>
    /// <exception cref="BrokerException">No answer came, or the broker does not know the question (UnsupportedVersion).</exception>
    public async Task<T> AskAsync<T>(KafkaConnection broker, Func<KafkaConnection, Task<T>> question, CancellationToken end, bool mayTakeLong = false)
    {
        var silenceMax = mayTakeLong || !Options.WaitsForBrokers ? Timeout.InfiniteTimeSpan : Options.ConnectTimeout;
        Interlocked.Increment(ref _asked);
        try
        {
            var answer = await question(broker).WaitAsync(silenceMax, Options.Clock, end).ConfigureAwait(false);
            Volatile.Write(ref _last, broker.Address);
            _lostAt.TryRemove(broker.Address, out _);
            return answer;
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
            var reason = lost is TimeoutException ? $"no answer within {silenceMax.TotalSeconds} s"
                : mayTakeLong && lost.Message == KafkaConnection.Starting ? KafkaConnection.Closed    // or it has ended while it did it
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
                opened => opened.Result.Dispose(), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
        }
    }

    private static BrokerTimeoutException TimedOut(string message, BrokerException? last) =>
        new(message, last is null or { Error: SessionError.None } ? SessionError.TimedOut : last.Error, last);

    private static BrokerTimeoutException InDoubt(string failure, BrokerException? last) => TimedOut(
        last switch
        {
            null => $"{failure}, or only the response was lost: check whether it was done",
            { Error: not SessionError.None, Reason: not "" } => $"{failure}, or that is not known yet: {last.Reason}",    // a broker's own words say what to do
            _ => $"{failure}, or only the response was lost: check whether it was done. {last.Message}",
        },
        last);

    private static bool IsHopeless(BrokerException failure) => failure.InnerException is ConnectionLostException { IsHopeless: true };

    private bool MayPass(BrokerException refused, bool isFirst, bool isChange) => refused.Error switch
    {
        SessionError.None => refused.IsRetriable && (Options.WaitsForBrokers || refused.Reason == KafkaConnection.Starting) && !IsHopeless(refused),
        SessionError.UnknownTopicOrPartition => isFirst && Options.WaitsForBrokers,    // just created, perhaps: the news has not reached that broker
        SessionError.TimedOut => !isChange,
        _ => refused.IsRetriable,
    };

    /// <summary>One node cannot be reached, where another had sent the question; it has not heard it.</summary>
    private static bool IsNodeLost(BrokerException refused) =>
        refused is { Error: SessionError.None, InnerException: ConnectionLostException { IsHopeless: false }, IsUnheard: true } and not BrokerUnavailableException;

    private Task<KafkaConnection> ToAsync(BrokerAddress address, CancellationToken end)
    {
        if (_connections.TryGetValue(address, out var old) && (old.Value.IsFaulted || (old.Value.IsCompletedSuccessfully && old.Value.Result.Ended.IsCompleted)))
        {
            _connections.TryRemove(KeyValuePair.Create(address, old));
        }

        return _connections.GetOrAdd(address, at => new Lazy<Task<KafkaConnection>>(() => OpenAsync(at))).Value.WaitAsync(end);
    }

    private async Task<KafkaConnection> OpenAsync(BrokerAddress address)
    {
        using var patience = new CancellationTokenSource(Options.ConnectTimeout, Options.Clock);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, _closed.Token);
        try
        {
            var connection = await KafkaConnection.OpenAsync(Options.Network ?? SocketNetwork.Instance, address, Options.ClientId, Options.Security, end.Token).ConfigureAwait(false);
            _firstContact.Make();
            return connection;
        }
        catch (ConnectionLostException lost)
        {
            throw new BrokerException(SessionError.None, true, $"Broker {address}: {lost.Message}", lost) { Reason = lost.Message, IsUnheard = true };
        }
    }
}
