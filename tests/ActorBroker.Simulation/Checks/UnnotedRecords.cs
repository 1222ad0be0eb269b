using ActorBroker.Log;
using ActorBroker.Simulation.Steps;
using ActorBroker.Simulation.Workload;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using ActorBroker.Versions;

namespace ActorBroker.Simulation.Checks;

/// <summary>Tracks the records that replicas have written before an upgrade from 1.3.0 was finalized. No note says whether those were
/// committed, so a replica that drops them rightly warns.</summary>
internal sealed class UnnotedRecords(IReadOnlyList<Node> nodes)
{
    private readonly Dictionary<(Node Node, string Folder), long> _ends = [];
    private Node[] _withoutNotes = [];

    /// <summary>Call it after each step.</summary>
    public void Observe()
    {
        Node[] now = [.. nodes.Where(node => !ClusterFeature.ReplicaFacts.IsIn(node.LastImage.ClusterVersion))];

        // A node that has learned of the finalization during this step may have written before that.
        foreach (var node in now.Union(_withoutNotes)) ObserveLogsOf(node);
        _withoutNotes = now;
    }

    /// <summary>Whether the alarm begins among such records, or its node still keeps no notes.</summary>
    public bool Explain(Node node, SetAside alarm) => _withoutNotes.Contains(node) || (alarm.Offsets is { } offsets
        && _ends.TryGetValue((node, PartitionFolder.NameOf(new(alarm.Topic, offsets.Partition))), out var end) && offsets.From <= end);

    private void ObserveLogsOf(Node node)
    {
        foreach (var (file, bytes) in node.Disk.Contents().Where(file => FileSteps.IsData(file.Key)))
        {
            if (FileSteps.RelativePathOf(file).Split('/') is not ["partitions", var folder, [.., '.', 'l', 'o', 'g']]) continue;
            foreach (var batch in new BatchSequence(bytes, int.MaxValue))
            {
                _ends[(node, folder)] = Math.Max(_ends.GetValueOrDefault((node, folder)), batch.NextOffset.Value);
            }
        }
    }
}
