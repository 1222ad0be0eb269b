using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;
using ActorBroker.Storage;
using ActorBroker.Testing;

namespace ActorBroker.Simulation.Workload;

/// <summary>Replicas lose their records faster than they are rebuilt. A partition that may have lost committed records must stay offline,
/// also across restarts, until the operator accepts the loss. One whose leader has kept them must continue by itself.</summary>
/// <remarks>Needs five nodes, so that the metadata survives.</remarks>
internal sealed class LostRecords(int seed, int nodeCount, Trace trace)
    : ClusterScenario(seed, nodeCount, trace, "broker { partition.idle-timeout = 2s, cluster.balance-delay = 1h }")
{
    private const int Records = 5;
    private static readonly TimeSpan StepMax = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Observation = TimeSpan.FromSeconds(15);
    private int _topics;

    protected override string Summary => $"{_topics} partitions lost replicas";

    private ClusterImage Image => Nodes[^1].Metadata.Current;

    protected override async Task RunAsync()
    {
        await LoseAsync("a single replica's disk", replicas: 1, lost: 1, ReplaceDisk, recordsLeft: 0);
        await LoseAsync("a single replica's directory", replicas: 1, lost: 1, DeleteDirectory, recordsLeft: 0);
        await LoseAsync("all three directories", replicas: 3, lost: 3, DeleteDirectory, recordsLeft: 0);
        await LoseAsync("the directories of the leader and a follower", replicas: 3, lost: 2, DeleteDirectory, recordsLeft: Records);
        await LoseAsync("the disks of the leader and a follower", replicas: 3, lost: 2, ReplaceDisk, recordsLeft: Records);
        await LoseFollowersAsync();
        await LoseOfTwoAsync(lost: 1);
        await LoseOfTwoAsync(lost: 2);
        await LoseWhilePassivatedAsync();
        await LoseVoteAndPowerAsync();
    }

    private static void ReplaceDisk(Node node, TopicPartition name)
    {
        node.Replace();
        node.IsKeptDown = false;
    }

    private static void DeleteDirectory(Node node, TopicPartition name)
    {
        node.Disk.DeleteFolder(Path.Combine(Node.PartitionsFolder, PartitionFolder.NameOf(name)));
        node.Disk.FlushFolder(Node.PartitionsFolder);
    }

    /// <summary>Leaves a log that cannot be opened, because nothing tells the leader epochs of its damaged records.</summary>
    private static void DamageAllBatches(Node node, TopicPartition name)
    {
        const int EpochAt = 12;
        var segment = Path.Combine(Node.PartitionsFolder, PartitionFolder.NameOf(name), "00000000000000000000.log");
        for (var batches = new BatchSequence(node.Disk.Peek(segment).ToArray(), int.MaxValue); batches.MoveNext();)
        {
            node.Disk.Corrupt(segment, batches.BytesRead - batches.Current.SizeInBytes + EpochAt, [0xFF]);
            node.Disk.Corrupt(segment, batches.BytesRead - 1, [0xFF]);
        }

        node.Disk.DeleteFile(Path.Combine(Path.GetDirectoryName(segment)!, "leader-epoch-checkpoint"));
    }

    private async Task LoseAsync(string what, int replicas, int lost, Action<Node, TopicPartition> destroy, int recordsLeft)
    {
        var (name, nodes) = await CreateAsync(replicas);
        await RestartAsync(nodes[..lost], node => destroy(node, name));
        await ExpectAsync($"after the loss of {what}, the metadata shows it", () => Image.Partition(name)!.MayHaveLostRecords);
        await RestartAsync([nodes[World.Random.Next(nodes.Length)]], _ => { });
        await AcceptAsync(what, name, recordsLeft);
    }

    /// <summary>The leader holds every committed record, so no loss is possible.</summary>
    private async Task LoseFollowersAsync()
    {
        var (name, nodes) = await CreateAsync(replicas: 3);
        await RestartAsync(nodes[1..], node => DeleteDirectory(node, name));
        await ExpectRecordsAsync("both followers", name, Records);
    }

    /// <summary>Neither of two replicas is a majority without the other. They do not flush, or the shared log would repair some
    /// batches.</summary>
    private async Task LoseOfTwoAsync(int lost)
    {
        var (name, nodes) = await CreateAsync(replicas: 2, staysActive: true, mayMove: false, isFlushed: false);
        World.Random.Shuffle(nodes);
        Array.ForEach(nodes[..lost], node => node.Kill());    // a clean shutdown would store the epochs once more
        await RestartAsync(nodes[..lost], node => DamageAllBatches(node, name));
        await (lost == 1 ? ExpectRecordsAsync("one of two logs", name, Records) : AcceptAsync("both logs", name, recordsLeft: 0));
    }

    private async Task LoseWhilePassivatedAsync()
    {
        var (name, nodes) = await CreateAsync(replicas: 1);
        await World.Pause(TimeSpan.FromSeconds(10));
        DeleteDirectory(nodes[0], name);
        await using var consumer = Client.CreateConsumer<string, string>();
        consumer.Assign([new TopicPartitionStart(name, Start.Earliest)]);
        await ExpectAsync("a fetch reveals the lost directory", () => Image.Partition(name)!.MayHaveLostRecords);
        await AcceptAsync("a passivated replica's directory", name, recordsLeft: 0);
    }

    /// <summary>Without flushes, the leader's vote is unreliable after its power failure, and the follower that lost its term and vote
    /// never votes again.</summary>
    private async Task LoseVoteAndPowerAsync()
    {
        var (name, nodes) = await CreateAsync(replicas: 3, staysActive: true, isFlushed: false);

        // Its hard state follows the damaged one in the file. Damage at the very end would count as a write that a crash has torn.
        await Client.Admin.CreateTopicAsync(new NewTopic("later", 1, Nodes.Length));
        await World.Pause(TimeSpan.FromMilliseconds(300));
        nodes[0].CutPower(CrashKind.LoseUnflushed);
        await RestartAsync(nodes[..2], node =>
        {
            if (node == nodes[1])
            {
                DiskDamage.LoseHardStateOf(node, name);
            }
        });
        await AcceptAsync("the leader's power and a follower's vote", name, recordsLeft: Records);
    }

    private async Task AcceptAsync(string what, TopicPartition name, int recordsLeft)
    {
        if (await WithinAsync(Observation, () => Nodes.Any(node => node.Directory.FindLeader(name) is not null)))
        {
            Report($"after the loss of {what}, {name} has a leader although no operator has accepted that");
            return;
        }

        var elections = await Client.Admin.ElectLeadersAsync([name], mayLoseData: true);
        if (elections is not [{ Refusal: null }])
        {
            Report($"after the loss of {what}, the unclean election fails: {string.Join(", ", elections)}");
        }

        await ExpectRecordsAsync(what, name, recordsLeft);
    }

    private async Task ExpectRecordsAsync(string what, TopicPartition name, int count)
    {
        await World.Pause(TimeSpan.FromSeconds(5));
        await ExpectAsync($"after the loss of {what}, all replicas are back in sync", IsStable);
        var end = (await Client.Admin.OffsetsAsync([name], OffsetSpec.Latest))[name].Offset.Value;
        if (end != count)
        {
            Report($"after the loss of {what}, {name} ends at {end} instead of {count}");
        }
    }

    /// <returns>The partition, and the nodes of its replicas with the leader first. The last node has none, if it may move.</returns>
    private async Task<(TopicPartition Name, Node[] Nodes)> CreateAsync(
        int replicas, bool staysActive = false, bool mayMove = true, bool isFlushed = true)
    {
        if (_topics > 0)
        {
            await Client.Admin.DeleteTopicAsync($"topic-{_topics}");
        }

        var name = new TopicPartition($"topic-{++_topics}", 0);
        Dictionary<string, string> settings = isFlushed ? [] : new() { ["flush.policy"] = "os" };
        await Client.Admin.CreateTopicAsync(new NewTopic(name.Topic, 1, replicas, settings));
        await ExpectAsync("the topic is known", () => Image.Partition(name) is not null);
        if (mayMove && Image.Partition(name)!.Replicas.Contains(Nodes[^1].Id))
        {
            await Client.Admin.ReassignPartitionsAsync([name], [.. Nodes[..replicas].Select(node => node.Id)]);
            await World.Pause(TimeSpan.FromSeconds(5));
            await ExpectAsync("the partition is reassigned", IsStable);
        }

        await using var producer = Client.CreateProducer<string, string>();
        for (var record = 0; record < Records; record++)
        {
            await producer.SendAsync(new ProducerRecord<string, string>(name.Topic, null, "value"));
        }

        // The longer pause lets the replicas be passivated; after the shorter one they are still active.
        await World.Pause(TimeSpan.FromSeconds(staysActive || World.Random.Next(2) == 0 ? 1 : 6));
        var partition = Image.Partition(name)!;
        return (name, [.. partition.Replicas.OrderByDescending(node => node == partition.Leader).Select(node => Nodes[node.Value - 1])]);
    }

    private async Task RestartAsync(Node[] nodes, Action<Node> meanwhile)
    {
        if (nodes.Length == 1 && World.Random.Next(2) == 0)
        {
            await nodes[0].StopAsync();
        }

        Array.ForEach(nodes, node => node.Kill());
        Array.ForEach(nodes, meanwhile);
        Array.ForEach(nodes, node => node.Start());
        await ExpectAsync("the nodes are back", () => nodes.All(node => node.Metadata.Current.Version > 0));
    }

    private bool IsStable() => Image.Topics.Values.SelectMany(topic => topic.Partitions).All(partition =>
        partition is { IsReassigning: false, OutOfSync: null } && Reassignment.Of(Image, partition) is null
        && Image.LeaderOf(partition) != NodeId.None);

    private async Task ExpectAsync(string condition, Func<bool> holds)
    {
        if (!await WithinAsync(StepMax, holds))
        {
            Report($"not within {StepMax}: {condition}");
        }
    }
}
