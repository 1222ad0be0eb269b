namespace ActorBroker.Connect.Tests.Capture.Copies;

/// <summary>Seeds that share their servers and worker, and go through faults of the servers together, in a random order.</summary>
/// <param name="number">Fixes the faults, so a seed meets the same ones when it runs alone.</param>
/// <param name="report">Receives a seed and its failure.</param>
internal sealed class SeedGroup(KillableWorker worker, int number, Action<int, string> report)
{
    /// <summary>Keeps long ranges of seeds cheap. The first group, which runs by default, has every fault.</summary>
    private const int FaultsMax = 4;
    private List<CopyRun> _runs = [];

    public Random Random { get; } = new(number);

    public IEnumerable<string> Names => _runs.Select(run => run.Name);

    public async Task RunAsync(ModelServers servers, IEnumerable<CopyRun> runs)
    {
        _runs = [.. runs];
        var wanted = Environment.GetEnvironmentVariable("ACTORBROKER_CDC_FAULTS")?.Split(',');
        var faults = servers.Faults.Where(fault => wanted?.Contains(fault.Method.Name[..^"Async".Length]) != false).ToArray();
        Assert.NotEmpty(faults);
        Random.Shuffle(faults);
        if (number > 0) faults = [.. faults.Take(FaultsMax)];
        await EachAsync(run => run.StartAsync());
        foreach (var fault in faults.TakeWhile(_ => _runs.Count > 0))
        {
            try
            {
                await fault(this);
            }
            catch (Exception failure)
            {
                await EachAsync(_ => Task.FromException(failure));
            }

            await EachAsync(run => run.RecoverAsync(isLast: fault == faults[^1]));
        }
    }

    /// <param name="mayLose">Whether the event can justify an alarm.</param>
    public void Note(string what, bool mayLose = false) => _runs.ForEach(run => run.Note(what, mayLose));

    public Task WriteAsync() => EachAsync(run => run.WriteAsync());

    /// <summary>Writes, and waits until the copies have that, or a status says why not.</summary>
    public async Task WriteThroughAsync()
    {
        await WriteAsync();
        await EachAsync(run => run.CheckAsync(repairs: false));
    }

    /// <summary>Sometimes gives the connectors the time to see the servers' present state.</summary>
    public Task LingerAsync() => CdcModel.PauseAsync(Random.Pick(0, 300, 1500));

    /// <summary>Waits until the sources name a problem. For one that leaves no trace, no more can be asked than to remember it.</summary>
    public Task AwaitComplaintAsync(string part) => EachAsync(run => run.AwaitComplaintAsync(part));

    /// <summary>Gives the sources the address of the current server.</summary>
    public Task RedirectAsync() => EachAsync(run => run.RedirectAsync());

    /// <summary>Runs a fault while each connector runs or is paused, or while their worker is dead.</summary>
    public async Task DisturbAsync(Func<Task> fault)
    {
        await EachAsync(run => run.DisturbAsync());
        if (Random.Next(4) > 0)
        {
            await fault();
            return;
        }

        Note("kill the worker");
        await worker.KillAsync(fault, default);
        Note("start a worker");
    }

    /// <summary>A seed that fails leaves the group.</summary>
    private async Task EachAsync(Func<CopyRun, Task> step)
    {
        var results = await Task.WhenAll(_runs.Select(async run => (Run: run, Failure: await Record.ExceptionAsync(() => step(run)))));
        foreach (var (run, failure) in results.Where(each => each.Failure is not null))
        {
            _runs.Remove(run);
            report(run.Seed, await run.AbandonAsync(failure));
        }
    }
}
