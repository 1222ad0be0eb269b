using System.IO.Hashing;
using System.Text;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Replication;
using ActorBroker.Simulation.World;
using ActorBroker.Storage;

namespace ActorBroker.Simulation.Workload;

/// <summary>Damages stored data as a faulty disk does: a bit flips, a write is lost, or a write lands in the wrong place. It leaves one
/// good copy of everything.</summary>
/// <remarks>A lost or misdirected write shows only when the page cache has dropped the data, so it is applied after the write, when it is
/// known which other copies exist.</remarks>
/// <param name="losesUnflushed">Whether the run cuts the power, so that only flushed data is a good copy.</param>
internal sealed class DiskDamage(VirtualWorld world, IReadOnlyList<Node> nodes, ServedBatchChecker served, bool losesUnflushed)
{
    private readonly List<Node> _metadataVictims = [];

    public int Count { get; private set; }

    /// <summary>Damages batches that every other replica has intact.</summary>
    public void HitRecords(Node node)
    {
        if (PickReplica(node) is not var (name, partition) || partition is not { IsReassigning: false, Replicas.Length: > 1 })
        {
            return;
        }

        var others = partition.Replicas.Where(replica => replica != node.Id)
            .Select(replica => BatchesIn(nodes[replica.Value - 1], FolderOf(name), losesUnflushed).Select(each => each.Hash).ToHashSet())
            .ToArray();
        HitBatches(node, FolderOf(name), batch => Array.TrueForAll(others, held => held.Contains(batch.Hash)), flipsOnly: false);
    }

    /// <summary>Damages an index, a producer snapshot or a checkpoint. The one that names a replica's entries in the shared log is not
    /// derived: after a power failure, they may be the only good copy.</summary>
    public void HitDerivedFile(Node node)
    {
        if (PickReplica(node) is var (name, partition))
        {
            var names = node.Disk.ListFiles(FolderOf(name)).Where(file => !IsSegment(file) && file != SharedTailFile.FileName).ToArray();
            HitFile(node, names.Length == 0 ? "" : Path.Combine(FolderOf(name), Any(names)));
        }
    }

    /// <summary>Damages one of the two copies of the hard states. It is always the same copy on a node, so the other stays
    /// intact.</summary>
    public void HitHardStates(Node node) =>
        HitFile(node, Path.Combine(Node.MetadataFolder, HardStates.FileName + (node.Id.Value % 2 == 0 ? "" : ".copy")));

    /// <summary>Cuts off the last segment of each replica at a random byte. The node must be down.</summary>
    public static void ShortenLogs(Node node, Random random)
    {
        foreach (var path in node.Folders.SelectMany(name => SegmentsIn(node, Path.Combine(Node.PartitionsFolder, name)).TakeLast(1)))
        {
            node.Disk.Shorten(path, random.Next(node.Disk.Peek(path).Length + 1));
        }
    }

    /// <summary>Damages the same hard state in both copies, so that its replica loses its term and vote.</summary>
    public static void LoseHardState(Node node, Random random) => DamageBothCopies(node, bytes => random.Next(bytes.Length / 2));

    /// <summary>As <see cref="LoseHardState"/>, for the latest hard state of this partition.</summary>
    public static void LoseHardStateOf(Node node, TopicPartition name) =>
        DamageBothCopies(node, bytes => bytes.AsSpan().LastIndexOf(Encoding.UTF8.GetBytes(PartitionFolder.NameOf(name))));

    /// <summary>Damages records or a snapshot that the other nodes have applied. At most two nodes are damaged. In the second node's log,
    /// only bits are flipped: a log whose end is unknown can be repaired only by a leader, and electing one takes a majority of intact
    /// voters.</summary>
    public void HitMetadata(Node node)
    {
        if (!_metadataVictims.Contains(node) && _metadataVictims.Count < 2)
        {
            _metadataVictims.Add(node);
        }

        if (!_metadataVictims.Contains(node))
        {
            return;
        }

        var applied = nodes.Where(other => other != node).Min(other => other.Metadata.Current.Version);
        var batches = BatchesIn(node, Node.MetadataFolder, isDurable: false);
        var isSecond = _metadataVictims[0] != node;
        if (world.Random.Next(3) > 0)
        {
            HitBatches(node, Node.MetadataFolder, batch => batch.Offset < applied, flipsOnly: isSecond);
        }
        else if (batches.Count > 0 && applied > batches[^1].Offset)
        {
            var names = node.Disk.ListFiles(Node.MetadataFolder)
                .Where(file => !IsSegment(file) && !file.StartsWith(HardStates.FileName, StringComparison.Ordinal)).ToArray();
            var hitsSnapshot = names.Contains(MetadataSnapshot.FileName) && world.Random.Next(2) == 0;
            HitFile(node, Path.Combine(Node.MetadataFolder, hitsSnapshot || names.Length == 0 ? MetadataSnapshot.FileName : Any(names)));
        }
    }

    /// <summary>Finds damage that a scrub should have repaired, and that a comparison of the replicas would not reveal.</summary>
    /// <param name="logStarts">By the name of the partition's directory.</param>
    public static IEnumerable<string> UnrepairedDamage(Node node, IReadOnlyDictionary<string, long> logStarts)
    {
        var states = Path.Combine(Node.MetadataFolder, HardStates.FileName);
        if (!node.Disk.Peek(states).AsSpan().SequenceEqual(node.Disk.Peek(states + ".copy")))
        {
            yield return $"the copies of {states} differ on node {node.Id}";
        }

        // An operator may have deleted a topic because its damage cannot be repaired.
        var image = node.LastImage;
        var givenUp = (node.Machine?.System.GetExtension<NodeStorage>()?.Damage.Open ?? [])
            .Where(each => each.IsUnrepairable && image.IsHidden(each.TopicId))
            .Select(each => PartitionFolder.NameOf(each.Partition with { Topic = image.TopicsById[each.TopicId].StoredName }));
        foreach (var folder in node.Folders.Except(givenUp).Select(name => Path.Combine(Node.PartitionsFolder, name)))
        {
            byte[] log = [.. SegmentsIn(node, folder).SelectMany(path => node.Disk.Peek(path))];
            if (!ServedBatchChecker.AreWhole(LogBytes.WithoutDeletedDamage(log, logStarts.GetValueOrDefault(Path.GetFileName(folder)))))
            {
                yield return $"{folder} is still damaged on node {node.Id}";
            }
        }
    }

    private static void DamageBothCopies(Node node, Func<byte[], int> choosePosition)
    {
        var path = Path.Combine(Node.MetadataFolder, HardStates.FileName);
        var bytes = node.Disk.Peek(path);
        var at = choosePosition(bytes);
        foreach (var copy in bytes.Length > 0 ? [path, path + ".copy"] : Array.Empty<string>())
        {
            node.Disk.Corrupt(copy, at, [(byte)~bytes[at]]);
        }
    }

    private static bool IsSegment(string file) => file.EndsWith(".log", StringComparison.Ordinal);

    private static string FolderOf(TopicPartition name) => Path.Combine(Node.PartitionsFolder, PartitionFolder.NameOf(name));

    private static IEnumerable<string> SegmentsIn(Node node, string folder) =>
        node.Disk.ListFiles(folder).Where(IsSegment).Select(file => Path.Combine(folder, file));

    /// <summary>The batches with a valid CRC, also those after a damaged one.</summary>
    private static List<StoredBatch> BatchesIn(Node node, string folder, bool isDurable)
    {
        var found = new List<StoredBatch>();
        foreach (var path in SegmentsIn(node, folder))
        {
            var bytes = node.Disk.Peek(path, isDurable);
            for (var at = 0; at < bytes.Length; at++)
            {
                if (BatchView.Read(bytes.AsSpan(at), int.MaxValue, out var batch) == BatchError.None)
                {
                    var whole = bytes.AsMemory(at, batch.SizeInBytes);
                    found.Add(new StoredBatch(path, at, whole, batch.BaseOffset.Value, XxHash64.HashToUInt64(whole.Span)));
                    at += batch.SizeInBytes - 1;
                }
            }
        }

        return found;
    }

    private T Any<T>(IReadOnlyList<T> all) => all[world.Random.Next(all.Count)];

    /// <summary>The many partitions of the internal topics are mostly empty, so only those with records are chosen.</summary>
    private (TopicPartition Name, PartitionImage Partition)? PickReplica(Node node)
    {
        var held = node.Metadata.Current.Topics.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal)
            .SelectMany(topic => topic.Partitions, (topic, each) => (Name: new TopicPartition(topic.Name, each.Number), Partition: each))
            .Where(each => each.Partition.Replicas.Contains(node.Id) && node.Disk.FolderExists(FolderOf(each.Name))).ToArray();
        world.Random.Shuffle(held);
        var index = Array.FindIndex(held, each => SegmentsIn(node, FolderOf(each.Name)).Any(path => node.Disk.Peek(path).Length > 0));
        return index < 0 ? null : held[index];
    }

    private void HitBatches(Node node, string folder, Predicate<StoredBatch> hasGoodCopy, bool flipsOnly)
    {
        var all = BatchesIn(node, folder, isDurable: false);
        if (all.FindAll(hasGoodCopy) is not { Count: > 0 } eligible)
        {
            return;
        }

        // Favour the last batch, where damage looks like a torn write, and the start of the header, which the CRC does not cover.
        var batch = world.Random.Next(4) == 0 ? eligible[^1] : Any(eligible);
        var kind = flipsOnly ? Kind.BitFlip : (Kind)Math.Max(0, world.Random.Next(-1, 3));
        var bytes = kind switch
        {
            Kind.BitFlip => batch.Bytes.ToArray(),
            Kind.LostWrite => new byte[batch.Bytes.Length],
            _ => Any(all).Bytes.ToArray(),
        };
        if (kind == Kind.BitFlip)
        {
            Flip(bytes, world.Random.Next(world.Random.Next(3) == 0 ? BatchView.HeaderBytes / 3 : bytes.Length));
        }

        var end = batch.Position + bytes.Length;
        if (all.Exists(each => each.Path == batch.Path && each.Position > batch.Position && each.Position < end && !hasGoodCopy(each)))
        {
            return;
        }

        if (kind == Kind.BitFlip)
        {
            served.Forbid(bytes);
        }

        Write(node, batch.Path, batch.Position, bytes, $"{kind} at offset {batch.Offset}");
    }

    private void HitFile(Node node, string path)
    {
        if (node.Disk.Peek(path) is not { Length: > 0 } file)
        {
            return;
        }

        var kind = (Kind)world.Random.Next(3);
        var (at, from) = (world.Random.Next(file.Length), world.Random.Next(file.Length));
        var length = Math.Min(1 + world.Random.Next(512), file.Length - from);
        var bytes = kind switch
        {
            Kind.BitFlip => [file[at]],
            Kind.LostWrite => new byte[length],
            _ => file[from..(from + length)],
        };
        if (kind == Kind.BitFlip)
        {
            Flip(bytes, 0);
        }

        Write(node, path, at, bytes, $"{kind}");
    }

    private void Flip(byte[] bytes, int at) => bytes[at] ^= (byte)(1 << world.Random.Next(8));

    private void Write(Node node, string path, int position, byte[] bytes, string what)
    {
        Count++;
        world.AddTrace("damage", $"{node.Host} {path}: {what}, {bytes.Length} bytes at {position}");
        node.Disk.Corrupt(path, position, bytes);
    }

    private enum Kind
    {
        BitFlip,
        LostWrite,
        MisdirectedWrite,
    }

    private sealed record StoredBatch(string Path, int Position, ReadOnlyMemory<byte> Bytes, long Offset, ulong Hash);
}
