using ActorBroker.Messages;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Simulation.World;
using ActorBroker.Storage;

namespace ActorBroker.Simulation.Workload;

/// <summary>The invariants of the object store once a tiered cluster is idle. The workloads check the records themselves.</summary>
internal static class BucketInvariants
{
    public static IEnumerable<string> Violations(VirtualBucket bucket, Node[] nodes)
    {
        var topics = nodes[0].Metadata.Current.Topics.Values.Where(topic => !topic.IsInternal);
        var reused = bucket.Rewritten.Where(name => ObjectId.Parse(name) is not null).Select(name => $"{name} was written twice");
        return topics
            .SelectMany(topic => topic.Partitions.SelectMany(each => Check(bucket, nodes, new(topic.Name, each.Number), topic.Id)))
            .Concat(reused).Concat(bucket.SegmentReads == 0 ? ["nothing was read from the bucket"] : []);
    }

    private static IEnumerable<string> Check(VirtualBucket bucket, Node[] nodes, TopicPartition name, Guid topicId)
    {
        var leader = nodes.MaxBy(node => node.Directory.FindAnyLeader(name)?.Epoch.Value ?? -1)!;
        // The root file is the leader's local pointer to the partition's manifest in the bucket.
        var local = PartitionFolder.NameOf(leader.LastImage.StoredNameOf(name));
        var stored = leader.Disk.ReadAll(Path.Combine(Node.PartitionsFolder, local, TieredLog.FileName));
        var (root, end) = (RootFile.Decode(stored ?? []), leader.Directory.FindAnyLeader(name)?.Metrics?.End);
        if ((root?.End.Value ?? 0) != end)
        {
            return [$"{name} ends at offset {end}, and is uploaded up to {root?.End}"];
        }

        if (root is not { Manifest.Length: > 0 })
        {
            return [];
        }

        var (objects, folder) = (bucket.Content.Objects, $"topics/{topicId:N}/{name.Partition}");
        if (!objects.TryGetValue($"{folder}/manifests/{root.Manifest.Id}", out var bytes))
        {
            return [$"the manifest of {name} is missing"];
        }

        var manifest = RemoteCoding.Decode(bytes, RemoteManifest.Read)!;
        var segments = manifest.Pages
            .SelectMany(page => RemoteExtent.Within(
                RemoteCoding.Decode(objects[$"{folder}/pages/{page.Id}"], RemoteExtent.ReadAll)!, page.Base, page.End))
            .Concat(manifest.Segments).ToArray();
        var listed = segments.Select(each => $"{folder}/segments/{each.Id}").ToArray();
        var found = objects.Keys.Where(key => key.StartsWith($"{folder}/segments/", StringComparison.Ordinal)).ToArray();

        return
        [
            .. listed.Except(found).Select(key => $"{key} of {name} is missing"),
            .. found.Except(listed).Select(key => $"{key} of {name} is an orphan"),
            .. segments.Where(each => each.End <= root.Start).Select(each => $"{name} keeps deleted records in {each.Id}"),
            .. segments.Zip(segments.Skip(1)).Where(pair => pair.First.End != pair.Second.Base)
                .Select(pair => $"the segments of {name} do not join at offset {pair.First.End}"),
        ];
    }
}
