using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Applications;

/// <summary>One process of an application. It starts its program again whenever that ends.</summary>
internal abstract class ProgramHost(ScriptContext run, Host host) : IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private Task<Exception?> _running = Task.FromResult<Exception?>(null);

    protected ScriptContext Run => run;

    /// <summary>Unique for each process.</summary>
    protected string Name => host.Name;

    private bool IsEnding => _stop.IsCancellationRequested || host.Machine is null;

    public void Start() => _running = RunAsync();

    /// <returns>What the program has thrown, or null.</returns>
    public Task<Exception?> StopAsync()
    {
        _stop.Cancel();
        return _running;
    }

    /// <summary>Ends the process, as <c>kill -9</c> does.</summary>
    public void Dispose()
    {
        host.Machine?.Stop();
        run.Network.Killed(host);
    }

    protected abstract Task RunProgramAsync(CancellationToken stop);

    /// <summary>Called when the program ends although it was not stopped.</summary>
    /// <param name="failure">Null if it has returned.</param>
    protected abstract void OnEnded(Exception? failure);

    private async Task<Exception?> RunAsync()
    {
        while (true)
        {
            var failure = await OutcomeAsync();
            run.World.AddTrace(Name, "the program ends", failure?.Message);
            if (IsEnding) return failure;
            OnEnded(failure);
            await run.PauseAsync(1);
            if (IsEnding) return null;
        }
    }

    private async Task<Exception?> OutcomeAsync()
    {
        try
        {
            await RunProgramAsync(_stop.Token);
            return null;
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }
}
