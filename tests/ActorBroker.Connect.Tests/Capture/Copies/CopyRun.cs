using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using Xunit.Sdk;

namespace ActorBroker.Connect.Tests.Capture.Copies;

/// <summary>One seed of a <see cref="SeedGroup"/>: its tables, source and sink, and the check of the model's properties.</summary>
/// <remarks>The seed fixes the statements and the faults, but not their timing relative to the connectors' progress.</remarks>
internal sealed class CopyRun
{
    private const int RowsShownMax = 4;
    private readonly long _startedAt = TimeProvider.System.GetTimestamp();
    private readonly List<string> _log = [];
    private readonly ConnectHarness _harness;
    private readonly RecentStatuses _statuses;
    private readonly ModelServers _servers;
    private readonly Random _random;
    private readonly ICopiedTables _tables;
    private readonly ModelOperator _operator;
    private int _partitions;

    /// <summary>The repairs in which an alarm is still justified. It may reach the status just after the first one has ended.</summary>
    private int _repairsWithAlarm;

    public CopyRun(ConnectHarness harness, RecentStatuses statuses, ModelServers servers, int seed)
    {
        (_harness, _statuses, _servers, Seed, _random) = (harness, statuses, servers, seed, new(seed));
        _tables = servers.TablesOf(new(Name, _random, _log), Seed);
        _operator = new(harness, _tables, Name, what => Note(what));
    }

    public int Seed { get; }

    public string Name => $"m{Seed}";

    private TimeSpan Now => TimeProvider.System.GetElapsedTime(_startedAt);

    public void Note(string what, bool mayLose = false)
    {
        _log.Add($"-- {Now.TotalSeconds:F1} s: {what}");
        if (mayLose) _repairsWithAlarm = 2;
    }

    public async Task StartAsync()
    {
        await _tables.CreateAsync();
        await _tables.WriteAsync(20);
        string[] settings = [$"encoding={CdcModel.EncodingOf(Seed)}", $"partitions={_partitions = _random.Pick(1, 2, 3, 3)}"];
        await _operator.PutAsync(
            new(Name, _servers.Kind, ConnectHarness.Settings("heartbeat=1s")), [.. _tables.SourceSettings, .. settings]);
        await _operator.PutAsync(
            new(_operator.SinkName, _servers.SinkKind, ConnectHarness.Settings($"topics={Name}.*")), _tables.SinkSettings);
        await CheckAsync(repairs: true);
    }

    public Task WriteAsync() => _tables.WriteAsync(_random.Next(2, 8));

    public Task RedirectAsync() => _operator.PutAsync(_operator.Source, _tables.SourceSettings);

    public Task AwaitComplaintAsync(string part) => Eventually.GetAsync(
        async () => ModelOperator.ComplaintOf(_operator.Source, await _statuses.NextAsync()) ?? "",
        text => text.Contains(part, StringComparison.Ordinal) || text.Contains("--reset", StringComparison.Ordinal),
        what: "the source's complaint", wanted: $"about {part}");

    /// <summary>What the seed's user does just before a fault of the servers.</summary>
    public async Task DisturbAsync()
    {
        await ChangeSettingAsync();
        if (_random.Next(3) == 0) await PauseAsync(_operator.Source);
        if (_random.Next(6) == 0) await PauseAsync(_operator.Sink);
        await WriteAsync();
    }

    /// <summary>Ends a round. The operator sometimes leaves a remedy until later faults have changed or removed its cause.</summary>
    public async Task RecoverAsync(bool isLast)
    {
        await (_random.Next(6) == 0 ? DropAsync() : _tables.RecreateAsync());
        await WriteAsync();
        foreach (var each in _operator.Connectors)
        {
            if (each.Goal == ConnectorGoal.Run && !each.Settings.ContainsKey("exclude-tables")) continue;
            await _operator.PutAsync(each with { Goal = ConnectorGoal.Run }, "exclude-tables=");
        }

        await CheckAsync(repairs: isLast || _random.Next(4) > 0);
    }

    /// <summary>Waits until the copy is equal and the statuses are clean. Only a refused remedy gets a second try.</summary>
    /// <param name="repairs">If false, a status with a remedy ends the wait too.</param>
    public async Task CheckAsync(bool repairs)
    {
        var (source, deadline) = (await _tables.ReadAsync(isCopy: false), Now + ConnectHarness.TimeLimit);
        var state = "";
        HashSet<string> followed = [], refused = [];
        while (true)
        {
            var statuses = await _statuses.NextAsync();
            var complaints = Array.ConvertAll(_operator.Connectors, each => ModelOperator.ComplaintOf(each, statuses));
            var remedy = complaints.Zip(_operator.Connectors, _operator.RemediesIn).SelectMany(each => each)
                .Except(followed).FirstOrDefault();
            var isClean = Array.TrueForAll(complaints, each => each is null);
            var difference = isClean || remedy is not null ? await CompareAsync(source) : "not compared";
            var seen = $"source: {complaints[0] ?? "clean"} | sink: {complaints[1] ?? "clean"} | copy: {difference ?? "equal"}";
            if (seen != state) Note(state = seen);
            if (isClean && difference is null) break;
            var problem = isClean ? "a silent difference" : followed.Count > 0 ? "a remedy has not worked" : "a complaint without a remedy";
            Assert.True(Now < deadline, $"{problem}: {state}");
            if (remedy is null) continue;
            Assert.True(_repairsWithAlarm > 0, $"an alarm although nothing can be lost: {state}");
            if (!repairs) return;
            if (await _operator.FollowAsync(remedy) || !refused.Add(remedy)) followed.Add(remedy);
        }

        if (repairs) _repairsWithAlarm--;
    }

    /// <returns>The failure with the seed's history.</returns>
    public async Task<string> AbandonAsync(Exception failure)
    {
        foreach (var connector in _operator.Connectors)
        {
            var letters = await _harness.ReadAsync($"{connector.Name}-dead-letters", 0);
            var headers = letters.Take(1).SelectMany(letter => letter.Headers, (_, header) => Encoding.UTF8.GetString(header.Value ?? []));
            if (letters.Count > 0) Note($"first dead letter of {connector.Name}: {string.Join(" | ", headers)}");
            Note($"offsets of {connector.Name}: {string.Join(", ", await _harness.Catalog.ReadPositionsAsync(connector))}");
            await _harness.Catalog.PutAsync(connector with { Goal = ConnectorGoal.Delete });
        }

        return $"seed {Seed}: {(failure is XunitException ? failure.Message : failure)}\n{string.Join(";\n", _log)}";
    }

    /// <returns>Null if the copy has exactly these rows.</returns>
    private async Task<string?> CompareAsync(string[] source)
    {
        var copy = await _tables.ReadAsync(isCopy: true);
        Assert.False(copy.Any(row => row.Contains(ICopiedTables.RolledBack, StringComparison.Ordinal)), "the copy has rolled-back rows");
        return source.Order(StringComparer.Ordinal).SequenceEqual(copy.Order(StringComparer.Ordinal)) ? null
            : $"{copy.Length} rows for {source.Length}, without {Show(source.Except(copy))}, with {Show(copy.Except(source))}";

        static string Show(IEnumerable<string> rows) => $"[{string.Join("; ", rows.Order(StringComparer.Ordinal).Take(RowsShownMax))}]";
    }

    private async Task PauseAsync(ConnectorDescription connector)
    {
        await _operator.PutAsync(connector with { Goal = ConnectorGoal.Pause });
        await Eventually.TrueAsync(
            async () => (await _statuses.NextAsync()).GetValueOrDefault(connector.Name)?.State == ConnectorState.Paused,
            ConnectHarness.TimeLimit);
    }

    private Task DropAsync()
    {
        Note("drop u", mayLose: true);
        return _tables.DropAsync();
    }

    private async Task ChangeSettingAsync()
    {
        var source = _operator.Source;
        switch (_random.Next(16))
        {
            case 0: await _operator.PutAsync(source, $"chunk-rows={_random.Next(2, 12)}"); break;
            case 1: await _operator.PutAsync(source, $"snapshot-request.{Name}.t={source.Revision}"); break;
            case 2: await _operator.PutAsync(source, $"exclude-tables={Name}.u"); break;
            case 3: await _operator.PutAsync(source, $"tombstones={_random.Pick("on", "off")}"); break;
            case 4: await _operator.PutAsync(_operator.Sink, $"tasks={_random.Next(1, 4)}"); break;
            case 5:
                Note("add a partition to t");
                await _harness.Client.Admin.AddPartitionsAsync($"{Name}.{Name}.t", ++_partitions);
                break;
            case 6 when CdcModel.EncodingOf(_random.Next()) is var encoding && _tables.Allows(encoding):
                Note("change the encoding, which needs a reset", mayLose: true);
                await _operator.PutAsync(source, $"encoding={encoding}");
                break;
        }
    }
}
