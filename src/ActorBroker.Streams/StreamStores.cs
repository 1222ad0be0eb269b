using System.Net;
using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Streams.Queries;
using ActorBroker.Streams.Tasks;
using Akka.Event;

namespace ActorBroker.Streams;

/// <summary>Interactive queries on a running topology's tables. Any instance forwards a query to the partition's current owner, which
/// returns committed state.</summary>
/// <remarks>Belongs to one run: see <see cref="StreamOptions.Stores"/>. Also serves GET /stores/NAME?key=KEY and
/// ?from=KEY&amp;to=KEY&amp;limit=100.</remarks>
public sealed class StreamStores
{
    /// <summary>Keys in one answer of a member.</summary>
    internal const int PageMax = 10_000;

    private const int Page = 1000;
    private const int FirstPort = 9700;
    private readonly string _host;
    private readonly int _port;
    private readonly string? _advertised;
    private readonly TimeSpan _patience;
    private volatile Run? _run;
    private volatile StoreReader? _reader;

    /// <param name="listen">Bind address as host:port; port 0 takes the first free one from 9700. See <see cref="Credential"/>.</param>
    /// <param name="advertise">host:port by which the others reach it; null: the same. Another name than that of <paramref name="listen"/> needs 0.0.0.0 there.</param>
    /// <param name="timeout">Time that a query waits during a rebalance. Default: 10 s.</param>
    public StreamStores(string listen = "127.0.0.1:0", string? advertise = null, TimeSpan? timeout = null)
    {
        var at = (listen ?? "").LastIndexOf(':');
        if (at < 1 || !ushort.TryParse(listen.AsSpan(at + 1), out var port))
        {
            throw new ArgumentException($"'{listen}' is not a host:port, such as 127.0.0.1:{FirstPort}.", nameof(listen));
        }

        (_host, _port, _advertised, _patience) = (listen![..at], port, advertise, timeout ?? TimeSpan.FromSeconds(10));
    }

    /// <summary>The user and password that HTTP clients must send (Basic authentication), the same on all instances. Default: none,
    /// and any client that reaches the port can read the tables.</summary>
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

    /// <summary>The value of a key.</summary>
    /// <returns>Not found: the table does not have the key.</returns>
    /// <exception cref="BrokerTimeoutException">No instance has the key's partition ready.</exception>
    /// <exception cref="InvalidOperationException">The topology does not run here.</exception>
    public async Task<(bool IsFound, TValue? Value)> GetAsync<TKey, TValue>(EventTable<TKey, TValue> table, TKey key, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(table);
        ArgumentNullException.ThrowIfNull(key);
        return await GetAsync(table.Store, table.Changes.Key.Write(key)!, ct).ConfigureAwait(false) is { } value ? (true, table.Value.Read(value)) : default;
    }

    /// <summary>Returns the entries in an inclusive key range, ordered by serialized key.</summary>
    /// <inheritdoc cref="GetAsync{TKey, TValue}(EventTable{TKey, TValue}, TKey, CancellationToken)" path="/exception"/>
    public IAsyncEnumerable<KeyValuePair<TKey, TValue>> RangeAsync<TKey, TValue>(EventTable<TKey, TValue> table, TKey from, TKey to, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(table);
        var (first, last) = (table.Changes.Key.Write(from)!, table.Changes.Key.Write(to)!);
        return IsInOrder(first, last) ? ReadAsync(table, first, After(last), ct) : throw new ArgumentException(OrderRule($"{from}", $"{to}"), nameof(to));
    }

    /// <summary>Returns all entries, ordered by serialized key. Concurrent changes may or may not appear.</summary>
    /// <inheritdoc cref="GetAsync{TKey, TValue}(EventTable{TKey, TValue}, TKey, CancellationToken)" path="/exception"/>
    public IAsyncEnumerable<KeyValuePair<TKey, TValue>> AllAsync<TKey, TValue>(EventTable<TKey, TValue> table, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(table);
        return ReadAsync(table, [], null, ct);
    }

    /// <summary>Listens, and finds the other members, until it is disposed.</summary>
    /// <param name="topics">Of its stores.</param>
    /// <exception cref="InvalidOperationException">It is used by another run, or cannot listen.</exception>
    internal async Task<IAsyncDisposable> OpenAsync(
        Topology topology, IReadOnlyDictionary<string, TopicDescription> topics, BrokerClient client, TimeProvider clock,
        ILoggingAdapter log)
    {
        if (_run is not null)
        {
            throw new InvalidOperationException($"Its {nameof(StreamStores)} belong to another run of a topology: each needs its own.");
        }

        var endpoint = await StoreEndpoint.OpenAsync(this, topology, _host, _port > 0 ? _port : FirstPort, triesMax: _port > 0 ? 1 : 1000)
            .ConfigureAwait(false);
        if (Credential is null && !endpoint.IsLoopback)
        {
            log.Warning(
                "Topology {0} serves its tables on {1} unauthenticated. Set StreamStores.Credential.", topology.Name, endpoint.Address);
        }

        var router = new StoreRouter(this, topology, _advertised ?? endpoint.Address, endpoint, new MemberDirectory(topology, client), _patience, clock);
        _run = new Run(topology, topics, router.Address, router.AskAsync);
        return router;
    }

    /// <summary>The topology does not run here any more.</summary>
    internal void Close() => _run = null;

    /// <summary>Who answers here; null: nobody.</summary>
    internal void Answer(StoreReader? reader) => _reader = reader;

    /// <summary>What this process has itself.</summary>
    internal Task<IReadOnlyList<KeyValuePair<byte[], byte[]>>?> ReadHereAsync(StoreQuery query) =>
        _reader?.Invoke(query) ?? Task.FromResult<IReadOnlyList<KeyValuePair<byte[], byte[]>>?>(null);

    internal async Task<byte[]?> GetAsync(StoreNode store, byte[] key, CancellationToken ct)
    {
        var run = Running;
        var partition = run.Topology.Partitioner.Choose(store.Topic, key, run.Topics[store.Topic].Partitions.Length);
        var found = await run.AskAsync(new StoreQuery(store.Name, partition, key, After(key), 1), ct).ConfigureAwait(false);
        return found.Count == 0 ? null : found[0].Value;
    }

    /// <param name="end">Null: to the last one.</param>
    internal async IAsyncEnumerable<KeyValuePair<byte[], byte[]>> ReadAsync(StoreNode store, byte[] from, byte[]? end, [EnumeratorCancellation] CancellationToken ct)
    {
        var run = Running;
        var next = new PriorityQueue<IAsyncEnumerator<KeyValuePair<byte[], byte[]>>, byte[]>(State.ByteOrder.Instance);
        try
        {
            for (var partition = 0; partition < run.Topics[store.Topic].Partitions.Length; partition++)
            {
                await EnqueueAsync(PartitionAsync(run, new StoreQuery(store.Name, partition, from, end, Page), ct).GetAsyncEnumerator(ct)).ConfigureAwait(false);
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

    private Run Running => _run ?? throw new InvalidOperationException($"The topology does not run here: pass this in {nameof(StreamOptions)}.{nameof(StreamOptions.Stores)}, and ask while it runs.");

    private async IAsyncEnumerable<KeyValuePair<TKey, TValue>> ReadAsync<TKey, TValue>(EventTable<TKey, TValue> table, byte[] from, byte[]? end, [EnumeratorCancellation] CancellationToken ct)
    {
        await foreach (var (key, value) in ReadAsync(table.Store, from, end, ct).ConfigureAwait(false))
        {
            yield return KeyValuePair.Create(table.Changes.Key.Read(key), table.Value.Read(value));
        }
    }

    private static async IAsyncEnumerable<KeyValuePair<byte[], byte[]>> PartitionAsync(Run run, StoreQuery query, [EnumeratorCancellation] CancellationToken ct)
    {
        for (var isMore = true; isMore;)
        {
            var page = await run.AskAsync(query, ct).ConfigureAwait(false);
            foreach (var entry in page)
            {
                yield return entry;
            }

            isMore = page.Count == query.Limit;
            query = isMore ? query with { From = After(page[^1].Key) } : query;
        }
    }

    internal static bool IsInOrder(byte[] from, byte[] to) => State.ByteOrder.Instance.Compare(from, to) <= 0;

    internal static string OrderRule(string from, string to) => $"{from} sorts after {to}: keys are in the order of their bytes, where negative numbers come after positive ones.";

    /// <summary>The next key that there can be.</summary>
    internal static byte[] After(byte[] key) => [.. key, 0];

    /// <summary>While a topology runs.</summary>
    /// <param name="Topics">Of its stores.</param>
    /// <param name="AskAsync">Has whoever has a partition answer.</param>
    private sealed record Run(Topology Topology, IReadOnlyDictionary<string, TopicDescription> Topics, string Address, Func<StoreQuery, CancellationToken, Task<IReadOnlyList<KeyValuePair<byte[], byte[]>>>> AskAsync);
}
