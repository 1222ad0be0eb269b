using ActorBroker.Clients.Acceptance.Programs;

namespace ActorBroker.Connect.Tests.Capture.Copies;

/// <summary>A source server and a target server, and the faults that all databases have. Each fault leaves both servers usable.</summary>
internal abstract class ModelServers : IAsyncDisposable
{
    /// <summary>The kind of the source connector.</summary>
    public abstract string Kind { get; }

    public virtual string SinkKind => "sql";

    public virtual IEnumerable<Func<SeedGroup, Task>> Faults =>
        [RestartAsync, RestoreSourceAsync, RestoreTargetAsync, FailOverAsync, ExpireAsync, ReconfigureAsync];

    /// <summary>The server that the sources read.</summary>
    public abstract IDatabaseServer Source { get; }

    public abstract IDatabaseServer Target { get; }

    /// <returns>The output of a program that must succeed.</returns>
    public static async Task<string[]> RunAsync(string program, params string[] arguments)
    {
        List<string> lines = [];
        await using var process = ChildProcess.Start(program, arguments, lines.Add);
        Assert.True(await process.ExitAsync(ConnectHarness.TimeLimit) == 0, process.Output);
        return [.. lines];
    }

    public abstract Task StartAsync();

    /// <param name="number">The seed. Its remainder by three chooses the type of the keys.</param>
    public abstract ICopiedTables TablesOf(ModelSeed seed, int number);

    public abstract ValueTask DisposeAsync();

    protected static async Task BackUpAsync(IDatabaseServer server, string folder)
    {
        await server.ShutDownAsync();
        await RunAsync("cp", "-a", server.DataFolder, folder);
        await server.StartAsync();
    }

    /// <summary>Starts a replica from a backup of the source.</summary>
    /// <param name="lags">Whether it gets none of the later changes.</param>
    protected abstract Task AddReplicaAsync(SeedGroup group, bool lags);

    /// <summary>Kills the source once a replica that does not lag has all its changes, and makes the replica the source.</summary>
    protected abstract Task PromoteAsync(bool lags);

    /// <summary>Makes the source discard its log of changes, as far as it will.</summary>
    protected abstract Task ExpireLogAsync();

    /// <summary>Lets the source's log grow and age, so that a position from before a restore may look valid again.</summary>
    protected abstract Task AdvanceLogAsync();

    /// <summary>Changes settings of both servers that must make no difference to a copy.</summary>
    protected abstract Task ChangeDefaultsAsync(SeedGroup group);

    private static async Task RestoreAsync(SeedGroup group, IDatabaseServer server, string role, Func<Task> afterwards)
    {
        using var backup = new TemporaryFolder();
        group.Note($"back up the {role}");
        await BackUpAsync(server, $"{backup.Path}/data");
        await group.WriteThroughAsync();
        await group.DisturbAsync(async () =>
        {
            group.Note($"restore the {role}", mayLose: true);
            await server.KillAsync();
            Directory.Delete(server.DataFolder, recursive: true);
            Directory.Move($"{backup.Path}/data", server.DataFolder);
            await server.StartAsync();
            await afterwards();
        });
    }

    private Task RestoreTargetAsync(SeedGroup group) => RestoreAsync(group, Target, "target", group.WriteAsync);

    private Task RestoreSourceAsync(SeedGroup group) => RestoreAsync(group, Source, "source", async () =>
    {
        await group.LingerAsync();
        if (group.Random.Next(4) == 0) return;
        await group.WriteAsync();
        group.Note("advance the source's log");
        await AdvanceLogAsync();
        for (var i = 0; i < 3; i++) await group.WriteAsync();
        await group.LingerAsync();
    });

    private Task RestartAsync(SeedGroup group) => group.DisturbAsync(async () =>
    {
        foreach (var server in group.Random.Pick<IDatabaseServer[]>([Source], [Target], [Source, Target]))
        {
            await group.WriteAsync();
            group.Note($"kill and start the {(server == Source ? "source" : "target")}");
            await server.KillAsync();
            await server.StartAsync();
        }
    });

    private async Task FailOverAsync(SeedGroup group)
    {
        var lags = group.Random.Next(2) == 0;
        group.Note($"add a replica that {(lags ? "lags" : "keeps up")}");
        await AddReplicaAsync(group, lags);
        await group.WriteThroughAsync();
        await group.DisturbAsync(async () =>
        {
            group.Note("promote the replica", mayLose: lags);
            await PromoteAsync(lags);
            for (var i = group.Random.Next(4); i > 0; i--) await group.WriteAsync();
            await group.RedirectAsync();
        });
    }

    private Task ExpireAsync(SeedGroup group) => group.DisturbAsync(async () =>
    {
        await group.WriteAsync();
        group.Note("expire the source's log", mayLose: true);
        await ExpireLogAsync();
    });

    private Task ReconfigureAsync(SeedGroup group) => group.DisturbAsync(() => ChangeDefaultsAsync(group));
}
