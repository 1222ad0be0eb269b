using ActorBroker.Simulation.Model;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Checks;

/// <summary>The step <c>probe</c>: writes to every topic while the faults stay as they are. After a time to adapt, leaders must stay, and
/// writes must succeed.</summary>
internal sealed class SteadyFaultCheck(ScriptContext run, Verdict verdict, Writers writers, WayIn way)
{
    private static readonly TimeSpan Adaptation = TimeSpan.FromSeconds(15), Observation = TimeSpan.FromSeconds(25);

    /// <summary>The longest time without a successful write that counts as available.</summary>
    private static readonly TimeSpan GapMax = TimeSpan.FromSeconds(5);

    /// <param name="successes">The times at which writes have succeeded, in order.</param>
    public static TimeSpan LongestGap(IEnumerable<TimeSpan> successes, TimeSpan from, TimeSpan end)
    {
        TimeSpan[] times = [from, .. successes.Where(time => from < time && time < end), end];
        return times.Zip(times.Skip(1), (before, after) => after - before).Max();
    }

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
        var (from, successes, lastFailure) = (run.World.Now + Adaptation, new List<TimeSpan>(), "the writes are slow");
        for (; run.World.Now < from + Observation; await run.PauseAsync(0.3))
        {
            if (await writers.WriteAsync(topic, way) is { } failure) lastFailure = failure;
            else successes.Add(run.World.Now);
        }

        // A promoted topic has only as many replicas as its source. A topic has two while a removed node is being replaced, and keeps two
        // if it was created then.
        var replicas = run.Cluster.Image.Partition(topic.Partition)?.Replicas ?? [];
        var hasTooFew = run.Cluster.Nodes.Length > 1 && (replicas.Length == 1 || (replicas.Length == 2 && run.Budget.MustBeAvailable));
        var hasLostMajority = hasTooFew && run.Budget.Faulty.Any(node => replicas.Contains(node.Id));

        // Beyond the budget, only an outage that lasts needs an alarm.
        var gap = LongestGap(successes, from, from + Observation);
        var isUnavailable = run.Budget.MustBeAvailable ? gap > GapMax : !successes.Exists(time => time > from);
        if (isUnavailable && !hasLostMajority)
        {
            run.Report(SymptomKind.Stop, topic.Name, $"no write succeeds for {gap.TotalSeconds:0.0} s: {lastFailure}");
        }
    }
}
