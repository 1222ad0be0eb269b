using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Partitions;

/// <summary>A node starts with directories that no longer match its metadata or its summaries.</summary>
public sealed class StartupChecksTests
{
    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_removed_replica_is_deleted_after_an_io_error(bool failsBeforeRename)
    {
        await using var trio = await RestartRemovedReplicaAsync();
        var (files, failures) = (trio[3].Files, 0);
        (files.Renaming, files.DeletingFolder) = (failsBeforeRename ? FailTwice : null, failsBeforeRename ? null : FailTwice);

        trio[3].Partitions.Tell(new SweepFolders(ClusterImage.Empty.With(trio.Topic)));

        await Eventually.TrueAsync(() => files.ListFolders(trio[3].Storage.PartitionsFolder).Count == 0);
        Assert.Equal(3, failures);

        void FailTwice(string path)
        {
            if (path.StartsWith(trio[3].Storage.PartitionsFolder, StringComparison.Ordinal) && ++failures <= 2)
            {
                throw new LogIOException("input/output error", path);
            }
        }
    }

    [Fact]
    public async Task A_repeated_sweep_spares_a_replica_that_was_assigned_again()
    {
        await using var trio = await RestartRemovedReplicaAsync();
        var (folder, renames) = (trio[3].Storage.FolderOf(ReplicaTrio.Name), 0);
        trio[3].Files.Renaming = path =>
        {
            if (path == folder && Interlocked.Increment(ref renames) == 1)
            {
                // Sent from within the sweep, so that it precedes the retry.
                trio.Publish(trio.Partition with { Move = new PartitionMove(8, NodeId.None, new NodeId(3)) });
                throw new LogIOException("input/output error", path);
            }
        };

        trio[3].Partitions.Tell(new SweepFolders(ClusterImage.Empty.With(trio.Topic)));
        await trio[3].AwaitIdleAsync();
        await trio.FinishReassignmentAsync();
        await AdvanceAsync(trio, TimeSpan.FromSeconds(4));

        Assert.Equal(["=a"], trio.RecordsOf(3));
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public async Task A_passivated_replica_that_was_shortened_is_repaired_without_a_read_or_a_scrub(int node, bool isDeleted)
    {
        await using var trio = await StartPassivatedAsync(1, 2, 3);

        await RestartAsync(trio, node, isDeleted ? File.Delete : Halve);

        await trio.AreSameAsync(1, 2, 3);
        Assert.Equal(["=a", "=b"], trio.RecordsOf(node));
    }

    [Fact]
    public async Task A_passivated_single_replica_that_was_shortened_raises_the_alarm()
    {
        await using var trio = await StartPassivatedAsync(1);

        await RestartAsync(trio, 1, Halve);

        await Eventually.TrueAsync(() => trio[1].Storage.Damage.Open.Count == 1);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task An_intact_passivated_replica_stays_closed()
    {
        await using var trio = await StartPassivatedAsync(1, 2, 3);
        var (folder, writes) = (trio[3].Storage.FolderOf(ReplicaTrio.Name), 0);

        await RestartAsync(trio, 3, _ => trio[3].Files.WaitingForDisk =
            path => Interlocked.Add(ref writes, path.StartsWith(folder, StringComparison.Ordinal) ? 1 : 0));
        await AdvanceAsync(trio, TimeSpan.FromSeconds(5));

        Assert.Equal(0, writes);
    }

    private static void Halve(string segment)
    {
        using var file = new FileStream(segment, FileMode.Open);
        file.SetLength(file.Length / 2);
    }

    private static Task AdvanceAsync(ReplicaTrio trio, TimeSpan time)
    {
        var start = trio.Clock.GetTimestamp();
        return Eventually.TrueAsync(() => trio.Clock.GetElapsedTime(start) > time);
    }

    /// <summary>Node 3 was down when it lost its replica, and has not seen the metadata since.</summary>
    private static async Task<ReplicaTrio> RestartRemovedReplicaAsync()
    {
        var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");
        await trio.AreSameAsync(1, 2, 3);
        await trio.KillAsync(3);
        await trio.ReassignAsync(7, from: 3, to: -1);
        await trio.StartNodeAsync(3);
        return trio;
    }

    private static async Task<ReplicaTrio> StartPassivatedAsync(params int[] replicas)
    {
        var trio = await ReplicaTrio.StartAsync(replicas, ["broker.partition.idle-timeout=1s", "broker.log.retention-age=infinite"], []);
        await trio.StoreAsync(1, "a");
        await trio.StoreAsync(1, "b");
        await trio.AreSameAsync(replicas);
        await AdvanceAsync(trio, TimeSpan.FromSeconds(5));
        return trio;
    }

    /// <param name="change">Called with the segment's path, before the restarted node learns of the partition.</param>
    private static async Task RestartAsync(ReplicaTrio trio, int node, Action<string> change)
    {
        await trio.KillAsync(node);
        await trio.StartNodeAsync(node);
        change(Assert.Single(Directory.GetFiles(trio[node].Storage.FolderOf(ReplicaTrio.Name), "*.log")));
        trio[node].Tell(trio.Topic);
        trio[node].Partitions.Tell(new HostedAtStart());
    }
}
