using ActorBroker.Client;
using ActorBroker.Simulation.Model;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Steps;
using ActorBroker.Simulation.Workload;

namespace ActorBroker.Simulation.Checks;

/// <summary>The step <c>check</c>, with which every run also ends: heals all faults, and checks what clients and disks then show.</summary>
internal sealed class ClusterCheck(ScriptContext run, Verdict verdict, Writers writers, Readers readers)
{
    /// <summary>After the last fault, everything has to work again within this time.</summary>
    public static readonly TimeSpan RecoveryMax = TimeSpan.FromMinutes(1);

    public required FaultSteps Faults { get; init; }

    public required PowerSteps Power { get; init; }

    public required TopicSteps Topics { get; init; }

    public required UpgradeSteps Upgrades { get; init; }

    public required UndoSteps Undo { get; init; }

    public required ErasureSteps Erasures { get; init; }

    public required ClientState State { get; init; }

    public required ServedBatchChecker Served { get; init; }

    public required WorkloadSteps Workloads { get; init; }

    /// <param name="isLast">False lets the workloads continue. Replicas then keep changing, so they are not compared.</param>
    public async Task RunAsync(bool isLast)
    {
        await Power.FinishAsync();
        Faults.HealAll();
        await Upgrades.CheckAsync();
        await Undo.UndoAsync();
        var deadline = run.World.Now + RecoveryMax;
        await Task.WhenAll(isLast ? Workloads.StopAndCheckAsync() : Task.CompletedTask, CheckModelAsync());
        run.Symptoms.AddRange(StoredCopies.Violations(run));
        verdict.Violations.AddRange(MetadataAgreement.Violations(run.Cluster.Nodes));
        CheckServedBatches();

        // The alarm has to be there before a scrub, and has to outlast a restart.
        var isExcused = await verdict.JudgeAsync(run.Budget.IsExceeded);
        if (verdict.EndsRun) return;
        if (!isExcused)
        {
            // The model's checks have just written and elected, so the replicas get their time again.
            isExcused = await CheckReplicasAsync(run.Topics.Count > 0 ? run.World.Now + RecoveryMax : deadline, isIdle: isLast);
        }
        else if (!run.Budget.LeavesNoEvidence)
        {
            await CheckAfterRestartAsync();
        }

        if (isExcused && !verdict.EndsRun) await CheckRemediesAsync(stopsWorkloads: !isLast);
        verdict.EndsRun = isExcused;
        run.Budget.OnRecovered();
    }

    /// <returns>Whether an alarm has excused a symptom.</returns>
    private async Task<bool> CheckReplicasAsync(TimeSpan deadline, bool isIdle)
    {
        var replicas = new ReplicaCheck(run).RunAsync(deadline, isIdle);
        await LeaderChanges.WatchAsync(run, Task.WhenAll(replicas, run.PauseAsync(3)));
        CheckServedBatches();    // the scrub has read and repaired more
        return await verdict.JudgeAsync(run.Budget.IsExceeded);
    }

    /// <summary>An alarm is worth only as much as its remedy, after which writes must succeed, and the replicas must be equal.</summary>
    private async Task CheckRemediesAsync(bool stopsWorkloads)
    {
        if (stopsWorkloads)
        {
            await Workloads.StopAndCheckAsync();
            await verdict.JudgeAsync(mayShow: true);
        }

        // A doctor that cannot connect prints no remedy.
        if (await DoctorReport.ReadAsync(run) is not { } before) return;
        var remedies = new Remedies(run);
        await remedies.ApplyDuringAsync(async () =>
        {
            var deadline = run.World.Now + RecoveryMax;
            await Task.WhenAll(run.Topics.Select(async topic =>
            {
                // Unless a caller waits for an erasure, each replica applies it at its own time.
                if (await RequireWriteAsync(topic, deadline)) await Erasures.CheckAsync(topic);
            }));

            // With settings, schemas or erasures among the losses, the model no longer knows what must be refused or gone.
            run.Symptoms.RemoveAll(symptom => symptom.Kind == SymptomKind.Wrong);
            await new ReplicaCheck(run).RunAsync(run.World.Now + RecoveryMax, isIdle: true);
        });
        await remedies.RequireEffectAsync();
        CheckServedBatches();
        await verdict.JudgeRemediesAsync(before);
    }

    private void CheckServedBatches()
    {
        if (Served.Problem is { } served) verdict.Violations.Add(new(SymptomKind.Wrong, "", served));
    }

    private async Task CheckAfterRestartAsync()
    {
        Array.ForEach(run.Cluster.Nodes, Faults.Kill);
        Faults.HealAll();
        await CheckModelAsync();
        await verdict.JudgeAsync(mayShow: true, " after another restart");
    }

    private async Task CheckModelAsync()
    {
        if (run.Topics.Count == 0) return;
        var deadline = run.World.Now + RecoveryMax;

        // What a replica has lost may show only when it leads.
        await run.UntilAsync(deadline - (RecoveryMax / 2), () => !LeaderInvariant.Violations(run.Cluster.Nodes).Any());
        await run.TryAsync(ScriptContext.StepTimeout, () => run.Cluster.Admin.ElectLeadersAsync());
        await Task.WhenAll(run.Topics.Select(topic => CheckAsync(topic, deadline)).Append(State.CheckAsync()));
    }

    private async Task CheckAsync(TopicModel topic, TimeSpan deadline)
    {
        await run.RequireAsync(topic.Name, "the end of a transaction", deadline - run.World.Now, () => writers.EndTransactionsAsync(topic));
        await Topics.PromoteAsync(topic);
        await writers.ResendAsync(topic);
        if (!await RequireWriteAsync(topic, deadline)) return;
        await run.PauseAsync(3);    // for delays, uploads, retention and compaction
        if (topic.HasAcceptedLoss) await run.TryAsync(ScriptContext.StepTimeout, () => OperatorSteps.AbortHangingAsync(topic));
        await Erasures.CheckAsync(topic);
        await readers.CheckAsync(topic);
    }

    /// <returns>Whether one has succeeded. Otherwise it is reported.</returns>
    private async Task<bool> RequireWriteAsync(TopicModel topic, TimeSpan deadline)
    {
        while (await writers.WriteAsync(topic) is { } failure)
        {
            if (run.World.Now > deadline)
            {
                run.Report(SymptomKind.Stop, topic.Name, $"a write fails {RecoveryMax.TotalSeconds} s after the last fault: {failure}");
                return false;
            }

            await run.PauseAsync(1);
        }

        return true;
    }
}
