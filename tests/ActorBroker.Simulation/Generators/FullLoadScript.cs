using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Workload;

namespace ActorBroker.Simulation.Generators;

/// <summary>The swarm's corner in which all workloads run under <c>random-faults</c>.</summary>
internal static class FullLoadScript
{
    public static Script Of(int seed, int nodes, TimeSpan length, InjectedBug bug, bool isTiered)
    {
        var (random, isSound) = (Draws.From(seed), bug == InjectedBug.None);
        var isFlushed = random.OneIn(2) || bug is InjectedBug.UnflushedRecords or InjectedBug.UnflushedVotes;
        var isHeavy = !isSound || random.OneIn(11);
        var load = $"timeout={random.OneOf(2, 120)} replicas={random.OneOf(nodes, Math.Min(nodes, 3))} "
            + If(isHeavy, "load=full") + If(random.OneIn(2), "changes=on");
        return Script.Of(isSound ? "faults" : $"{bug} on {nodes}", seed,
        [
            $"cluster {nodes} broker.log.segment-age=10s broker.log.retention-age=7d broker.object-store.snapshot-interval=1m "
                + $"broker.groups.offsets-partitions={(isHeavy ? 8 : 3)} broker.transactions.state-partitions={(isHeavy ? 8 : 3)} "
                + If(isTiered, "tiered=all") + If(!isFlushed, "broker.log.flush-policy=os")
                + (isSound ? "broker.events.enabled=on " : $"broker.events.enabled=off bug={bug} ")
                + If(isSound && random.OneIn(3), "broker.partition.idle-timeout=200ms")
                + If(isSound && random.OneIn(5), "broker.cluster.records-per-snapshot=10")
                + If(isSound && random.OneIn(2), "broker.storage.scrub-interval=15s"),
            $"workload state {load}; workload accounts ledger=on {If(random.OneIn(8), "topology=on")}{load}; workload group {load}",
            If(isSound || bug == InjectedBug.ForgottenDelays, $"workload reminders {load}"),
            $"workload events {load}",
            If(isTiered, "fail-bucket"),
            $"random-faults {length.TotalSeconds:0} {If(isSound && seed % 2 == 1, "data=damage")}",
        ]);
    }

    private static string If(bool isOn, string words) => isOn ? $"{words} " : "";
}
