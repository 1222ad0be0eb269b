using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Workload;
using ActorBroker.Testing;

namespace ActorBroker.Simulation.Steps;

/// <summary>A power failure that waits for a certain change of a disk while the next steps run. The nodes start again by themselves.
/// </summary>
internal sealed class PowerSteps(ScriptContext run, FaultSteps faults)
{
    private static readonly TimeSpan OutageMax = TimeSpan.FromSeconds(0.5), StartTime = TimeSpan.FromSeconds(2);

    private PowerFailure? _armed;
    private Task _outage = Task.CompletedTask;

    public void AddTo(Verbs verbs)
    {
        verbs.Add("fail-power NODES CHANGES [file=PATH] [loses=tear-writes|lose-sectors] [again=CHANGES] [without=NODE]", async step =>
        {
            await FinishAsync();
            run.Budget.Disturb(null);
            _armed = Arm(step, (int)step.Number(1), step.Text("file"));
            _outage = RestartAsync(step, _armed);
        });
        verbs.Add("await-power", _ => FinishAsync());
    }

    /// <summary>Cuts the power now if its change has not come, and waits until it is back.</summary>
    public Task FinishAsync()
    {
        _armed?.Strike();
        return _outage;
    }

    private PowerFailure Arm(Step step, int changes, string? pattern)
    {
        var kind = step.Text("loses") is null ? CrashKind.LoseUnflushed : step.Choice<CrashKind>("loses");
        return new(run.World, run.NodesOf(step), changes, node => faults.CutPower(node, kind))
        {
            Counts = path => pattern is null || FileSteps.Matches(pattern, path),
        };
    }

    private async Task RestartAsync(Step step, PowerFailure first)
    {
        var returning = Array.FindAll(run.NodesOf(step), node => node.Id.Value != step.Number("without", 0));
        await first.Struck;
        await run.World.Pause(run.World.UpTo(OutageMax));
        if (step.Text("again") is not null)
        {
            // A node recovers its files within the call that starts it, so the order decides whose changes come first.
            var second = Arm(step, step.Number("again", 0), pattern: null);
            run.World.Random.Shuffle(returning);
            foreach (var node in returning.TakeWhile(_ => !second.IsDue)) faults.Start(node);
            await Task.WhenAny(second.Struck, run.World.Pause(StartTime));
            second.Strike();
            await run.World.Pause(run.World.UpTo(OutageMax));
        }

        Array.ForEach(returning, faults.Start);
    }
}
