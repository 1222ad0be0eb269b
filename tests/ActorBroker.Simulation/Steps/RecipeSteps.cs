using ActorBroker.Client;
using ActorBroker.Simulation.Applications.Recipes;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Workload;
using Akka.Streams;

namespace ActorBroker.Simulation.Steps;

/// <summary>Runs one recipe with the libraries' defaults, and compares its results with a model. The steps that send take no time: their
/// records follow each other while the next steps happen.</summary>
internal sealed class RecipeSteps(ScriptContext run)
{
    /// <summary>Keeps these machines apart from those of an application and of the workloads.</summary>
    private const short FirstMachine = 500;

    /// <summary>For the nodes to accept a new date, and to delete what has expired.</summary>
    private static readonly TimeSpan ExpiryTime = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan StopMax = TimeSpan.FromSeconds(100);

    private readonly List<Instance> _instances = [];
    private readonly List<Host> _hosts = [];
    private RecipeModel? _model;
    private Shop _shop = null!;
    private Task _sending = Task.CompletedTask;
    private TimeSpan _daysPassed;
    private bool _hasDiffered;

    public void AddTo(Verbs verbs)
    {
        verbs.Add("recipe PARTITIONS [program=NAME] [SETTING=VALUE…]", CreateAsync);
        AddWaiting("start-instance", (model, _) => StartInstanceAsync(model));
        AddWaiting("stop-instances", (model, _) => StopInstancesAsync(model));
        Add("kill-instance", (_, step) =>
        {
            if (run.SkipIf(_instances.Count == 0, step, "no instance runs")) return;
            _instances[0].Dispose();
            _instances.RemoveAt(0);
        });
        AddSending("send RECORDS [pause=SECONDS]",
            step => _shop.SendAsync((int)step.Number(0), TimeSpan.FromSeconds(step.Number("pause", 0))));
        AddSending("send-aborted RECORDS", step => _shop.AbortAsync((int)step.Number(0)));
        Add("send-poison", (model, step) =>
        {
            if (!run.SkipIf(!model.Recipe.HasDeadLetters(), step, "this recipe has no dead letters")) Send(_shop.SendPoisonAsync);
        });
        AddWaiting("await-sent", (_, _) => _sending);
        Add("use-librdkafka TOPIC", (model, step) =>
        {
            if (!run.SkipIf(!model.Inputs.Contains(step[0]), step, "the recipe has no such input")) _shop.ByLibrdkafka.Add(step[0]);
        });
        Add("fail-call", (model, _) => model.Dependency.FailOnce());
        Add("fail-dependency SECONDS", (model, step) => model.Dependency.DownUntil = run.World.Now + TimeSpan.FromSeconds(step.Number(0)));
        AddWaiting("pass-days DAYS [nodes=stopped]", PassDaysAsync);
        AddWaiting("compare", (model, _) => CatchUpAsync(model));

        void AddSending(string usage, Func<Step, Task> send) => Add(usage, (_, step) => Send(() => send(step)));

        void Add(string usage, Action<RecipeModel, Step> act) => AddWaiting(usage, (model, step) =>
        {
            act(model, step);
            return Task.CompletedTask;
        });

        void AddWaiting(string usage, Func<RecipeModel, Step, Task> act) =>
            verbs.Add(usage, step => run.SkipIf(_model is null, step, "there is no recipe") ? Task.CompletedTask : act(_model!, step));
    }

    /// <summary>The results become right, and still are after a while and after a stop.</summary>
    public async Task StopAndCheckAsync()
    {
        if (_model is not { } model) return;
        await CatchUpAsync(model);
        await run.PauseAsync(10);
        await CatchUpAsync(model);
        await StopInstancesAsync(model);
        await CompareAsync(model, TimeSpan.Zero);
    }

    private async Task CreateAsync(Step step)
    {
        if (_model is not null) throw step.Invalid("a script has one recipe");
        var model = _model = new RecipeModel(run, step.Choice<Recipe>("program"));
        foreach (var input in model.Inputs)
        {
            await run.Cluster.Admin.CreateTopicAsync(new NewTopic(input, (int)step.Number(0), run.Cluster.Replicas, step.Settings));
        }

        await run.Cluster.Admin.CreateTopicAsync(new NewTopic(RecipeModel.Output, 1, run.Cluster.Replicas));
        _shop = new Shop(run, model.Recipe, (await StartMachineAsync()).Client);
    }

    private async Task<(Host Host, BrokerClient Client)> StartMachineAsync()
    {
        var machine = ClientHost.Start(run.World, run.Network, run.Cluster.Nodes, (short)(FirstMachine + _hosts.Count));
        machine.Host.Machine!.ClockStep = _daysPassed;
        _hosts.Add(machine.Host);

        // A materializer blocks its caller, and so the simulation, until its own actor has started.
        _ = machine.Client.System.Materializer();
        await run.PauseAsync(0.01);
        return machine;
    }

    private async Task StartInstanceAsync(RecipeModel model)
    {
        var (host, client) = await StartMachineAsync();
        _instances.Add(new Instance(run, model, host, client));
        _instances[^1].Start();
    }

    private async Task StopInstancesAsync(RecipeModel model)
    {
        await run.RequireAsync("", $"a graceful stop of recipe {model.Recipe}", StopMax,
            () => Task.WhenAll(_instances.Select(instance => instance.StopAsync())));
        _instances.ForEach(instance => instance.Dispose());
        _instances.Clear();
    }

    private void Send(Func<Task> send)
    {
        _sending = AfterAsync(_sending);

        async Task AfterAsync(Task previous)
        {
            await previous;
            await run.RequireAsync("", "writing the input", RecipeModel.ProgressMax, send);
        }
    }

    /// <summary>Moves the date of every machine. Retention may delete what the recipe has not processed, so that comes first.</summary>
    private async Task PassDaysAsync(RecipeModel model, Step step)
    {
        var isStopped = _instances.Count == 0;
        await CatchUpAsync(model);
        if (isStopped) await StopInstancesAsync(model);
        var nodes = step.Text("nodes") is null ? [] : run.Cluster.Nodes;
        await Task.WhenAll(nodes.Select(node => node.StopAsync()));
        _daysPassed += TimeSpan.FromDays(step.Number(0));
        Array.ForEach(run.Cluster.Nodes, node => node.ClockStep = _daysPassed);
        foreach (var host in _hosts.Append(run.Cluster.ClientHost)) host.Machine?.ClockStep = _daysPassed;
        Array.ForEach(nodes, node => node.Start());
        await run.RequireAsync("", "the start after those days", ClusterCheck.RecoveryMax, async () =>
        {
            await run.Cluster.AwaitReadyAsync();

            // A coordinator expires nothing until a request has loaded it.
            await run.Cluster.Admin.GroupOffsetsAsync("monitoring");
        });
        await run.World.Pause(ExpiryTime);
    }

    private async Task CatchUpAsync(RecipeModel model)
    {
        await _sending;
        await run.UntilAsync(model.Dependency.DownUntil, () => false);
        if (_instances.Count == 0 && await DifferenceAsync(model, TimeSpan.Zero) is not null) await StartInstanceAsync(model);
        await CompareAsync(model, RecipeModel.ProgressMax);
    }

    /// <summary>Later differences follow from the first, so only that one is reported.</summary>
    private async Task CompareAsync(RecipeModel model, TimeSpan limit)
    {
        if (_hasDiffered || await DifferenceAsync(model, limit) is not { } difference) return;
        model.Report(SymptomKind.Wrong, difference);
        _hasDiffered = true;
    }

    private async Task<string?> DifferenceAsync(RecipeModel model, TimeSpan limit)
    {
        string? difference = null;
        await run.RequireAsync("", "reading the results", RecipeModel.ProgressMax * 2,
            async () => difference = await model.DifferenceAfterAsync(_shop.Acknowledged, limit));
        return difference;
    }
}
