using System.Collections.Concurrent;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Finds the partition of a key. The topic's <c>key.partitioner</c> is cached, but each response names it, and the broker refuses
/// a write to another partition. So a stale cache costs a request, and never changes a result.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class KeyRouter(BrokerAdmin admin, string topic)
{
    private readonly ConcurrentDictionary<int, KeyWriter> _writers = [];
    private volatile Layout? _layout;

    /// <summary>Completes when the last append that had to wait for its route is in its partition's queue.</summary>
    private Task _routed = Task.CompletedTask;

    public async Task<KeyPage> ReadAsync(KeyQuery query)
    {
        for (var attempt = 0; ; attempt++)
        {
            var cached = _layout;
            var layout = cached ?? await LoadAsync().ConfigureAwait(false);
            try
            {
                return (await FindAsync(layout, query).ConfigureAwait(false)).Page;
            }
            catch (KeyLayoutException) when (attempt < 2)
            {
                _layout = null;
            }
            catch (UnknownTopicOrPartitionException) when (cached is not null && attempt < 2)
            {
                _layout = null;    // the topic may have been recreated with fewer partitions
            }
            catch (BrokerException)
            {
                _layout = null;    // the topic may have been deleted
                throw;
            }
        }
    }

    public async Task<KeyAppendResult> AppendAsync(KeyAppend append)
    {
        var known = _layout;
        try
        {
            return await Enqueue(append).ConfigureAwait(false);
        }
        catch (ProduceException refused) when (refused.Error == SessionError.InvalidBatch)
        {
            // The topic has chosen its partitioner meanwhile, or was recreated.
            _layout = null;
            if (await RouteAsync(append.Key).ConfigureAwait(false) == refused.Partition.Partition)
            {
                throw;
            }

            return await Enqueue(append with { Done = KeyAppend.NewCompletion() }).ConfigureAwait(false);
        }
        catch (BrokerException failure) when (failure is not VersionConflictException && _layout == known)
        {
            _layout = null;
            throw;
        }
    }

    private async Task<(int Partition, KeyPage Page)> FindAsync(Layout layout, KeyQuery query)
    {
        var (first, second) = layout.CandidatesOf(query.Key.Span);
        var one = await layout.ReadAsync(first, query).ConfigureAwait(false);
        if (first == second || (one.Page.Version > 0 && HomeIn(one) == first))
        {
            return (first, one.Page);
        }

        var other = await layout.ReadAsync(second, query).ConfigureAwait(false);
        var home = HomeIn(other) ?? HomeIn(one) ?? (one.Page.Version == 0 && other.Page.Version > 0 ? second : first);
        var (page, away, stray) = home == first ? (one.Page, second, other.Page) : (other.Page, first, one.Page);
        if (page.Version > 0 || stray.Version == 0)
        {
            return (home, page);
        }

        // Writers would begin the key again at version 1, so neither of the two versions is an answer.
        throw new BrokerException(
            SessionError.InvalidConfig,
            $"Could not read a key of {topic}: its records are in partition {away}, but {KeyNames.Partitioner} puts it in partition "
                + $"{home}. Turn {KeyNames.Index} off, and on again with `actorbroker topics alter`, which finds the right partitioner.");

        int? HomeIn(KeyResponse response) =>
            response.Partitioner.Length > 0 ? KeyPartitioner.PartitionOf(response.Partitioner, query.Key.Span, response.Partitions) : null;
    }

    private KeyWriter WriterOf(int partition) => _writers.TryGetValue(partition, out var writer)
        ? writer
        : _writers.GetOrAdd(partition, new KeyWriter(admin, new TopicPartition(topic, partition)));

    private Task<KeyAppendResult> Enqueue(KeyAppend append)
    {
        if (Volatile.Read(ref _routed).IsCompleted && _layout is { IsConfirmed: true } layout && layout.HomeOf(append.Key.Span) is { } home)
        {
            WriterOf(home).Add(append);
        }
        else
        {
            var routed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _ = EnqueueAfterAsync(Interlocked.Exchange(ref _routed, routed.Task), append, routed);
        }

        return append.Done.Task;
    }

    private async Task EnqueueAfterAsync(Task previous, KeyAppend append, TaskCompletionSource routed)
    {
        try
        {
            var route = RouteAsync(append.Key);
            await previous.ConfigureAwait(false);
            WriterOf(await route.ConfigureAwait(false)).Add(append);
        }
        catch (Exception failure)
        {
            append.Done.TrySetException(failure);
        }
        finally
        {
            routed.SetResult();
        }
    }

    /// <summary>A read also proves that the topic has an index. An older broker would store a conditional record unchecked.</summary>
    private async Task<int> RouteAsync(ReadOnlyMemory<byte> key)
    {
        var layout = _layout ?? await LoadAsync().ConfigureAwait(false);
        return layout.IsConfirmed && layout.HomeOf(key.Span) is { } home
            ? home
            : (await FindAsync(layout, new KeyQuery(key, KeyQuery.Latest, 0)).ConfigureAwait(false)).Partition;
    }

    private async Task<Layout> LoadAsync()
    {
        var partitions = (await admin.DescribeTopicsAsync([topic]).ConfigureAwait(false))[0].Partitions.Length;
        var loaded = new Layout(admin, topic, partitions);
        return Interlocked.CompareExchange(ref _layout, loaded, null) ?? loaded;
    }

    private sealed class Layout(BrokerAdmin admin, string topic, int partitions)
    {
        private readonly KeyReader[] _readers =
            [.. Enumerable.Range(0, partitions).Select(number => new KeyReader(admin, new TopicPartition(topic, number)))];

        /// <summary>Null while the topic has none.</summary>
        public string? Partitioner { get; private set; }

        /// <summary>A broker has served a read.</summary>
        public bool IsConfirmed { get; private set; }

        public (int Home, int Other) CandidatesOf(ReadOnlySpan<byte> key)
        {
            var murmur2 = KeyPartitioner.PartitionOf(KeyNames.Murmur2Partitioner, key, partitions);
            var crc32 = KeyPartitioner.PartitionOf(KeyNames.Crc32Partitioner, key, partitions);
            return Partitioner == KeyNames.Crc32Partitioner ? (crc32, murmur2) : (murmur2, crc32);
        }

        /// <summary>Null if that depends on where the key's records are.</summary>
        public int? HomeOf(ReadOnlySpan<byte> key)
        {
            var isChosen = Partitioner is not null;    // read first, because another thread may set it
            var (home, other) = CandidatesOf(key);
            return isChosen || home == other ? home : null;
        }

        public async Task<KeyResponse> ReadAsync(int partition, KeyQuery query)
        {
            var response = await _readers[partition].ReadAsync(query).ConfigureAwait(false);
            var (_, partitioner, count) = response;
            if (count != partitions)
            {
                throw new KeyLayoutException($"Could not read a key of {topic}: it has {count} partitions now, and had {partitions}.");
            }

            (Partitioner, IsConfirmed) = (partitioner.Length > 0 ? partitioner : null, true);
            return response;
        }
    }

    /// <summary>The topic was recreated, or has grown while it had no index.</summary>
    private sealed class KeyLayoutException(string message) : BrokerException(SessionError.UnknownTopicOrPartition, message);
}
