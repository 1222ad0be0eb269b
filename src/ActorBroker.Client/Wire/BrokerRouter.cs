using System.Collections.Concurrent;

namespace ActorBroker.Client.Wire;

/// <summary>How a <see cref="RetryingCall"/> reaches brokers: the order in which to try them, and one shared connection to each. A
/// connection is opened on first use, and again after it has closed.</summary>
/// <remarks>Thread-safe, and needs no actor system. The admin client has a router of its own: a broker responds in request order, so a slow
/// admin request would delay the heartbeats of consumers.</remarks>
internal sealed class BrokerRouter(ConnectionFactory factory, ContactList contacts, FirstContact firstContact) : IDisposable
{
    private readonly ConcurrentDictionary<BrokerAddress, Lazy<Task<KafkaConnection>>> _connections = [];
    private readonly CancellationTokenSource _closed = new();

    /// <summary>For connections that are not shared.</summary>
    public ConnectionFactory Factory => factory;

    public ContactList Contacts => contacts;

    public FirstContact FirstContact => firstContact;

    /// <summary>Cancelled when the router is disposed.</summary>
    public CancellationToken Closed => _closed.Token;

    /// <summary>Returns the broker's connection. Concurrent callers share one attempt to open it.</summary>
    /// <exception cref="ConnectionLostException">The connection could not be opened.</exception>
    public Task<KafkaConnection> ConnectAsync(BrokerAddress address)
    {
        if (_connections.TryGetValue(address, out var pooled) && IsBroken(pooled.Value))
        {
            _connections.TryRemove(KeyValuePair.Create(address, pooled));
        }

        return _connections.GetOrAdd(address, key => new Lazy<Task<KafkaConnection>>(() => OpenAsync(key))).Value;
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

    private static bool IsBroken(Task<KafkaConnection> connection) =>
        connection.IsFaulted || (connection.IsCompletedSuccessfully && connection.Result.Ended.IsCompleted);

    private async Task<KafkaConnection> OpenAsync(BrokerAddress address)
    {
        var connection = await factory.OpenAsync(address, Closed).ConfigureAwait(false);
        firstContact.MarkEstablished();
        return connection;
    }
}
