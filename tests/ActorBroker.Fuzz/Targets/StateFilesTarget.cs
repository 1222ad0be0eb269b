using System.Text;
using ActorBroker.Cluster;
using ActorBroker.Controller.Replication;
using ActorBroker.Fuzz.Running;
using ActorBroker.Log;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Migration;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Testing;
using ActorBroker.Tests.Cluster;
using ActorBroker.Tests.Migration;

namespace ActorBroker.Fuzz.Targets;

/// <summary>A node's small files: persisted actor events, known peers and the metadata snapshot.</summary>
/// <remarks>The events read must be among those written, or the file must be rejected. A metadata snapshot that is accepted must be usable
/// for startup.</remarks>
internal sealed class StateFilesTarget : FuzzTarget
{
    private static readonly StateEvent[] Events =
        [.. Enumerable.Range(4, 6).Select(
            number => new StateEvent(
                $"partition:t-{number % 3}/1", number, true, 4711, "term-started-1", Encoding.UTF8.GetBytes($"{{\"Epoch\":{number}}}")))];

    public override string Name => "state-files";

    public override int Weight => 15;

    public override IReadOnlyList<FuzzSeed> Seeds { get; } =
        [new("events", EventsFile()), new("former events", LegacyFile()), new("peers", Peers()), new("snapshot", Snapshot().ToBytes())];

    public override IReadOnlyList<byte[]> Words => JsonWords.All;

    /// <summary>Recomputes the checksum of half the mutated snapshots. They stand for snapshots from a newer version, which have unexpected
    /// JSON and a valid checksum.</summary>
    public override byte[] Repair(FuzzSeed seed, byte[] input, Random random)
    {
        if (seed.Name is "snapshot" && input.Length > 24 && random.Next(2) == 0)
        {
            BitConverter.TryWriteBytes(input.AsSpan(8), Crc32C.Of(input.AsSpan(12)));
        }

        return input;
    }

    public override void Try(FuzzSeed seed, byte[] input)
    {
        try
        {
            switch (seed.Name)
            {
                case "events":
                    TryEvents(input);
                    break;
                case "former events":
                    TryLegacyEvents(input);
                    break;
                case "peers":
                    TryPeers(input);
                    break;
                default:
                    TryMetadata(input);
                    break;
            }
        }
        catch (LogCorruptException)
        {
            // Rejected, with an error that names the file and the position.
        }
    }

    public override long AllocatedMax(FuzzSeed seed, int inputBytes) => 4 * base.AllocatedMax(seed, inputBytes);

    /// <summary>Every event read must have been written, and a subsequent write must be readable.</summary>
    private static void TryEvents(byte[] input)
    {
        var disk = new MemoryDisk();
        var storage = new NodeStorage(disk, "/data", TimeProvider.System);
        disk.CreateFolder(storage.MetadataFolder);
        disk.Replace(HardStates.PathIn(storage), input);
        var read = HardStatesFile.Read(input).Events;
        if (read.Concat(HardStatesFile.Read(input, EventsFile()).Events).Any(
            each => !Array.Exists(
                Events, written => written.Id == each.Id && written.SequenceNr == each.SequenceNr
                    && written.Payload.AsSpan().SequenceEqual(each.Payload))))
        {
            throw new FuzzFailure("events: one is read that was not written");
        }

        using var states = HardStates.Open(storage);
        states.Write([Events[0] with { Id = NodeStorage.MetadataId }]);
        states.Close();

        // The state of a partition without a folder is kept: it shows that the replica has lost its log.
        var expected = read.Select(each => each.Id).Distinct().Append(NodeStorage.MetadataId).Order(StringComparer.Ordinal);
        var rewritten = HardStatesFile.Read(disk.ReadAll(HardStates.PathIn(storage)));
        if (rewritten.DamagedAt != -1 || !rewritten.Events.Select(each => each.Id).Order(StringComparer.Ordinal).SequenceEqual(expected))
        {
            throw new FuzzFailure("events: the new file is not as it was written");
        }
    }

    private static void TryLegacyEvents(byte[] input)
    {
        var disk = new MemoryDisk();
        var storage = new NodeStorage(disk, "/data", TimeProvider.System);
        disk.CreateFolder(storage.MetadataFolder);
        disk.Replace(Path.Combine(storage.MetadataFolder, LegacyStateFile.Name), input);
        if (LegacyStateFile.Read(storage, NodeStorage.MetadataId).Exists(each => each.SequenceNr is not (4 or 5)))
        {
            throw new FuzzFailure("former events: one is read that was not written");
        }
    }

    private static void TryPeers(byte[] input)
    {
        var disk = new MemoryDisk();
        disk.CreateFolder("/data");
        disk.Replace("/data/cluster.peers", input);
        var peers = PeersFile.Read(disk, "/data");
        PeersFile.Write(disk, "/data", peers);
        if (!PeersFile.Read(disk, "/data").SequenceEqual(peers))
        {
            throw new FuzzFailure("peers: others are read than were written");
        }

        _ = PeersFile.Seeds([], peers, new NodeId(1), "akka.tcp://ActorBroker@a:1");
    }

    private static void TryMetadata(byte[] input)
    {
        var disk = new MemoryDisk();
        var storage = new NodeStorage(disk, "/data", TimeProvider.System);
        var folder = storage.MetadataFolder;
        disk.CreateFolder(folder);
        disk.Replace(Path.Combine(folder, MetadataSnapshot.FileName), input);
        using var store = MetadataStore.Open(storage);
        var snapshot = store.Snapshot!;
        if (store.Start != snapshot.EndOffset || store.End != snapshot.EndOffset)
        {
            throw new FuzzFailure($"snapshot: ends at {snapshot.EndOffset}, and the log is {store.Start}..{store.End}");
        }

        _ = new Raft.EpochHistory(store.Epochs());
        _ = MetadataState.From(snapshot.State, snapshot.EndOffset).ToSnapshot();
    }

    private static byte[] EventsFile()
    {
        var (bytes, _) = HardStatesFile.Write(Events[..3]);
        using var file = new MemoryStream();
        file.Write(bytes);
        HardStatesFile.Append(file, Events[3..], bytes.Length, bytes.Length);
        return file.ToArray();
    }

    private static byte[] LegacyFile() =>
        LegacyStateWriter.File(3, (4, "term-started-1", Events[0].Payload), (5, "term-started-1", Events[1].Payload));

    private static byte[] Peers()
    {
        var disk = new MemoryDisk();
        PeersFile.Write(
            disk, "/data",
            [(new NodeId(2), "akka.tcp://ActorBroker@10.0.0.2:2551"), (new NodeId(3), "akka.tcp://ActorBroker@host-3:2551")]);
        return disk.ReadAll("/data/cluster.peers")!;
    }

    private static MetadataSnapshot Snapshot()
    {
        var events = new RandomEvents(5);
        var state = MetadataState.Empty.Apply(Enumerable.Range(0, 200).SelectMany(_ => events.Record()), 100);
        return new MetadataSnapshot(100, [new EpochStart(1, 0), new EpochStart(2, 50)], state.ToSnapshot());
    }
}
