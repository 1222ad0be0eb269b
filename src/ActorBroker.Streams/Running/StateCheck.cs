using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>Refuses existing state with which a topology would compute wrong results. It runs before the instance joins the group, so a
/// refused run changes nothing.</summary>
/// <param name="topics">The stores' topics.</param>
internal sealed class StateCheck(
    Topology topology, BrokerClient client, IReadOnlyDictionary<string, TopicDescription> topics, StreamOptions options)
{
    /// <summary>The number of consumed records of each partition by which an input's partitioning is judged.</summary>
    private const int SampleSize = 1000;

    /// <param name="listed">The internal topics of earlier runs; null if none has listed them.</param>
    /// <exception cref="InvalidOperationException">The state has no offsets, has keys in the wrong partition, or would miss
    /// records.</exception>
    public async Task RunAsync(string[]? listed, CancellationToken ct)
    {
        foreach (var topic in (listed ?? []).Where(topic => topic.EndsWith("-repartition", StringComparison.Ordinal))
            .Except(topology.Sources.Select(source => source.Topic)))
        {
            await RequireDrainedAsync(topic, ct).ConfigureAwait(false);
        }

        if (topology.Stores.Count == 0)
        {
            return;
        }

        var offsets = await InputOffsetsAsync(isStable: false, ct).ConfigureAwait(false);
        if (offsets.Count == 0)
        {
            await RequireNoStateAsync(ct).ConfigureAwait(false);
            return;
        }

        if (listed is not null && !topology.StartsNewStoresEmpty)
        {
            RequireNoNewStore(listed, [.. offsets.Where(each => each.Value > Offset.Zero).Select(each => each.Key.Topic)]);
        }

        foreach (var moved in topology.Sources.Where(source => source.MovedFrom is not null && listed?.Contains(source.Topic) != true))
        {
            if (await HasMisplacedStateAsync(moved, offsets, ct).ConfigureAwait(false))
            {
                throw new InvalidOperationException(
                    $"Topology {topology.Name} has state from records of '{moved.MovedFrom!.Value.Topic}' that were not in their key's "
                        + "murmur2 partition. Such records are now moved there, and would not find that state. If all its inputs have the "
                        + $"same partitioner, call {nameof(Topology.AssumeCoPartitioned)}() to keep it. {TopicPlan.StartOver(topology)}");
            }
        }
    }

    /// <summary>A table that reads a topic is completed from it, by the <see cref="TableSeeder"/>.</summary>
    /// <param name="read">The inputs from which records were consumed.</param>
    private void RequireNoNewStore(string[] listed, HashSet<string> read)
    {
        if (topology.Stores.Except(topology.StoresForMoves).FirstOrDefault(
            store => store.SourceTopic is null && !listed.Contains(store.Topic) && HasRead(store.Subtopology.Merged, [])) is { } added)
        {
            throw new InvalidOperationException(
                $"Store '{added.Name}' of topology {topology.Name} is new, and would lack the events that earlier runs have read. "
                    + $"{TopicPlan.StartOver(topology)} To do without them, call {nameof(Topology.StartNewStoresEmpty)}().");
        }

        bool HasRead(Subtopology subtopology, HashSet<Subtopology> visited) => visited.Add(subtopology) && topology.Sources.Exists(source =>
            source.Subtopology.Merged == subtopology
                && (source.WrittenBy is { } upstream ? HasRead(upstream.Merged, visited) : read.Contains(source.Topic)));
    }

    /// <param name="topic">A repartition topic that the topology no longer reads.</param>
    private async Task RequireDrainedAsync(string topic, CancellationToken ct)
    {
        if (await client.Admin.FindTopicAsync(topic, ct).ConfigureAwait(false) is not { } found)
        {
            return;
        }

        TopicPartition[] all = [.. found.Partitions.Select(partition => new TopicPartition(topic, partition.Number))];
        var read = await client.Admin.GroupOffsetsAsync(topology.Name, all, ct: ct).ConfigureAwait(false);
        var ends = await client.Admin.OffsetsAsync(all, OffsetSpec.CommittedEnd, ct: ct).ConfigureAwait(false);
        var unread = all.Select(partition => new TopicPartitionStart(
            partition, read.TryGetValue(partition, out var next) ? Start.At(next.Offset) : Start.Earliest)
        { End = ends[partition].Offset });
        if (await BoundedReader.ReadAsync(client, [.. unread], ct).AnyAsync(ct).ConfigureAwait(false))
        {
            throw new InvalidOperationException(
                $"Topology {topology.Name} no longer reads '{topic}', which has unprocessed records. Give the KeyBy or GroupBy its earlier "
                    + $"name, or run the earlier version until it has no lag. To drop them, run `actorbroker topics delete {topic}`.");
        }
    }

    private async Task RequireNoStateAsync(CancellationToken ct)
    {
        if (!await ReadAsync(topology.Stores, ct).AnyAsync(ct).ConfigureAwait(false))
        {
            return;
        }

        // Another instance may be in its first commit, which without a transaction writes the state before the offsets.
        await Task.Delay(topology.IsExactlyOnce ? TimeSpan.Zero : options.CommitInterval + TimeSpan.FromSeconds(2), options.Clock, ct)
            .ConfigureAwait(false);
        if ((await InputOffsetsAsync(isStable: true, ct).ConfigureAwait(false)).Count == 0)
        {
            throw new InvalidOperationException(
                $"Topology {topology.Name} has state, but its group has no offsets in its inputs, so it would count them again. "
                    + $"{TopicPlan.StartOver(topology)} If you know how far it had read, set the offsets with `actorbroker groups "
                    + "reset-offsets` instead.");
        }
    }

    private async Task<Dictionary<TopicPartition, Offset>> InputOffsetsAsync(bool isStable, CancellationToken ct) =>
        (await client.Admin.GroupOffsetsAsync(topology.Name, null, isStable, null, ct).ConfigureAwait(false))
        .Where(each => topology.Sources.Exists(source => source.Topic == each.Key.Topic && source.WrittenBy is null))
        .ToDictionary(each => each.Key, each => each.Value.Offset);

    /// <summary>The keys of tables are checked. Other stores have keys of their own, so the input tells about them.</summary>
    private async Task<bool> HasMisplacedStateAsync(SourceNode moved, Dictionary<TopicPartition, Offset> offsets, CancellationToken ct)
    {
        var (input, count) = moved.MovedFrom!.Value;
        var stores = topology.Stores.FindAll(store => store.Subtopology.Merged == moved.Subtopology.Merged);
        foreach (var table in stores.Where(store => store.IsTable))
        {
            var misplaced = new HashSet<byte[]>(ByteOrder.Instance);
            await foreach (var row in ReadAsync([table], ct).Where(IsMisplaced).ConfigureAwait(false))
            {
                _ = row.Value is null ? misplaced.Remove(row.Key) : misplaced.Add(row.Key);
            }

            if (misplaced.Count > 0) return true;
        }

        TopicPartition[] read = [.. offsets.Keys.Where(partition => partition.Topic == input)];
        if (read.Length == 0 || !await ReadAsync(stores.Where(store => !store.IsTable), ct).AnyAsync(ct).ConfigureAwait(false))
        {
            return false;
        }

        var starts = await client.Admin.OffsetsAsync(read, OffsetSpec.Earliest, ct: ct).ConfigureAwait(false);
        var samples = read.Where(partition => starts[partition].Offset < offsets[partition]).Select(partition => new TopicPartitionStart(
            partition, Start.At(new Offset(Math.Max(starts[partition].Offset.Value, offsets[partition].Value - SampleSize))))
        { End = offsets[partition] });
        return await BoundedReader.ReadAsync(client, [.. samples], ct).AnyAsync(IsMisplaced, ct).ConfigureAwait(false);

        bool IsMisplaced(ConsumeResult<byte[], byte[]> record) => record.Key is { } key && !SourcePosition.IsInternal(key)
            && topology.Partitioner.Choose(record.Topic, key, count) != record.TopicPartition.Partition;
    }

    /// <summary>The committed records of these stores' changelogs.</summary>
    private async IAsyncEnumerable<ConsumeResult<byte[], byte[]>> ReadAsync(
        IEnumerable<StoreNode> stores, [EnumeratorCancellation] CancellationToken ct)
    {
        TopicPartition[] all =
            [.. stores.SelectMany(store => topics[store.Topic].Partitions, (store, each) => new TopicPartition(store.Topic, each.Number))];
        if (all.Length == 0)
        {
            yield break;
        }

        var ends = await client.Admin.OffsetsAsync(all, OffsetSpec.CommittedEnd, ct: ct).ConfigureAwait(false);
        TopicPartitionStart[] written = [.. all.Where(partition => ends[partition].Offset > Offset.Zero)
            .Select(partition => new TopicPartitionStart(partition, Start.Earliest) { End = ends[partition].Offset })];
        await foreach (var record in BoundedReader.ReadAsync(client, written, ct).ConfigureAwait(false))
        {
            yield return record;
        }
    }
}
