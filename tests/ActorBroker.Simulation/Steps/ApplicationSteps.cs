using ActorBroker.Client;
using ActorBroker.Messages.Delivery;
using ActorBroker.Persistence;
using ActorBroker.Simulation.Applications;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Workload;
using Akka.Configuration;
using Akka.Streams;

namespace ActorBroker.Simulation.Steps;

/// <summary>Runs one application on the client libraries, through the events of an ordinary day. Only <c>wait</c> lets an outage or a
/// slow handler pass, so that the next steps meet it.</summary>
internal sealed class ApplicationSteps(ScriptContext run, FaultSteps faults)
{
    /// <summary>A producer and a classic group learn of new partitions within metadata-max-age, 5 minutes.</summary>
    private static readonly TimeSpan ProgressMax = TimeSpan.FromMinutes(7);

    /// <summary>How long an event may still be felt: a session times out after 45 s.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(60);

    /// <summary>For a graceful stop: when nothing is in its way, and otherwise beyond the handler's own time.</summary>
    private static readonly TimeSpan PromptStopMax = TimeSpan.FromSeconds(8), StopMax = TimeSpan.FromSeconds(100);

    private readonly List<Member> _members = [];
    private ApplicationModel? _model;
    private Feeder? _feeder;
    private Config _settings = Config.Empty;
    private Task _outage = Task.CompletedTask;
    private TimeSpan _disturbedUntil = TimeSpan.MinValue;
    private short _machines;

    public void AddTo(Verbs verbs)
    {
        verbs.Add("application PARTITIONS [consume=WAY] [produce=WAY] [protocol=classic]", StartAsync);
        Add("feed RECORDS", (_, step) => _feeder!.Feed((int)step.Number(0), IsCalmSince));
        Add("slow-handler SECONDS [after=CALLS]", (model, step) => Plan(model, step, throws: false));
        Add("failing-handler SECONDS [after=CALLS]", (model, step) => Plan(model, step, throws: true));
        Add("outage NODES SECONDS", (_, step) => _outage = OutageAsync(_outage, step));
        AddWaiting("add-member", async (model, step) =>
        {
            await _outage;
            if (!run.SkipIf(model.Way.IsAlone(), step, "this application has one member")) await AddMemberAsync(model);
        });
        AddWaiting("stop-member", (model, _) => ReplaceOldestAsync(model, member => StopAsync(model, member)));
        AddWaiting("kill-member", (model, _) => ReplaceOldestAsync(model, _ => Task.CompletedTask));
        AddWaiting("recreate-input PARTITIONS [gap=SECONDS]", RecreateAsync);
        AddWaiting("grow-input PARTITIONS", GrowAsync);
        AddWaiting("check-commits", (model, _) => WhenUpAsync("checking the commits", model.CheckCommitsAsync));

        void Add(string usage, Action<ApplicationModel, Step> act) => AddWaiting(usage, (model, step) =>
        {
            act(model, step);
            return Task.CompletedTask;
        });

        void AddWaiting(string usage, Func<ApplicationModel, Step, Task> act) =>
            verbs.Add(usage, step => run.SkipIf(_model is null, step, "there is no application") ? Task.CompletedTask : act(_model!, step));
    }

    /// <summary>Every record is processed, no commit has passed one, and the application stops promptly with all of them committed.
    /// </summary>
    public async Task StopAndCheckAsync()
    {
        if (_model is not { } model) return;
        await WhenUpAsync("checking the commits", model.CheckCommitsAsync);
        await run.RequireAsync("", "writing the input", ProgressMax, () => _feeder!.Idle);
        await run.UntilAsync(model.Handler.DisturbedUntil, () => false);
        var isProcessed = false;
        await WhenUpAsync("the final check", async () => isProcessed = await model.AwaitProcessedAsync(ProgressMax));
        model.Handler.ForgetPlans();
        await run.UntilAsync(run.World.Now + ProgressMax, () => IsCalm(model));
        await run.PauseAsync(5);
        await Task.WhenAll(_members.Select(member => StopAsync(model, member)));
        await WhenUpAsync("checking the commits", model.CheckCommitsAsync);
        if (isProcessed && model.Way.CommitsAtStop()) await WhenUpAsync("checking the stop", model.CheckAllCommittedAsync);
        _members.ForEach(member => member.Dispose());
    }

    private static void Plan(ApplicationModel model, Step step, bool throws) =>
        model.Handler.Plan(step.Number("after", 0), TimeSpan.FromSeconds(step.Number(0)), throws);

    private bool IsCalmSince(TimeSpan time) => _outage.IsCompleted && time - Aftermath >= _disturbedUntil;

    private bool IsCalm(ApplicationModel model) => IsCalmSince(run.World.Now) && !model.Handler.HasPlans
        && (model.Handler.DisturbedUntil == TimeSpan.Zero || run.World.Now - Aftermath >= model.Handler.DisturbedUntil);

    private async Task StartAsync(Step step)
    {
        if (_model is not null) throw step.Invalid("a script has one application");
        var model = _model = new ApplicationModel(run, step.Choice<WayToConsume>("consume"));
        _settings = ConfigurationFactory.ParseString($$"""
            actorbroker.client.consumer {
              group-protocol = {{step.Text("protocol") ?? "consumer"}}
              buffer-bytes = 64k
            }
            actorbroker.client.producer.batch-bytes = 16k
            akka.persistence.journal { plugin = akka.persistence.journal.actorbroker, actorbroker.circuit-breaker.call-timeout = infinite }
            akka.persistence.snapshot-store.plugin = akka.persistence.no-snapshot-store
            """).WithFallback(BrokerReadJournal.DefaultConfiguration());
        await model.CreateInputAsync((int)step.Number(0));
        await run.Cluster.Admin.CreateTopicAsync(new NewTopic(ApplicationModel.Output, 1, run.Cluster.Replicas));
        if (model.Way.IsShared())
        {
            // This model knows no dead letters, so no job may use up its deliveries.
            await run.Cluster.Admin.AlterGroupConfigsAsync(
                ApplicationModel.Group, new Dictionary<string, string> { [ShareSettingNames.DeliveryLimit] = "10" });
        }

        var way = model.Way == WayToConsume.Projection ? WayToProduce.Journal : step.Choice<WayToProduce>("produce");
        var feeding = (await StartMachineAsync()).Client;
        await feeding.Admin.DescribeClusterAsync();
        _feeder = new Feeder(run, model, way, feeding);
        await AddMemberAsync(model);
        await run.PauseAsync(5);
    }

    private async Task<(Host Host, BrokerClient Client)> StartMachineAsync()
    {
        var machine = ClientHost.Start(run.World, run.Network, run.Cluster.Nodes, ++_machines, _settings);

        // A materializer blocks its caller, and so the simulation, until its own actor has started.
        _ = machine.Client.System.Materializer();
        await run.PauseAsync(0.01);
        return machine;
    }

    private async Task AddMemberAsync(ApplicationModel model)
    {
        _members.Add(new Member(run, model, await StartMachineAsync(), IsCalmSince));
        _members[^1].Start();
    }

    /// <summary>The last member is replaced once the cluster is up, as by a deployment.</summary>
    private async Task ReplaceOldestAsync(ApplicationModel model, Func<Member, Task> end)
    {
        using (var oldest = _members[0])
        {
            _members.RemoveAt(0);
            await end(oldest);
        }

        if (_members.Count == 0)
        {
            await _outage;
            await AddMemberAsync(model);
        }

        Disturb();
    }

    private async Task StopAsync(ApplicationModel model, Member member)
    {
        var (began, isCalm) = (run.World.Now, IsCalm(model));
        var stopping = member.StopAsync();
        while (!stopping.IsCompleted && (run.World.Now < began + StopMax || run.World.Now < model.Handler.DisturbedUntil + StopMax))
        {
            await run.PauseAsync(0.25);
        }

        var took = run.World.Now - began;
        if (!stopping.IsCompleted || (isCalm && took > PromptStopMax))
        {
            model.Report(SymptomKind.Stop, $"a graceful stop takes {(stopping.IsCompleted ? "" : "over ")}{took.TotalSeconds:0} s");
        }
        else if (isCalm && await stopping is { } failure)
        {
            model.Report(SymptomKind.Stop, $"a graceful stop fails without a reason: {failure}");
        }
    }

    private async Task OutageAsync(Task previous, Step step)
    {
        await previous;
        Array.ForEach(run.NodesOf(step), faults.Kill);
        await run.PauseAsync(step.Number(1));
        Array.ForEach(run.NodesOf(step), faults.Start);
        await run.Cluster.AwaitReadyAsync();
        Disturb();
    }

    private Task RecreateAsync(ApplicationModel model, Step step) => WhenUpAsync("recreating the input", async () =>
    {
        var partitions = model.Way == WayToConsume.Assigned ? (await model.PartitionsAsync(model.Input)).Length : (int)step.Number(0);
        await model.RecreateInputAsync(partitions, TimeSpan.FromSeconds(step.Number("gap", 0)));
        Disturb();
    });

    private Task GrowAsync(ApplicationModel model, Step step) => WhenUpAsync("growing the input", async () =>
    {
        if (run.SkipIf(model.Way.IsAlone(), step, "this application reads fixed partitions")) return;
        await run.Cluster.Admin.AddPartitionsAsync(model.Input, (await model.PartitionsAsync(model.Input)).Length + (int)step.Number(0));
    });

    private async Task WhenUpAsync(string what, Func<Task> call)
    {
        await _outage;
        await run.RequireAsync("", what, ProgressMax * 2, call);
    }

    private void Disturb() => _disturbedUntil = run.World.Now;
}
