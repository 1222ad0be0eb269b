using ActorBroker.Messages;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Checks;

/// <summary>Checks that the leaders of all partitions stay while the faults do not change.</summary>
internal static class LeaderChanges
{
    /// <summary>Allows a failover, a transfer away from an unfit node, and a return to the preferred leader.</summary>
    private const int ChangesMax = 3;

    public static async Task WatchAsync(ScriptContext run, Task until)
    {
        Dictionary<TopicPartition, (NodeId Leader, int Changes)> seen = [];
        var began = run.World.Now;
        for (; !until.IsCompleted; await run.PauseAsync(0.1))
        {
            foreach (var (name, partition) in run.Cluster.Partitions.Where(each => each.Value.Leader != NodeId.None))
            {
                var before = seen.GetValueOrDefault(name, (partition.Leader, Changes: 0));
                seen[name] = (partition.Leader, before.Changes + (before.Leader == partition.Leader ? 0 : 1));
            }
        }

        await until;
        foreach (var (name, (_, changes)) in seen.Where(each => each.Value.Changes > ChangesMax).Take(3))
        {
            run.Report(SymptomKind.Flapping, name.Topic, $"{changes} leader changes in {(run.World.Now - began).TotalSeconds:0} s");
        }
    }
}
