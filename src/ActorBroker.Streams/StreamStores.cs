using System.Net;
using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Streams.Queries;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams;

/// <summary>Interactive queries on a running topology's tables. Any instance forwards a query to the partition's current owner, which
/// returns committed state.</summary>
/// <remarks>Each run of a topology needs its own object: see <see cref="StreamOptions.Stores"/>. It also serves HTTP requests: GET
/// /stores/NAME?key=KEY and ?from=KEY&amp;to=KEY&amp;limit=100.</remarks>
public sealed class StreamStores
{
    /// <summary>The maximum number of keys in one response.</summary>
    internal const int PageMax = 10_000;

    private const int Page = 1000;
    private const int FirstPort = 9700;
    private readonly string _host;
    private readonly int _port;
    private readonly string? _advertised;
    private readonly TimeSpan _timeout;
    private volatile Run? _run;
    private volatile StoreReader? _reader;

    /// <param name="listen">Bind address as host:port; port 0 takes the first free one from 9700. See <see cref="Credential"/>.</param>
    /// <param name="advertise">The host:port that other instances connect to; by default the bind address. If the host differs,
    /// <paramref name="listen"/> must use 0.0.0.0.</param>
    /// <param name="timeout">Time that a query waits during a rebalance. Default: 10 s.</param>
    public StreamStores(string listen = "127.0.0.1:0", string? advertise = null, TimeSpan? timeout = null)
    {
        var at = (listen ?? "").LastIndexOf(':');
        if (at < 1 || !ushort.TryParse(listen.AsSpan(at + 1), out var port))
        {
            throw new ArgumentException($"'{listen}' is not a host:port, such as 127.0.0.1:{FirstPort}.", nameof(listen));
        }

        (_host, _port, _advertised, _timeout) = (listen![..at], port, advertise, timeout ?? TimeSpan.FromSeconds(10));
    }

    /// <summary>The user and password that HTTP clients must send (Basic authentication), the same on all instances. It is
    /// required to listen beyond the loopback address.</summary>
    /// <exception cref="ArgumentException">The password is empty, or the user name has a colon.</exception>
    public NetworkCredential? Credential
    {
        get;
        init => field = value is null || (value.Password.Length > 0 && !value.UserName.Contains(':', StringComparison.Ordinal))
            ? value
            : throw new ArgumentException("The credential needs a password, and a user name without a colon.", nameof(value));
    }

    /// <summary>The advertised host:port; null while the topology is not running.</summary>
    public string? Address => _run?.Address;

    /// <summary>Looks up a key.</summary>
    /// <returns>Whether the table has the key, and its value.</returns>
    /// <exception cref="BrokerTimeoutException">No instance has the key's partition ready.</exception>
    /// <exception cref="InvalidOperationException">The topology is not running with this object.</exception>
    public async Task<(bool IsFound, TValue? Value)> GetAsync<TKey, TValue>(
        EventTable<TKey, TValue> table, TKey key, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(table);
        ArgumentNullException.ThrowIfNull(key);
        return await GetAsync(table.Store, table.Changes.Key.Write(key)!, ct).ConfigureAwait(false) is { } value
            ? (true, table.Value.Read(value))
            : default;
    }

    /// <summary>Returns the entries in an inclusive key range, ordered by serialized key.</summary>
    /// <inheritdoc cref="GetAsync{TKey, TValue}(EventTable{TKey, TValue}, TKey, CancellationToken)" path="/exception"/>
    public IAsyncEnumerable<KeyValuePair<TKey, TValue>> RangeAsync<TKey, TValue>(
        EventTable<TKey, TValue> table, TKey from, TKey to, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(table);
        var (first, last) = (table.Changes.Key.Write(from)!, table.Changes.Key.Write(to)!);
        return IsInOrder(first, last)
            ? ReadAsync(table, first, After(last), ct)
            : throw new ArgumentException(OrderRule($"{from}", $"{to}"), nameof(to));
    }

    /// <summary>Returns all entries, ordered by serialized key. Concurrent changes may or may not appear.</summary>
    /// <inheritdoc cref="GetAsync{TKey, TValue}(EventTable{TKey, TValue}, TKey, CancellationToken)" path="/exception"/>
    public IAsyncEnumerable<KeyValuePair<TKey, TValue>> AllAsync<TKey, TValue>(
        EventTable<TKey, TValue> table, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(table);
        return ReadAsync(table, [], null, ct);
    }

    /// <summary>Serves queries and tracks the other members, until the result is disposed.</summary>
    /// <param name="topics">The stores' topics.</param>
    /// <exception cref="InvalidOperationException">Another run uses this object, the port cannot be bound, or it needs a
    /// credential.</exception>
    internal async Task<IAsyncDisposable> OpenAsync(
        Topology topology, IReadOnlyDictionary<string, TopicDescription> topics, BrokerClient client, TimeProvider clock)
    {
        if (_run is not null)
        {
            throw new InvalidOperationException(
                $"This {nameof(StreamStores)} is in use by another run of a topology: each run needs its own.");
        }

        var endpoint = await StoreEndpoint.OpenAsync(this, topology, _host, _port > 0 ? _port : FirstPort, triesMax: _port > 0 ? 1 : 1000)
            .ConfigureAwait(false);
        var router = new StoreRouter(
            this, topology, _advertised ?? endpoint.Address, endpoint, new MemberDirectory(topology, client, clock), _timeout, clock);
        _run = new Run(topology, topics, router.Address, router.QueryAsync);
        return router;
    }

    /// <summary>Called when the topology has stopped.</summary>
    internal void Close() => _run = null;

    /// <summary>Sets the reader of the local stores; null while no worker is running.</summary>
    internal void SetReader(StoreReader? reader) => _reader = reader;

    /// <summary>Executes a query against the local stores only.</summary>
    internal Task<IReadOnlyList<KeyValuePair<byte[], byte[]>>?> ReadLocalAsync(StoreQuery query) =>
        _reader?.Invoke(query) ?? Task.FromResult<IReadOnlyList<KeyValuePair<byte[], byte[]>>?>(null);

    internal async Task<byte[]?> GetAsync(StoreNode store, byte[] key, CancellationToken ct)
    {
        var run = Running;
        var partition = run.Topology.Partitioner.Choose(store.Topic, key, run.Topics[store.Topic].Partitions.Length);
        var found = await run.QueryAsync(new StoreQuery(store.Name, partition, key, After(key), 1), ct).ConfigureAwait(false);
        return found.Count == 0 ? null : found[0].Value;
    }

    /// <param name="end">Null for no upper bound.</param>
    internal async IAsyncEnumerable<KeyValuePair<byte[], byte[]>> ReadAsync(
        StoreNode store, byte[] from, byte[]? end, [EnumeratorCancellation] CancellationToken ct)
    {
        var run = Running;
        var next = new PriorityQueue<IAsyncEnumerator<KeyValuePair<byte[], byte[]>>, byte[]>(State.ByteOrder.Instance);
        try
        {
            for (var partition = 0; partition < run.Topics[store.Topic].Partitions.Length; partition++)
            {
                await EnqueueAsync(PartitionAsync(run, new StoreQuery(store.Name, partition, from, end, Page), ct).GetAsyncEnumerator(ct))
                    .ConfigureAwait(false);
            }

            while (next.TryDequeue(out var first, out _))
            {
                yield return first.Current;
                await EnqueueAsync(first).ConfigureAwait(false);
            }
        }
        finally
        {
            while (next.TryDequeue(out var rest, out _))
            {
                await rest.DisposeAsync().ConfigureAwait(false);
            }
        }

        async Task EnqueueAsync(IAsyncEnumerator<KeyValuePair<byte[], byte[]>> entries)
        {
            if (await entries.MoveNextAsync().ConfigureAwait(false))
            {
                next.Enqueue(entries, entries.Current.Key);
            }
            else
            {
                await entries.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private Run Running =>
        _run ?? throw new InvalidOperationException(
            $"The topology is not running: pass this object in {nameof(StreamOptions)}.{nameof(StreamOptions.Stores)}, and query while it "
                + "runs.");

    private async IAsyncEnumerable<KeyValuePair<TKey, TValue>> ReadAsync<TKey, TValue>(
        EventTable<TKey, TValue> table, byte[] from, byte[]? end, [EnumeratorCancellation] CancellationToken ct)
    {
        await foreach (var (key, value) in ReadAsync(table.Store, from, end, ct).ConfigureAwait(false))
        {
            yield return KeyValuePair.Create(table.Changes.Key.Read(key), table.Value.Read(value));
        }
    }

    private static async IAsyncEnumerable<KeyValuePair<byte[], byte[]>> PartitionAsync(
        Run run, StoreQuery query, [EnumeratorCancellation] CancellationToken ct)
    {
        for (var isMore = true; isMore;)
        {
            var page = await run.QueryAsync(query, ct).ConfigureAwait(false);
            foreach (var entry in page)
            {
                yield return entry;
            }

            isMore = page.Count == query.Limit;
            query = isMore ? query with { From = After(page[^1].Key) } : query;
        }
    }

    internal static bool IsInOrder(byte[] from, byte[] to) => State.ByteOrder.Instance.Compare(from, to) <= 0;

    internal static string OrderRule(string from, string to) =>
        $"{from} sorts after {to}: keys are in the order of their bytes, where negative numbers come after positive ones.";

    /// <summary>The smallest key that is greater than this one.</summary>
    internal static byte[] After(byte[] key) => [.. key, 0];

    /// <summary>The state of a running topology.</summary>
    /// <param name="Topics">The stores' topics.</param>
    /// <param name="QueryAsync">Routes a query to the partition's owner.</param>
    private sealed record Run(
        Topology Topology, IReadOnlyDictionary<string, TopicDescription> Topics, string Address,
        Func<StoreQuery, CancellationToken, Task<IReadOnlyList<KeyValuePair<byte[], byte[]>>>> QueryAsync);
}
