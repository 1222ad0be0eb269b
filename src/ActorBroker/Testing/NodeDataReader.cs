using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Gateway;
using ActorBroker.Groups;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Door;
using ActorBroker.Partitions;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Testing;

/// <summary>Reads a node's data directly, bypassing listeners and injected faults.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class NodeDataReader(ActorSystem system, PublishedImage image, PartitionDirectory directory)
{
    private const int ReadBytes = 4 * ByteSizes.MiB;
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);

    public IReadOnlyDictionary<string, int> Topics =>
        image.ForClients.Topics.Values.Where(topic => !topic.IsInternal)
            .ToImmutableSortedDictionary(topic => topic.Name, topic => topic.Partitions.Length);

    public async Task<IReadOnlyList<GatewayRecord>> ReadAsync(string topic, int? partition)
    {
        ThrowIfStopped();
        var known = image.ForClients.Topic(topic)
            ?? throw new ArgumentException($"There is no topic {topic}; there are: {string.Join(", ", Topics.Keys)}.");
        List<GatewayRecord> records = [];
        foreach (var number in partition is { } one ? [one] : known.Partitions.Select(each => each.Number))
        {
            await ReadAsync(new TopicPartition(topic, number), records).ConfigureAwait(false);
        }

        return records;
    }

    public async Task<IReadOnlyList<ListedGroup>> GroupsAsync() =>
        (await AskGroupsAsync<GroupsListed>(new ListGroups(default)).ConfigureAwait(false))!.Groups;

    public async Task<long?> CommittedAsync(string group, TopicPartition partition) =>
        (await AskGroupsAsync<OffsetsFetched>(new FetchOffsets(default, group, [partition])).ConfigureAwait(
            false))?.Offsets[0].Offset?.Offset.Value;

    private async Task ReadAsync(TopicPartition name, List<GatewayRecord> records)
    {
        var partition = directory.FindLeader(name)?.Actor ?? throw new ArgumentException($"This node does not hold {name}.");
        var from = await StartAsync().ConfigureAwait(false);
        while (true)
        {
            var reply = await AskAsync(new Fetch(default, from, ReadBytes, 0, LeaderEpoch.None)).ConfigureAwait(false);
            if (reply is FetchRefused { Error: FetchError.OffsetOutOfRange } && await StartAsync().ConfigureAwait(false) is var start
                && start > from)
            {
                from = start;    // retention has deleted the start meanwhile
                continue;
            }

            var fetched = As<Fetched>(reply);
            if (fetched.Batches is not { } batches)
            {
                return;
            }

            using (batches)
            {
                var read = new GatewayRecords(from, int.MaxValue);
                if (read.AddBatches(batches.Bytes.Span) is { } problem)
                {
                    throw new InvalidDataException($"{name}: {problem}.");
                }

                records.AddRange(read.Items);
            }

            from = fetched.Next;
        }

        Task<IReply> AskAsync(IPartitionMessage request) => partition.Ask<IReply>(request, TimeLimit);

        async Task<Offset> StartAsync() =>
            As<OffsetFound>(
                await AskAsync(new FindOffset(default, OffsetQuery.Earliest, -1, LeaderEpoch.None)).ConfigureAwait(false)).Offset;

        T As<T>(IReply reply) => reply switch
        {
            T response => response,
            var refusal => throw new InvalidOperationException($"{name} cannot be read now: {(refusal as FetchRefused)?.Error}."),
        };
    }

    private void ThrowIfStopped()
    {
        if (system.WhenTerminated.IsCompleted)
        {
            throw new InvalidOperationException("The node has stopped, and its data can no longer be inspected.");
        }
    }

    /// <returns>Null if the node has no group state yet.</returns>
    private async Task<T?> AskGroupsAsync<T>(object request)
        where T : class, IReply
    {
        ThrowIfStopped();
        var hasState = image.ForClients.Topic(TopicNames.ConsumerOffsets) is not null;
        return await system.ActorSelection("/user/broker/groups").Ask<IReply>(request, TimeLimit).ConfigureAwait(false) switch
        {
            T response => response,
            GroupRefused when !hasState => null,
            var refusal => throw new InvalidOperationException($"Groups cannot be read now: {(refusal as GroupRefused)?.Error}."),
        };
    }
}
