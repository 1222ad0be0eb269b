using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Messages;
using ActorBroker.Objects;
using ActorBroker.Partitions;
using ActorBroker.Topics;

namespace ActorBroker.Restore;

/// <summary>Saves and restores the connectors' descriptions, offsets and resources, on the nodes that lead their partitions.</summary>
internal sealed class ConnectorSnapshots(BucketContext node, CancellationToken ct)
{
    /// <summary>The same settings with which the connectors create their topics.</summary>
    private static readonly ImmutableDictionary<string, string> Configs = ImmutableDictionary<string, string>.Empty
        .Add("cleanup.policy", "compact").Add("segment.bytes", "1048576").Add(TieringSettings.Enable, "false");

    private readonly SnapshotWriter _writer = new(node.Store, ct);
    private readonly Dictionary<(Guid Topic, int Partition), long> _saved = [];

    /// <param name="withOffsets">Offsets change all the time, so they wait for the snapshot interval.</param>
    public async Task SaveAsync(bool withOffsets)
    {
        var image = node.Image;
        var topics = image.Topics.Values.Where(topic => topic.Name.StartsWith(InternalNames.ConnectPrefix, StringComparison.Ordinal));

        // The writer of an Iceberg table continues from the table's own metadata, so its offsets are not saved.
        HashSet<string> tables = !withOffsets ? [] : image.Topics.Values.Where(topic => TableSettings.IsEnabledIn(topic.Configs))
            .Select(topic => TableNames.ConnectorOf(topic.Name, topic.Id)).ToHashSet();
        foreach (var topic in topics.Where(topic => topic.Name.Split('.') switch
        {
            [_, _, ConnectorRestorePlanner.Descriptions or ConnectorRestorePlanner.Resources] => true,
            [_, _, ConnectorRestorePlanner.Positions, var connector, _] => withOffsets && !tables.Contains(connector),
            _ => false,
        }))
        {
            foreach (var (name, leader) in LeaderPartitions(topic))
            {
                if (_saved.GetValueOrDefault((topic.Id, name.Partition), -1) != leader.Metrics?.HighWatermark)
                {
                    await SaveAsync(name, leader);
                }
            }
        }

        foreach (var gone in _saved.Keys.Where(each => image.Topic(each.Topic) is null).ToList())
        {
            await node.Store.DeleteFolderAsync(node.Names.ConnectorTopic(gone.Topic), ct);
            _saved.Remove(gone);
        }
    }

    /// <summary>A partition's first snapshot records that it is restored. Keys that this cluster already has stay as they are.</summary>
    /// <returns>Whether all nodes are done.</returns>
    public async Task<bool> RestoreAsync(ConnectorTopic[] topics)
    {
        var isDone = true;
        foreach (var planned in topics)
        {
            if (node.Image.Topic(planned.Name) is not { } topic)
            {
                isDone = false;
                if (node.LeadsMetadata)
                {
                    await node.AskAsync<TopicReady>(node.Metadata.Controller, id => new CreateTopic(
                        id, planned.Name, planned.Partitions.Length, -1, [], Configs, ValidateOnly: false, IsInternal: false));
                }

                continue;
            }

            var snapshots = await node.Store.NamesAsync(node.Names.ConnectorTopic(topic.Id), ct);
            var done = snapshots.Select(snapshot => snapshot.Split('/')[^2]).ToHashSet();
            foreach (var (name, leader) in LeaderPartitions(topic).Where(each => !done.Contains($"{each.Name.Partition}")).ToList())
            {
                var records = new CompactedRecords(node.Actor, name, leader);
                var (existing, _) = await records.ReadAsync();
                var wanted = planned.Partitions.ElementAtOrDefault(name.Partition) ?? [];
                await records.AppendAsync([.. wanted.Where(each => !existing.ContainsKey(each.Key))], node.Clock);
                await SaveAsync(name, leader);
                done.Add($"{name.Partition}");
            }

            isDone &= done.Count == topic.Partitions.Length;
        }

        return isDone;
    }

    private IEnumerable<(TopicPartition Name, PartitionRoute Leader)> LeaderPartitions(TopicImage topic) =>
        from number in Enumerable.Range(0, topic.Partitions.Length)
        let name = new TopicPartition(topic.Name, number)
        let leader = node.Partitions.FindLeader(name)
        where leader is { IsOffline: false } && leader.TopicId == topic.Id
        select (name, leader!);

    private async Task SaveAsync(TopicPartition name, PartitionRoute leader)
    {
        var (values, end) = await new CompactedRecords(node.Actor, name, leader).ReadAsync();
        await _writer.WriteAsync(
            $"{node.Names.ConnectorTopic(leader.TopicId)}/{name.Partition}", leader.Epoch,
            CheckedObjects.Encode(new Dictionary<string, string>(values), SnapshotJson.Default.DictionaryStringString));
        _saved[(leader.TopicId, name.Partition)] = end;
    }
}
