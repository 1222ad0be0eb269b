using ActorBroker.Simulation.Model;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Checks;

/// <summary>The step <c>probe</c>: writes to every topic while the faults stay as they are. After a time to adapt, leaders must stay, and
/// writes must succeed.</summary>
internal sealed class SteadyFaultCheck(ScriptContext run, Verdict verdict, Writers writers, WayIn way)
{
    private static readonly TimeSpan Adaptation = TimeSpan.FromSeconds(15), Observation = TimeSpan.FromSeconds(25);

    public async Task RunAsync()
    {
        var writing = Task.WhenAll(run.Topics.Select(ProbeAsync));
        await run.World.Pause(Adaptation);
        await LeaderChanges.WatchAsync(run, run.World.Pause(Observation));
        await writing;
        await verdict.JudgeAsync(mayShow: !run.Budget.MustBeAvailable);
    }

    private async Task ProbeAsync(TopicModel topic)
    {
        var (from, isWritten, failure) = (run.World.Now + Adaptation, false, "");
        for (; run.World.Now < from + Observation; await run.PauseAsync(0.3))
        {
            failure = await writers.WriteAsync(topic, way);
            isWritten |= failure is null && run.World.Now > from;
        }

        // A promoted topic has only as many replicas as its source.
        var hasLostOnlyReplica = run.Cluster.Nodes.Length > 1 && run.Cluster.Image.Partition(topic.Partition)?.Replicas is [var only]
            && run.Budget.Faulty.Any(node => node.Id == only);
        if (!isWritten && !hasLostOnlyReplica)
        {
            run.Report(SymptomKind.Stop, topic.Name, $"no write succeeds in {Observation.TotalSeconds} s: {failure}");
        }
    }
}
