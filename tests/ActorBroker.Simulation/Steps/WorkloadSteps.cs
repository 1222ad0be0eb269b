using ActorBroker.Client;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Workload;

namespace ActorBroker.Simulation.Steps;

/// <summary>Starts clients that work in the background until the last check, each with its own topics and checker.</summary>
internal sealed class WorkloadSteps(ScriptContext run)
{
    /// <summary>Load is most of a run's cost, and most bugs need a particular order of faults rather than many records.</summary>
    private const int LightLoadSlowdown = 6;

    private readonly Dictionary<string, Func<Task<IEnumerable<string>>>> _checkers = [];
    private bool _isEnding;

    private BrokerClient Client => run.Cluster.Client;

    private Node[] Nodes => run.Cluster.Nodes;

    private NodeRequests Calls => new(run.World, new HostNetwork(run.Network, run.Cluster.ClientHost), Nodes.Length)
    {
        HostOf = node => Nodes[node - 1].Host.Name,
    };

    public void AddTo(Verbs verbs) =>
        verbs.Add("workload NAME [timeout=SECONDS] [replicas=N] [load=full] [changes=on] [ledger=on] [topology=on]", async step =>
        {
            if (!run.Budget.IsCalm || _checkers.ContainsKey(step[0])) throw step.Invalid("start each workload once, before any fault");

            // With a short timeout, producers fail records during outages and continue with the next ones.
            var (replicas, timeout) = (step.Number("replicas", run.Cluster.Replicas), TimeSpan.FromSeconds(step.Number("timeout", 120)));
            var isChanged = step.Text("changes") is not null && Nodes.Length > 1;
            run.World.Slowdown = step.Text("load") is null ? LightLoadSlowdown : 1;
            run.Budget.HasPairs |= isChanged;
            _checkers[step[0]] = step[0] switch
            {
                "events" => await StartEventsAsync(replicas, timeout, isChanged),
                "state" => await StartStateAsync(replicas, timeout),
                "accounts" => await StartAccountsAsync(replicas, timeout, step),
                "reminders" => await StartRemindersAsync(replicas, timeout, isChanged),
                "group" => await StartGroupAsync(),
                _ => throw step.Invalid("the workloads are events, state, accounts, reminders and group"),
            };
        });

    public Task StopAndCheckAsync()
    {
        _isEnding = true;
        return Task.WhenAll(_checkers.Select(each => run.RequireAsync("", $"the workload {each.Key}", ClusterCheck.RecoveryMax, async () =>
        {
            foreach (var problem in (await each.Value()).Take(3)) run.Report(SymptomKind.Loss, "", $"{each.Key}: {problem}");
        })));
    }

    private async Task<Func<Task<IEnumerable<string>>>> StartEventsAsync(int replicas, TimeSpan timeout, bool isChanged)
    {
        var events = new OrderedEvents(run.World, Client, Nodes.Length);
        await events.StartAsync(Calls, replicas, timeout, isChanged);
        _ = run.Cluster.TiersAllTopics ? events.ReplayAsync() : null;
        return events.ProblemsAsync;
    }

    private async Task<Func<Task<IEnumerable<string>>>> StartStateAsync(int replicas, TimeSpan timeout)
    {
        var state = new KeyedState(run.World, Client);
        await state.CreateAsync(replicas);
        var writing = state.WriteAsync(() => _isEnding, timeout);
        return async () =>
        {
            await writing;
            return await state.ProblemsAsync();
        };
    }

    private async Task<Func<Task<IEnumerable<string>>>> StartAccountsAsync(int replicas, TimeSpan timeout, Step step)
    {
        var (accounts, ledger) = (new Accounts(run.World, Client), step.Text("ledger") is null ? null : new Ledger(run.World, Client));
        await accounts.CreateAsync(replicas);
        await (ledger?.CreateAsync(replicas) ?? Task.CompletedTask);
        var system = run.Cluster.ClientHost.Machine!.System;
        var tally = step.Text("topology") is null ? null : await Tally.StartAsync(run.World, Client, system, replicas);
        _ = accounts.WatchAsync();
        _ = ledger?.WriteAsync(timeout);
        var writing = accounts.RunTransfersAsync(() => _isEnding, timeout);
        return async () =>
        {
            await writing;
            return
            [
                .. await accounts.ProblemsAsync(),
                .. ledger is null ? [] : await ledger.ProblemsAsync(await accounts.CommittedAsync()),
                .. tally is null ? [] : await tally.ProblemsAsync(),
            ];
        };
    }

    private async Task<Func<Task<IEnumerable<string>>>> StartRemindersAsync(int replicas, TimeSpan timeout, bool isChanged)
    {
        var reminders = new Reminders(run.World, Client, Nodes);
        await reminders.StartAsync(replicas, timeout);
        var writing = reminders.WriteAsync(() => _isEnding, mayReassign: isChanged);
        return async () =>
        {
            await writing;
            await run.UntilAsync(TimeSpan.MaxValue, () => reminders.IsDone);
            return reminders.Problems;
        };
    }

    private async Task<Func<Task<IEnumerable<string>>>> StartGroupAsync()
    {
        await Client.Admin.GroupOffsetsAsync("any");    // creates the topic to which the members subscribe
        var partitions = Nodes[0].Machine!.System.Settings.Config.GetInt("broker.groups.offsets-partitions");
        var workers = new Workers(run.World, Client, Calls, partitions);
        _ = workers.ChurnMembersAsync();
        return async () => await workers.ProblemsAsync();
    }
}
