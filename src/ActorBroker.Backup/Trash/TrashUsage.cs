using ActorBroker.Client;
using ActorBroker.Messages;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Backup.Trash;

/// <summary>What the entries of the trash take on the nodes that have responded, and how much room those have for a restore.</summary>
internal sealed class TrashUsage((NodeId Node, TrashData Data)[] nodes)
{
    private readonly ILookup<string, TrashSizeData> _sizes = nodes.SelectMany(node => node.Data.Entries)
        .SelectMany(entry => entry.Sizes, (entry, size) => (entry.EntryId, Size: size)).ToLookup(each => each.EntryId, each => each.Size);

    /// <summary>Measures the listed entries. A node whose disk is slow delays the list only briefly, and its sizes are left out.</summary>
    public static Task<TrashUsage> ReadAsync(BrokerAdmin admin, TrashList list, CancellationToken ct) => list.Items.Length == 0
        ? Task.FromResult(new TrashUsage([]))
        : ReadAsync(admin, "", list.Absent, admin.Options.ConnectTimeout, ct);

    /// <param name="topic">Empty for all.</param>
    /// <param name="absent">Nodes that have just failed to respond, and are not awaited again.</param>
    public static async Task<TrashUsage> ReadAsync(
        BrokerAdmin admin, string topic, IEnumerable<NodeId> absent, TimeSpan? timeout, CancellationToken ct)
    {
        var online = (await admin.DescribeClusterAsync(ct: ct)).Nodes.Where(node => !node.IsFenced).Select(node => node.Id);
        var responses = await Task.WhenAll(online.Except(absent).Select(
            async node => (Node: node, Data: await admin.MeasureTrashAsync(node, topic, timeout, ct).OrNullAsync())));
        return new([.. responses.Where(each => each.Data is not null).Select(each => (each.Node, each.Data!))]);
    }

    /// <summary>The disk space of all its replicas; null if no node reports it.</summary>
    public long? BytesOf(string entryId) => _sizes.Contains(entryId) ? _sizes[entryId].Sum(size => size.Bytes) : null;

    /// <summary>Counts offsets, so it includes transaction markers and what compaction has removed. Null if it is unknown.</summary>
    public long? RecordsOf(string entryId) => _sizes.Contains(entryId) && _sizes[entryId].All(size => size.Offsets >= 0)
        ? _sizes[entryId].GroupBy(size => size.PartitionIndex).Sum(replicas => replicas.Max(size => size.Offsets))
        : null;

    /// <summary>Null if no node reports it.</summary>
    public int? PartitionsOf(string entryId) =>
        _sizes.Contains(entryId) ? _sizes[entryId].DistinctBy(size => size.PartitionIndex).Count() : null;

    /// <summary>The disk space that one replica of each restored partition takes.</summary>
    public long[] CopyBytesOf(string entryId, int partitions)
    {
        var replicas = _sizes[entryId].ToLookup(size => size.PartitionIndex, size => size.Bytes + size.LiveBytes);
        return [.. Enumerable.Range(0, partitions).Select(number => replicas[number].Append(ReplicaSpace.OverheadBytes).Max())];
    }

    /// <summary>The controller has not placed the topic yet, so each node must have room for its share of the largest partitions.</summary>
    /// <returns>Null if the copy fits.</returns>
    public string? FindShortage(long[] partitionBytes, int replicas)
    {
        var undrained = nodes.Where(node => !node.Data.IsDrained).Select(node => node.Node).ToHashSet();
        var candidates = undrained.Count >= replicas ? undrained : [.. nodes.Select(node => node.Node)];
        var share = (int)Math.Ceiling((double)partitionBytes.Length * replicas / Math.Max(candidates.Count, replicas));
        var bytes = partitionBytes.OrderDescending().Take(share).Sum();
        return FindShortage(node => candidates.Contains(node) ? bytes : 0);
    }

    /// <summary>For a topic that the controller has placed.</summary>
    /// <param name="partitionBytes">What each replica of a partition has yet to take.</param>
    public static long BytesOn(NodeId node, TopicDescription topic, long[] partitionBytes) =>
        topic.Partitions.Where(each => each.Replicas.Contains(node)).Sum(each => partitionBytes.ElementAtOrDefault(each.Number));

    /// <returns>Null if the copy fits.</returns>
    public string? FindShortage(Func<NodeId, long> bytesOn)
    {
        string[] shortages =
        [
            .. from node in nodes
               let needed = bytesOn(node.Node)
               where node.Data.RoomBytes >= 0 && needed > node.Data.RoomBytes
               select $"{MessageFormat.Size(needed)} on node {node.Node}, which has room for {MessageFormat.Size(node.Data.RoomBytes)}",
        ];
        return shortages.Length == 0 ? null : $"the copy needs {string.Join(", and ", shortages)}";
    }
}
