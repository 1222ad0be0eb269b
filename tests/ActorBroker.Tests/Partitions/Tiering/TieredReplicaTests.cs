using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Tests.Support;
using static ActorBroker.Partitions.OffsetQuery;
using static ActorBroker.Tests.Partitions.Tiering.TieredTrio;

namespace ActorBroker.Tests.Partitions.Tiering;

[Trait(Tier.Name, Tier.Integration)]
public sealed class TieredReplicaTests
{
    /// <summary>KAFKA-15695.</summary>
    [Fact]
    public async Task A_new_replica_copies_only_the_tail_and_knows_producers_epochs_and_aborted_transactions()
    {
        await using var trio = await StartAsync(1);
        await trio.TransactAsync(7, "k=aborted", ControlType.Abort);
        await trio.OffloadedAsync();
        await trio.RestartAndLeadAsync(1);
        await trio.OffloadAsync(KafkaRequests.IdempotentBatch(8, 0, "old"));
        trio.Configure("remote.log.copy.disable", "true");
        trio.Bucket.Faults = (_, _) => Failure;
        await trio.StoreAsync(1, "tail");

        await trio.ReassignAsync(number: 1, from: 1, to: 2);
        await trio.RestartAndLeadAsync(2);

        Assert.Equal(["=tail"], trio.RecordsOf(2));
        Assert.Equal((0, 3), (await trio.OffsetAsync(Earliest, node: 2), await trio.OffsetAsync(EarliestLocal, node: 2)));
        Assert.Equal(2, Assert.IsType<Appended>(await trio.AppendAsync(2, KafkaRequests.IdempotentBatch(8, 0, "old"))).BaseOffset.Value);
        trio.Bucket.Faults = null;
        await Eventually.TrueAsync(async () => await trio.AskAsync(2, From(0) with { IsCommittedOnly = true }) is Fetched { Aborted: [_] });
        var epoch = Assert.IsType<EpochEndFound>(await trio.AskAsync(2, new FindEpochEnd(default, new(1), LeaderEpoch.None)));
        Assert.Equal(new EpochEnd(new(1), new(2)), epoch.End);
    }

    [Fact]
    public async Task A_replica_that_catches_up_from_a_passivated_leader_gets_the_manifest_pointer_and_the_producers()
    {
        await using var trio = await StartWithAsync(3, ["broker.partition.idle-timeout=100ms"]);
        trio.CutOff(3);
        await trio.OffloadAsync(KafkaRequests.IdempotentBatch(8, 0, "a"));
        await Eventually.TrueAsync(() => trio[1].Directory.Find(ReplicaTrio.Name)!.Actor is PartitionRef { IsPassivated: true });

        trio.CutOff(3, isCut: false);

        await Eventually.TrueAsync(() => trio[3].Directory.Find(ReplicaTrio.Name)!.Metrics!.End == 1);
        Assert.Equal(1, trio.RootOf(3)?.End.Value);
        await Eventually.TrueAsync(
            async () => await trio.AskAsync(3, new ListProducers(default)) is ProducersListed(_, [{ ProducerId: 8 }]));
    }

    [Fact]
    public async Task A_hole_between_the_tiers_is_an_error_and_not_a_new_log_start()
    {
        await using var trio = await StartAsync(1);
        await trio.OffloadAsync("a");
        var (path, stale) = (trio.RootPath(1), trio.RootOf(1)!.Encode());
        await trio.OffloadAsync("b");
        await trio.KillAsync(1);
        await File.WriteAllBytesAsync(path, stale);
        DropRootFromJournal(trio, path);

        await trio.RestartAsync(1);

        await trio.LeaderAsync(above: 1, 1);
        Assert.Equal(0, await trio.OffsetAsync(Earliest));
        Assert.Equal(FetchError.RemoteDataLost, Assert.IsType<FetchRefused>(await trio.AskAsync(1, From(1))).Error);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task An_empty_partition_is_restored_with_its_offsets_in_a_later_epoch(int replicas)
    {
        await using var old = await StartAsync(1);
        await old.OffloadAsync("deleted");
        await old.RestartAndLeadAsync(1);
        await old.DeleteBeforeAsync(1);
        await old.OffloadAsync("a", "b");
        await using var trio = await StartAsync(replicas);
        foreach (var (name, bytes) in old.Bucket.Objects)
        {
            trio.Bucket.Set(name.Replace($"{old.Topic.Id:N}", $"{trio.Topic.Id:N}", StringComparison.Ordinal), bytes);
        }

        trio.Bucket.Faults = (_, _) => Failure;
        trio.Configure("remote.log.restore", "true");
        await trio.UploadFailedAsync();
        Assert.IsType<AppendRefused>(await trio.AppendAsync(1, KafkaRequests.Batch("early")));
        trio.Bucket.Faults = null;

        var leader = await trio.LeaderAsync(above: old.EpochOf(1), 1, 2, 3);
        await trio.ReachesAsync(Earliest, 1, leader);
        Assert.Equal(3, await trio.StoreAsync(leader, "c"));
        await trio.OffloadedAsync(leader);
        Assert.Equal(["a", "b", "c"], await trio.ReadAsync(leader, from: 1));
    }

    [Fact]
    public async Task An_unclean_election_of_a_stale_replica_keeps_the_history_that_it_knew()
    {
        await using var trio = await StartAsync(3);
        await trio.OffloadAsync("a");
        await Eventually.TrueAsync(() => trio.RootOf(3)?.End.Value == 1 && trio.RecordsOf(3).Count == 0);
        trio.CutOff(3);
        await trio.OffloadAsync("lost");
        await Eventually.TrueAsync(() => trio.Names("manifests").Length == 1);
        await trio.KillAsync(1);
        await trio.KillAsync(2);

        trio[3].Directory.Find(ReplicaTrio.Name)!.Actor.Tell(ReplicaTrio.ElectionAbove(10), null);

        await Eventually.TrueAsync(() => !trio.BucketHas("lost"));
        Assert.Equal(1, await trio.StoreAsync(3, "b"));
        Assert.Equal(["a", "b"], await trio.ReadAsync(3));
    }

    [Fact]
    public async Task A_collected_manifest_is_replaced_even_if_the_leader_restarts_right_after_its_unclean_election()
    {
        await using var trio = await StartAsync(1);
        await trio.OffloadAsync("a");
        await Eventually.TrueAsync(() => trio.RootOf(1) is { HasGarbage: false });
        var (name, id) = (trio.Names("manifests").Single(), trio.RootOf(1)!.Manifest.Id);
        trio.Bucket.Faults = (_, _) => Failure;
        trio.Bucket.Set(name.Replace($"{id}", $"{id with { Stamp = id.Stamp + 1 }}", StringComparison.Ordinal), trio.Bucket.Objects[name]);
        trio.Bucket.Remove(name);
        trio[1].Directory.Find(ReplicaTrio.Name)!.Actor.Tell(ReplicaTrio.ElectionAbove(10), null);
        await trio.UploadFailedAsync();

        await trio.RestartAndLeadAsync(1);
        trio.Bucket.Faults = null;

        await Eventually.TrueAsync(async () => await trio.AskAsync(1, From(0)) is Fetched { Batches: not null });
    }

    [Fact]
    public async Task A_single_replica_that_lost_its_disk_does_not_delete_its_earlier_objects()
    {
        await using var trio = await StartAsync(1);
        await trio.OffloadAsync("history");
        await trio.KillAndWipeAsync(1);
        await trio.RestartAsync(1);
        await trio.LeaderAsync(above: 1, 1);

        var (offloading, disposal) = (trio.OffloadAsync("a"), trio[1].Storage.Disposal);
        await Eventually.TrueAsync(() => disposal.IsSuspended);
        await trio.UploadFailedAsync();
        disposal.SetAside.Entries.ForEach(disposal.Purge);    // an operator lets the uploads resume
        await offloading;

        await Eventually.TrueAsync(() => trio.RootOf(1) is { HasGarbage: false });
        Assert.True(trio.BucketHas("history"));
    }

    [Fact]
    public async Task A_damaged_copy_of_the_manifest_pointer_is_restored_from_the_other()
    {
        await using var trio = await StartAsync(1);
        await trio.OffloadAsync("a");
        var path = trio.RootPath(1);
        await trio.KillAsync(1);
        var stored = await File.ReadAllBytesAsync(path);
        var root = RootFile.Decode(stored)!;
        Assert.All(Enumerable.Range(0, stored.Length * 8), bit => Assert.Equal(root, RootFile.Decode(Flipped(bit))));
        await File.WriteAllBytesAsync(path, Flipped(20));

        await trio.RestartAsync(1);

        await trio.LeaderAsync(above: 1, 1);
        Assert.Equal(["a"], await trio.ReadAsync(1));
        stored = await File.ReadAllBytesAsync(path);
        Assert.Equal(stored[..(stored.Length / 2)], stored[(stored.Length / 2)..]);

        byte[] Flipped(int bit) => [.. stored.Select((each, at) => at == bit / 8 ? (byte)(each ^ (1 << (bit % 8))) : each)];
    }

    [Fact]
    public async Task A_manifest_pointer_without_an_intact_copy_takes_the_replica_offline()
    {
        await using var trio = await StartAsync(1);
        await trio.OffloadAsync("a");
        var path = trio.RootPath(1);
        await trio.KillAsync(1);
        await File.WriteAllBytesAsync(path, (await File.ReadAllBytesAsync(path))[..10]);
        DropRootFromJournal(trio, path);

        await trio.RestartAsync(1);

        Assert.Contains(TieredLog.FileName, $"{await trio[1].NextAsync<PartitionFenced>()}", StringComparison.Ordinal);
    }

    /// <summary>A migrated replica has no second copy of its root until it has run once.</summary>
    private static void DropRootFromJournal(ReplicaTrio trio, string rootPath)
    {
        var storage = new NodeStorage(new DiskFiles(), Path.GetFullPath("../../..", rootPath), TimeProvider.System);
        using var states = HardStates.Open(storage);
        var last = states.Find(NodeStorage.PersistenceIdOf(ReplicaTrio.Name, trio.Topic.Id))[^1];
        var term = (TermStarted)StateSerializer.Read(last.Manifest, last.Payload) with { Facts = null };
        states.Write([last with { SequenceNr = last.SequenceNr + 1, Payload = StateSerializer.Write(term) }]);
    }
}
