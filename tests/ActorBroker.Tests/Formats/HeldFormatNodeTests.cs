using ActorBroker.Cluster;
using ActorBroker.Membership;
using ActorBroker.Objects;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Replication;
using ActorBroker.Scrubbing;
using ActorBroker.Storage;

namespace ActorBroker.Tests.Formats;

/// <summary>The files of a node outside its logs.</summary>
public sealed class HeldFormatNodeTests
{
    private const string Folder = "data";

    [Fact]
    public void The_journal_and_replica_summaries_keep_their_bytes()
    {
        var golden = new GoldenFile("journal");
        var disk = new GoldenDisk(golden);
        var state = new ReplicaState(JsonSamples.Id, 1, 2, new(3, 4), 5, [new(0, 1, [new(3, 4)], [new(6, 7)])], null);
        var stored = ReplicaState.Of(JsonSamples.Id, 1, state.ToHardState(), "boot");
        var log = new PassivatedLog(new(2), new(3), new(1), new(5), 6, 7, 8, IsNew: false) { Uncompacted = new(9, 10) };
        var summary = new ReplicaSummary(
            1, state.ToHardState(), new(3, 5, [new(1, 3)]), log with { Remote = HeldFormatBucketTests.Root }, 11, 12);

        disk.Files.CreateFolder(Folder);
        using var journal = HardStates.Open(new NodeStorage(disk.Files, Folder, disk.Files.Clock));
        journal.Write([new StateEvent(IdOf(0), 1, true, 4711, StateSerializer.ManifestOf(stored), StateSerializer.Write(stored))]);
        journal.WritePassivated([(IdOf(1), summary.Encode()), (IdOf(2), SingleReplicaSummary.Encode(log))]);
        journal.WritePassivated([(IdOf(2), null)]);
        journal.Close();
        disk.AddChanges("closed");
        golden.AddMembers(typeof(ReplicaSummary), typeof(PassivatedLog));
        golden.Verify();

        static string IdOf(int partition) => NodeStorage.PersistenceIdOf(PartitionFolder.NameOf(new("Orders", partition)), JsonSamples.Id);
    }

    [Fact]
    public void Small_files_keep_their_bytes()
    {
        var golden = new GoldenFile("node-files");
        var disk = new GoldenDisk(golden);
        var clock = new ClockState(new(TimeSpan.Zero, TimeSpan.Zero));
        disk.Files.CreateFolder(Folder);
        ClockFile.Write(disk.Files, Folder, clock with { UpdatedMs = 1, Estimate = 2, Supported = 3, Jump = new(5, 6), FileTimeMinMs = 7 });
        PeersFile.Write(disk.Files, Folder, [(new(1), "akka.tcp://broker@one:1"), (new(2), "akka.tcp://broker@two:2")]);
        new ClaimMarker(disk.Files, Folder).Create();
        disk.AddChanges("written");

        var schedule = ScrubSchedule.Decode(null);
        var pass = new ScrubPass(JsonSamples.Id, "t", 1, 2, 3) { Partition = new("t", 4), Offset = 5, BytesChecked = 6, Found = 7 };
        schedule.Put(pass with { Repaired = 8, Lost = 9, FirstLost = "lost", Skipped = 10, SkipReason = "skipped" });
        golden.Add(ScrubSchedule.FileName, schedule.Encode());
        golden.AddMembers(typeof(ScrubState));
        golden.Verify();
    }
}
