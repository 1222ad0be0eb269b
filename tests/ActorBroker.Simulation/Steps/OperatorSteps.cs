using ActorBroker.Administration;
using ActorBroker.Administration.Doctor;
using ActorBroker.Cli.Administration;
using ActorBroker.Client;
using ActorBroker.Scrubbing;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Model;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Workload;

namespace ActorBroker.Simulation.Steps;

/// <summary>What an operator does to nodes and replicas. A request may be refused or time out, which is no symptom.</summary>
internal sealed class OperatorSteps(ScriptContext run)
{
    private static readonly TimeSpan ChangeTimeMax = 2 * ClusterCheck.RecoveryMax;

    private BrokerAdmin Admin => run.Cluster.Admin;

    /// <returns>Whether the scrub has checked everything, and left no damage.</returns>
    public static async Task<bool> ScrubAsync(ScriptContext run, Node node)
    {
        var id = new Guid(run.World.Random.Next(), 0, 0, new byte[8]);
        var scrub = await run.Cluster.Admin.StartScrubAsync(node.Id, id, topic: null, ScrubSettings.RateMax, default);
        while (scrub is { IsRunning: true })
        {
            await run.PauseAsync(0.5);
            scrub = await run.Cluster.Admin.DescribeScrubAsync(node.Id, id, default);
        }

        run.World.AddTrace("fault", $"node {node.Id}: {scrub}");
        return scrub is { IsKnown: true, Remaining: 0, Skipped: 0 };
    }

    /// <summary>A forced loss can take a transaction's marker. The operator aborts that transaction if <c>doctor</c> says so.</summary>
    public static async Task AbortHangingAsync(TopicModel topic)
    {
        var admin = topic.Cluster.Admin;
        var findings = await new GroupChecks(admin, await ClusterSample.ReadAsync(admin, default), default).OfTransactionsAsync();
        if (!findings.Any(finding => finding.Check == "hanging-transaction" && finding.Subject == topic.Name)) return;
        foreach (var producer in (await OpenTransactions.ReadAsync(admin, [topic.Partition], default)).Hanging)
        {
            topic.AcceptLoss(producer.TransactionStart.Value);
            await admin.AbortInPartitionAsync(producer);
        }
    }

    public void AddTo(Verbs verbs)
    {
        verbs.AddForNodes("configure NODES [SETTING=VALUE…]", (node, step) =>
        {
            foreach (var (name, value) in step.Settings) node.Overrides[name] = value;
            NodeConfig.Build(new BrokerNodeOptions { Set = [.. step.Options] });    // refuses an unknown setting now
        });
        Add("drain NODE", step => Admin.DrainNodeAsync(run.NodesOf(step)[0].Id, isDraining: true));
        Add("undrain NODES", step => Task.WhenAll(run.NodesOf(step).Select(node => Admin.DrainNodeAsync(node.Id, isDraining: false))));
        verbs.Add("replace NODES", async step =>
        {
            foreach (var node in run.NodesOf(step)) await ReplaceAsync(node);
        });
        verbs.Add("scale-down NODE", step => ScaleDownAsync(run.NodesOf(step)[0]));
        Add("elect", _ => Admin.ElectLeadersAsync());
        Add("scrub", _ => ScrubAllAsync());
        Add("purge-set-aside", step =>
        {
            run.SkipIf(run.Cluster.Running.Sum(node => node.PurgeAlarms()) == 0, step, "nothing is set aside");
            return Task.CompletedTask;
        });
        Add("reassign TOPIC NODES",
            step => Admin.ReassignPartitionsAsync([new(step[0], 0)], [.. run.NodesOf(step, 1).Select(it => it.Id)]));
        verbs.Add("accept-loss TOPIC", async step =>
        {
            await ScrubAllAsync();
            await Task.WhenAll(run.TopicsOf(step).Where(topic => topic.Cluster == run.Cluster).Select(AcceptLossAsync));
        });

        void Add(string usage, Func<Step, Task> act) => verbs.Add(usage, async step =>
        {
            run.Budget.Disturb(null);
            var failure = await run.TryAsync(ScriptContext.StepTimeout, () => act(step));
            run.SkipIf(failure is not null && run.Budget.Faulty.Count == 0, step, $"{failure}");
        });
    }

    /// <summary>Gives a node an empty disk once <c>ok-to-stop</c> allows it, which has to lose nothing.</summary>
    private Task<bool> ReplaceAsync(Node node) => run.RequireAsync("", $"replacing node {node.Id}", ChangeTimeMax, async () =>
    {
        run.Budget.Disturb(null);
        await UntilAsync(async () => (await ClusterStopCheck.TakeAsync(Admin, node.Id, default)).Blockers.Count == 0);
        await StartEmptyAsync(node);
    });

    /// <summary>Drains a node, and discards its disk as soon as the tool calls that safe. It then returns, for the final check.</summary>
    private Task<bool> ScaleDownAsync(Node node) => run.RequireAsync("", $"draining node {node.Id}", ChangeTimeMax, async () =>
    {
        run.Budget.Disturb(null);
        await Admin.DrainNodeAsync(node.Id);
        await UntilAsync(async () => (await ClusterState.ReadWithHiddenAsync(Admin, default)).CountOn([node.Id]) == 0);
        await StartEmptyAsync(node);
        await Admin.DrainNodeAsync(node.Id, isDraining: false);
    });

    private async Task StartEmptyAsync(Node node)
    {
        await node.StopAsync();
        node.Replace();
        node.IsKeptDown = false;
        node.Start();
        await run.UntilAsync(run.World.Now + ClusterCheck.RecoveryMax, () => node.Metadata.Current.IsOnline(node.Id));
    }

    private async Task UntilAsync(Func<Task<bool>> condition)
    {
        for (var isTrue = false; !isTrue; await run.PauseAsync(isTrue ? 0 : 1))
        {
            await run.TryAsync(ScriptContext.StepTimeout, async () => isTrue = await condition());
        }
    }

    private Task<string?[]> ScrubAllAsync() =>
        Task.WhenAll(run.Cluster.Running.Select(node => run.TryAsync(ScriptContext.StepTimeout, () => ScrubAsync(run, node))));

    /// <summary>Follows the remedies <c>topics repair --accept-loss --force</c> and <c>topics elect --accept-loss</c>.</summary>
    private async Task AcceptLossAsync(TopicModel topic)
    {
        foreach (var node in run.Cluster.Running.ToList())
        {
            var failure = await run.TryAsync(ScriptContext.StepTimeout, async () =>
            {
                var results = await Admin.RepairAsync(node.Id, topic.Name, [0], LossHandling.Force, default);
                foreach (var lost in results.Where(each => each.Result == RepairResult.Lost)) topic.AcceptLoss(lost.First);
            });
            if (failure is not null && run.Budget.IsExceeded) topic.AcceptLoss(from: 0);
        }

        if (run.Cluster.Image.Partition(topic.Partition) is { MayHaveLostRecords: true })
        {
            topic.AcceptLoss(from: 0);
            await run.TryAsync(ScriptContext.StepTimeout, () => Admin.ElectLeadersAsync([topic.Partition], mayLoseData: true));
        }
    }
}
