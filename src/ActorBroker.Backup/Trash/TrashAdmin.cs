using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Backup.Trash;

/// <summary>An entry of the trash, and a node that knows of it.</summary>
internal sealed record TrashItem(TrashEntryData Entry, NodeId Node)
{
    /// <summary>Whether the metadata records it. Otherwise only <see cref="Node"/> has it.</summary>
    public bool IsDeliberate => Entry.Kind is TrashNames.Deleted or TrashNames.Retention;

    /// <summary>Whether it is a deleted topic that can be undeleted without a copy.</summary>
    public bool IsHiddenTopic => TrashNames.IsHiddenName(Entry.EntryId);
}

/// <param name="Items">The newest first.</param>
/// <param name="Absent">The nodes that did not respond, and whose own entries are therefore missing.</param>
/// <param name="Obstacle">Why the cluster has no trash; null if it has one.</param>
internal sealed record TrashList(TrashItem[] Items, NodeId[] Absent, string? Obstacle);

/// <summary>The trash for <see cref="BrokerAdmin"/>.</summary>
internal static class TrashAdmin
{
    /// <summary>The entries whose topics the client may describe.</summary>
    /// <param name="topic">Empty for all.</param>
    public static async Task<TrashList> ListTrashAsync(this BrokerAdmin admin, string topic, CancellationToken ct)
    {
        var request = new ListTrashRequest { Topic = topic };
        var responses = await admin.AskAllAsync<ListTrashResponse>(request, admin.Options.ConnectTimeout, ct);
        var items = responses.SelectMany(each => each.Response?.Trash?.Entries ?? [], (each, entry) => new TrashItem(entry, each.Node));
        return new(
            // A node whose metadata lags may not know yet that a topic with a shortened retention is deleted.
            [.. items.OrderByDescending(item => (item.Entry.AtMs, item.Entry.ExpiresAtMs)).DistinctBy(item => item.Entry.EntryId)],
            [.. responses.Where(each => each.Response is null).Select(each => each.Node)],
            responses.Any(each => each.Response?.Trash is not null) ? null : "no node that responds has a trash");
    }

    /// <summary>Destroys an entry's data for good. Requires Delete on its topic, or Alter on the cluster if it has none.</summary>
    public static Task PurgeTrashAsync(this BrokerAdmin admin, TrashItem item, CancellationToken ct) =>
        admin.AskAsync<PurgeTrashEntryResponse>(
            item.Node, new PurgeTrashEntryRequest { EntryId = item.Entry.EntryId, Topic = item.Entry.Topic }, timeout: null, ct);

    /// <summary>Makes a hidden topic visible again. Requires Read and Create on it.</summary>
    /// <returns>Null if it is undeleted; otherwise which records may be missing, and whether waiting cannot change that.</returns>
    public static async Task<(string Loss, bool IsLasting)?> UndeleteAsync(
        this BrokerAdmin admin, TrashItem item, bool acceptsLoss, CancellationToken ct)
    {
        const short Lost = (short)Kafka.ErrorCode.InvalidReplicaAssignment, Offline = (short)Kafka.ErrorCode.InvalidReplicationFactor;
        var request = new UndeleteTopicRequest { EntryId = item.Entry.EntryId, Topic = item.Entry.Topic, AcceptsLoss = acceptsLoss };
        var response = await admin.AskControllerAsync<UndeleteTopicResponse>(
            $"Could not undelete topic {item.Entry.Topic}", request,
            reply => (reply.ErrorCode is Lost or Offline ? (short)0 : reply.ErrorCode, reply.ErrorMessage), timeout: null, ct);
        return response.ErrorCode is Lost or Offline ? (response.ErrorMessage ?? "", response.ErrorCode == Lost) : null;
    }

    /// <summary>Deletes a topic without keeping it in the trash.</summary>
    /// <returns>Whether the trash holds earlier topics of that name, which stay there.</returns>
    public static async Task<bool> PurgeTopicAsync(this BrokerAdmin admin, string topic, CancellationToken ct)
    {
        var earlier = (await admin.ListTrashAsync(topic, ct)).Items.Where(item => item.Entry.Kind == TrashNames.Deleted).ToArray();
        await admin.DeleteTopicAsync(topic, ct: ct);
        var earlierIds = earlier.Select(item => item.Entry.TopicId).ToHashSet();
        var added = (await admin.ListTrashAsync(topic, ct)).Items.Where(item => !earlierIds.Contains(item.Entry.TopicId));
        foreach (var item in added.Where(item => item.IsDeliberate || item.Entry.Kind == TrashNames.Tail))
        {
            await admin.PurgeTrashAsync(item, ct);
        }

        return earlier.Length > 0;
    }

    /// <summary>Destroys what a shortened retention has removed from the topics. What it removes later bypasses the trash.</summary>
    public static async Task PurgeRetentionAsync(this BrokerAdmin admin, IReadOnlyCollection<string> topics, CancellationToken ct)
    {
        foreach (var item in await admin.ListRetentionAsync(topics, ct))
        {
            await admin.PurgeTrashAsync(item, ct);
        }
    }

    /// <summary>The entries that <see cref="PurgeRetentionAsync"/> would destroy now.</summary>
    public static async Task<TrashItem[]> ListRetentionAsync(
        this BrokerAdmin admin, IReadOnlyCollection<string> topics, CancellationToken ct)
    {
        var items = (await admin.ListTrashAsync("", ct)).Items;
        var deleted = items.Where(item => item.IsHiddenTopic).Select(item => item.Entry.TopicId).ToHashSet();
        var shortened = items.Where(item => item.Entry.Kind == TrashNames.Retention && !deleted.Contains(item.Entry.TopicId));
        return [.. shortened.Where(item => topics.Contains(item.Entry.Topic))];
    }

    /// <returns>No response for a node that is offline or does not respond in time.</returns>
    public static async Task<(NodeId Node, T? Response)[]> AskAllAsync<T>(
        this BrokerAdmin admin, IRequest request, TimeSpan? timeout, CancellationToken ct)
        where T : class, IResponseWithError
    {
        return await Task.WhenAll((await admin.DescribeClusterAsync(ct: ct)).Nodes.Select(async node => (node.Id, await TryAsync(node))));

        async Task<T?> TryAsync(NodeDescription node)
        {
            try
            {
                return node.IsFenced ? null : await admin.AskAsync<T>(node.Id, request, timeout, ct);
            }
            catch (BrokerException failure) when (failure is BrokerUnavailableException or BrokerTimeoutException)
            {
                return null;
            }
        }
    }

    /// <param name="buffer">Supplies the memory for the response.</param>
    public static Task<T> AskAsync<T>(
        this BrokerAdmin admin, NodeId node, IRequest request, TimeSpan? timeout, CancellationToken ct, Func<int, byte[]>? buffer = null)
        where T : IResponseWithError
    {
        var (failure, attempts) = ($"Could not use the trash of node {node}", 0);
        return admin.Brokers.RetryAsync(failure, async end =>
        {
            // A broker answers a metadata request only after the earlier ones, so a read would wait for the write before it.
            if (attempts++ > 0 || !admin.Brokers.Knows(node)) await admin.Brokers.MetadataAsync([], end);
            var broker = await admin.Brokers.ConnectToNodeAsync(node, end);
            var response = await admin.Brokers.RequestAsync<T>(broker, request, end, mayTakeLong: true, buffer);
            KafkaErrors.ThrowIf(response.ErrorCode, failure, response.ErrorMessage);
            return response;
        }, timeout, ct);
    }
}
