using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Client.Connectors;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Connect.Tests.Upgrades;

/// <summary>A node process whose release changes while its directories stay. It is operated with the tool of the release that it runs.
/// </summary>
internal sealed class UpgradedNode : IAsyncDisposable
{
    public static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(2);
    private static readonly JsonSerializerOptions StatusJson =
        new(JsonSerializerDefaults.Web) { Converters = { new JsonStringEnumConverter() } };

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = FreePorts.Take();
    private ChildProcess? _process;
    private ConnectHarness? _harness;
    private Release? _release;
    private DateTimeOffset _startedAt;

    public ConnectHarness Harness => _harness!;

    /// <summary>The directory that connectors can reach.</summary>
    public string Folder => Path.Combine(_folder.Path, "connect");

    private string Bootstrap => $"127.0.0.1:{_port}";

    public async Task StartAsync(Release release)
    {
        Directory.CreateDirectory(Folder);
        _startedAt = TimeProvider.System.GetUtcNow();
        var ready = new TaskCompletionSource();
        var process = ChildProcess.Start(
            "dotnet", [release.Node, "--data", "data", "--kafka-port", $"{_port}", "--akka-port", "0", "--http-port", "0"],
            line => _ = line.StartsWith("ready ", StringComparison.Ordinal) && ready.TrySetResult(), workingFolder: _folder.Path);
        (_process, _release) = (process, release);
        await Eventually.TrueAsync(() => ready.Task.IsCompleted || process.HasExited, TimeLimit);
        Assert.False(process.HasExited, process.Output);
        _harness = new(Bootstrap);
    }

    public async Task StopAsync()
    {
        await _process!.TerminateAsync();
        Assert.True(await _process.ExitAsync(TimeLimit) == 0, _process.Output);
        await EndAsync();
    }

    public Task RunToolAsync(params string[] words) => _release!.RunToolAsync([.. words, "-b", Bootstrap, "--timeout", "120"]);

    /// <param name="connectors">For each connector its name, its kind, and its settings as <c>name=value</c>.</param>
    public async Task CreateAsync(params string[][] connectors)
    {
        var file = Path.Combine(_folder.Path, $"{connectors[0][0]}.hocon");
        await File.WriteAllLinesAsync(file,
            from connector in connectors
            from setting in ConnectHarness.Settings([$"kind={connector[1]}", .. connector[2..]])
            select $"{connector[0]}.{setting.Key} = \"{setting.Value}\"");
        await RunToolAsync("connect", "create", file);
    }

    /// <summary>Waits for a status that this process has reported for the connector's present revision.</summary>
    public async Task<ConnectorStatus> StatusAsync(string name, Func<ConnectorStatus, bool> isWanted)
    {
        var revision = (await Harness.Catalog.ListAsync())[name].Revision;
        return (await Eventually.GetAsync(
            async () => (await Harness.Catalog.ReadStatusesAsync()).GetValueOrDefault(name),
            status => status?.Revision == revision && status.Time > _startedAt && isWanted(status), TimeLimit, $"the status of {name}"))!;
    }

    /// <summary>Waits until a running connector has an alarm with all these parts.</summary>
    public Task AwaitAlarmAsync(string name, params string[] parts) => StatusAsync(name, status =>
        status is { State: ConnectorState.Running, Lag.Alarm: { } alarm }
            && parts.All(part => alarm.Contains(part, StringComparison.Ordinal)));

    public Task AwaitNoAlarmAsync(string name) => StatusAsync(name, status => status is { State: ConnectorState.Running, Lag.Alarm: null });

    /// <summary>Checks that all connectors run, and reads every status so far, because a failure or an alarm may have passed.</summary>
    public async Task AssertHealthyAsync(string[] mayRaiseAlarms)
    {
        foreach (var name in (await Harness.Catalog.ListAsync()).Keys)
        {
            await StatusAsync(name, status => status.State == ConnectorState.Running);
        }

        var problems =
            from record in await Harness.ReadAsync(Harness.Catalog.Statuses.Name, countMin: 1)
            where record.Value is not null
            let status = JsonSerializer.Deserialize<ConnectorStatus>(record.Value!, StatusJson)
            let hasAlarm = status.Lag?.Alarm is not null || status.DeadLetters > 0
            where status.Failures > 0 || status.Error is not null || (hasAlarm && !mayRaiseAlarms.Contains(record.Key))
            select $"{record.Key}: {status}";
        Assert.True(!problems.Any(), string.Join('\n', problems));
    }

    /// <summary>For the output of a failed test.</summary>
    public async Task<string> DescribeAsync()
    {
        var isUp = _harness is not null && _process is { HasExited: false };
        var statuses = isUp ? string.Join('\n', await Harness.Catalog.ReadStatusesAsync()) : "The node is down.";
        return $"Under {_release?.Name}:\n{statuses}\n{_process?.Output}";
    }

    public async ValueTask DisposeAsync()
    {
        await EndAsync();
        _folder.Dispose();
    }

    private async Task EndAsync()
    {
        if (_harness is not null) await _harness.DisposeAsync();
        if (_process is not null) await _process.DisposeAsync();
        (_harness, _process) = (null, null);
    }
}
