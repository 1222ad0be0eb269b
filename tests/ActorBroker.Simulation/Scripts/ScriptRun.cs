using ActorBroker.Controller;
using ActorBroker.Messages.Configuration;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Model;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.Steps;
using ActorBroker.Simulation.Workload;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Scripts;

/// <summary>Takes the steps of a script on a simulated cluster, until its end or the first check that finds a symptom.</summary>
internal sealed class ScriptRun(Script script, Trace trace) : IScenario
{
    private readonly VirtualWorld _world = new(script.Seed, trace);
    private ScriptContext? _run;
    private Verdict? _verdict;
    private ScriptException? _invalid;

    /// <summary>The symptoms that neither the faults nor an alarm excuse.</summary>
    public List<Symptom> Violations { get; } = [];

    public IReadOnlyList<string> Problems => Violations.ConvertAll(each => $"{each}");

    public List<Step> Taken { get; } = [];

    public IReadOnlyList<string> Skipped => _run?.Skipped ?? [];

    public Coverage Coverage => _world.Coverage;

    /// <summary>False leaves the disks as the last step left them, for a generator to inspect.</summary>
    public bool EndsWithCheck { get; init; } = true;

    public SimulatedCluster Cluster => _run!.Cluster;

    /// <exception cref="ScriptException">The script is malformed.</exception>
    public void Run(TimeSpan timeout)
    {
        List<string> exceptions = [];
        try
        {
            _world.Run(TryPlayAsync, exceptions, timeout);
        }
        finally
        {
            if (_run is { Scratch.IsValueCreated: true }) _run.Scratch.Value.Delete(recursive: true);
        }

        if (_invalid is not null) throw _invalid;
        Violations.AddRange([.. _verdict?.Violations ?? [], .. exceptions.Select(text => new Symptom(SymptomKind.Exception, "", text))]);
    }

    public override string ToString() =>
        $"{script.Name}, seed {script.Seed} hash {trace.Hash()}: {Taken.Count} of {script.Steps.Count} steps, "
        + $"{_run?.Topics.Sum(topic => topic.Acknowledged.Count())} records in the model, {_world.Steps} events, "
        + $"{_world.Now.TotalSeconds:0} virtual s, {_verdict?.Excused} symptoms with an alarm, {Violations.Count} problems";

    private async Task TryPlayAsync()
    {
        try
        {
            await PlayAsync();
        }
        catch (Exception invalid) when (invalid is ScriptException or SettingsException or NodeStartException)
        {
            _invalid = new ScriptException($"{script.Name}: {invalid.Message}");
        }
    }

    private async Task PlayAsync()
    {
        var first = script.Steps is [{ Verb: "cluster" } begin, ..] ? begin : throw new ScriptException("begin with `cluster NODES`");
        var network = new VirtualNetwork(_world);
        var run = _run = new ScriptContext(_world, network, new SimulatedCluster(_world, network, first));
        run.Budget.IsUnlimited = first.Text("budget") is not null;
        var served = Observe(run.Cluster.Bug);
        var (verbs, writers, readers) = (new Verbs(run), new Writers(run), new Readers(run));
        var (topics, workloads, faults) = (new TopicSteps(run, readers.Tables), new WorkloadSteps(run), new FaultSteps(run, served));
        var (state, applications, recipes) = (new ClientState(run), new ApplicationSteps(run, faults), new RecipeSteps(run));
        var check = new ClusterCheck(run, _verdict = new Verdict(run), writers, readers)
        {
            Faults = faults,
            Power = new PowerSteps(run, faults),
            Topics = topics,
            State = state,
            Workloads = workloads,
            Served = served,
            Undo = new UndoSteps(run, writers, state),
            Erasures = new ErasureSteps(run),
            Upgrades = new UpgradeSteps(run, faults),
        };
        topics.AddTo(verbs);
        writers.AddTo(verbs);
        workloads.AddTo(verbs);
        applications.AddTo(verbs);
        recipes.AddTo(verbs);
        faults.AddTo(verbs);
        check.Power.AddTo(verbs);
        check.Undo.AddTo(verbs);
        check.Erasures.AddTo(verbs);
        check.Upgrades.AddTo(verbs);
        new FileSteps(run, faults).AddTo(verbs);
        new OperatorSteps(run).AddTo(verbs);
        verbs.Add("cluster NODES [tiered=all] [release=previous|older] [budget=unlimited] [bug=NAME] [SETTING=VALUE…]",
            step => step == first
                ? run.RequireAsync("", "the first start", ClusterCheck.RecoveryMax, run.Cluster.AwaitReadyAsync)
                : throw step.Invalid("a script has one cluster"));
        verbs.Add("wait SECONDS", step => run.PauseAsync(step.Number(0)));
        verbs.Add("commit TOPIC", step => state.CommitAsync(run.TopicsOf(step)));
        verbs.Add("probe [via=WAY]", step => new SteadyFaultCheck(run, _verdict, writers, step.Choice<WayIn>("via")).RunAsync());
        verbs.Add("check", _ => check.RunAsync(isLast: false));

        foreach (var (step, act) in script.Steps.Select(step => (step, verbs.Find(step))).ToList().TakeWhile(_ => !_verdict.EndsRun))
        {
            _world.AddTrace("fault", $"{step}");
            Taken.Add(step);
            var (began, topicsBefore) = (_world.Now, run.Cluster.Image.Topics);
            await act(step);
            foreach (var topic in run.Cluster.Image.Topics.Keys.Except(topicsBefore.Keys)) run.Budget.OnTopicCreated(topic);
            run.Budget.CreditCaughtUpReplicas(run.Cluster.Image);
            if (_world.Now > began && step.Verb != "stop") run.Budget.OnTimePassed();
        }

        _world.AddTrace("fault", "the script has ended");
        if (!_verdict.EndsRun && EndsWithCheck)
        {
            await applications.StopAndCheckAsync();
            await recipes.StopAndCheckAsync();
            await check.RunAsync(isLast: true);
        }
    }

    private ServedBatchChecker Observe(InjectedBug bug)
    {
        if (bug != InjectedBug.None) _world.Intercept = new MessageBugInjector(bug).Intercept;
        _world.Observe += (_, message) =>
        {
            if (message is ReportInSync report && report.Change.Partitions.Any(partition => partition.Nodes.Length > 0))
            {
                _world.Coverage.Reach(RareState.IsrShrink);
            }
        };
        return new ServedBatchChecker(_world);
    }
}
