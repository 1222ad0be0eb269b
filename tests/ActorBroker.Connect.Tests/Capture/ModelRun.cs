using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;
using ActorBroker.Tables;

namespace ActorBroker.Connect.Tests.Capture;

/// <summary>The model test's run for one seed. It creates its own database schema, connector and Iceberg table, applies random statements
/// and faults, and compares the topic and the Iceberg table with the database.</summary>
/// <remarks>The seed fixes the statements and the faults, but not their timing relative to the connectors' progress. Concurrent runs share
/// one worker, so killing it affects all of them.</remarks>
internal sealed class ModelRun(
    TablesHarness shared, Func<ModelSeed, IModelTable> create, KillableWorker worker, string name, int seed, bool isHarmless)
{
    private const int Steps = 40;
    private readonly ConnectHarness _harness = shared.Harness;
    private readonly Random _random = new(seed);
    private readonly List<string> _log = [];
    private readonly string _name = name;
    private ConnectorDescription _source = null!;
    private ConnectorDescription _table = null!;
    private int _partitions;
    private HarmlessCheck? _harmless;

    private string Topic => $"{_name}.{_name}.t";

    /// <returns>The failure with the seed's history, or null.</returns>
    public async Task<string?> RunAsync()
    {
        using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
        await using var model = create(new(_name, _random, _log, isHarmless));
        try
        {
            await ChangeAsync(model, limit.Token);
            await CheckAsync(model, limit.Token);
            if (_harmless is not null) await _harmless.ExpectNoSnapshotAsync(Topic, _partitions);
            return null;
        }
        catch (Exception failure)
        {
            var statuses = (await _harness.Catalog.ReadStatusesAsync()).Where(each => each.Key == _name || each.Key == _table?.Name);
            return $"seed {seed}: {failure.Message}\n{string.Join('\n', statuses)}\n{string.Join(";\n", _log)}";
        }
        finally
        {
            foreach (var connector in new[] { _source, _table }.OfType<ConnectorDescription>())
            {
                await _harness.Catalog.PutAsync(connector with { Goal = ConnectorGoal.Delete });
            }
        }
    }

    private async Task ChangeAsync(IModelTable model, CancellationToken ct)
    {
        var isRowOnlyFormat = _random.Next(4) == 0 && !isHarmless;
        await model.CreateAsync(mayLoseKey: !isRowOnlyFormat);
        await model.CommitAsync();
        await StartAsync(model, isRowOnlyFormat, ct);
        if (isHarmless)
        {
            // A snapshot that an alteration interrupts may begin again.
            await VerifyAsync(model, ct);
            _harmless = new(_harness, [_source, _table], await model.CountAsync());
        }

        for (var step = 0; step < Steps; step++)
        {
            await (isHarmless ? model.HarmlessStepAsync() : model.StepAsync());
            if (_random.Next(3) == 0) continue;
            await model.CommitAsync();
            await DisturbAsync(model, ct);
            if (_harmless is not null) await _harmless.ExpectNoAlarmAsync();
        }

        await model.MakeCapturableAsync();
        await model.CommitAsync();
        if (_source.Goal != ConnectorGoal.Run) _source = await _harness.Catalog.PutAsync(_source with { Goal = ConnectorGoal.Run }, ct);
    }

    private async Task StartAsync(IModelTable model, bool isRowOnlyFormat, CancellationToken ct)
    {
        var table = await shared.CreateTableAsync(Topic, _partitions = _random.Next(1, 4));
        _table = (await _harness.Catalog.ListAsync(ct: ct))[table];
        string[] settings =
        [
            $"tables={_name}.t", $"encoding={CdcModel.EncodingOf(seed)}", $"format={(isRowOnlyFormat ? "after" : "change")}",
            $"chunk-rows={_random.Next(2, 12)}", "heartbeat=300ms",
        ];
        _log.Add($"-- {string.Join(' ', settings)}, {_partitions} partitions");
        _source = await _harness.CreateAsync(_name, model.Kind, [.. model.Settings, .. settings]);
        await AwaitOffsetAsync("changes", value => value is not null);
    }

    private async Task DisturbAsync(IModelTable model, CancellationToken ct)
    {
        var fault = _random.Next(40) switch
        {
            0 or 1 => "disconnect",
            2 => "restart",
            3 => "restart the table",
            4 => _source.Goal == ConnectorGoal.Run ? "pause" : "restart",
            5 when !isHarmless => "snapshot",
            6 when !isHarmless && _partitions < 3 => "add a partition",
            7 => "kill the worker",
            < 18 => "wait",
            _ => null,
        };
        if (fault is not null) _log.Add($"-- {fault}");
        switch (fault)
        {
            case "kill the worker":
                await worker.KillAsync(ct);
                break;
            case "disconnect":
                await model.DisconnectAsync();
                break;
            case "restart" or "pause":
                var goal = fault == "pause" ? ConnectorGoal.Pause : ConnectorGoal.Run;
                _source = await _harness.Catalog.PutAsync(_source with { Goal = goal }, ct);
                break;
            case "restart the table":
                await _harness.Catalog.PutAsync(_table, ct);
                break;
            case "snapshot":
                var settings = new Dictionary<string, string>(_source.Settings) { [$"snapshot-request.{_name}.t"] = _source.Revision };
                _source = await _harness.Catalog.PutAsync(_source with { Settings = settings }, ct);
                break;
            case "add a partition":
                await _harness.Client.Admin.AddPartitionsAsync(Topic, ++_partitions, ct: ct);
                break;
            case "wait":
                // Lets the connectors reach different stages of their reaction to the last statements.
                await CdcModel.PauseAsync(_random.Next(500));
                break;
        }
    }

    /// <summary>Compares the topic and the Iceberg table with the database. A value that the encoding or the table cannot hold may be
    /// missing if a connector raises an alarm. After those values are replaced, everything must be equal.</summary>
    private async Task CheckAsync(IModelTable model, CancellationToken ct)
    {
        if (_source.Settings.TryGetValue($"snapshot-request.{_name}.t", out var token))
        {
            await AwaitOffsetAsync($"request {_name}.t", value => value == token);
        }

        var results = await VerifyAsync(model, ct);
        if (_harmless is not null) await _harmless.ExpectNoAlarmAsync();
        if (results.Exists(result => result.Different > 0))
        {
            var problems = results.SelectMany(result => result.Keys, (_, key) => key.Problem);
            Assert.True(problems.All(problem => problem.StartsWith("differs", StringComparison.Ordinal)), Describe(results));
            var losses = KnownLosses.AlarmOf(_name, await _harness.Catalog.ReadStateAsync(_source, ct: ct));
            if (losses?.Contains("became a dead letter", StringComparison.Ordinal) != true)
            {
                _log.Add($"-- expecting an alarm for {Describe(results)}");
                await AwaitOffsetAsync(TableWriterState.Alarm.Name, value => value is not null, _table);
            }

            await model.ReplaceOddValuesAsync();
            await model.CommitAsync();
            results = await VerifyAsync(model, ct);
        }

        Assert.True(results.TrueForAll(result => result.Different == 0), Describe(results));
        await CheckColumnNamesAsync(model, ct);
    }

    private static string Describe(List<VerifyResult> results) =>
        string.Join('\n', results.Select(result => $"{result.Copy}: {string.Join(", ", result.Keys)}"));

    private async Task<List<VerifyResult>> VerifyAsync(IModelTable model, CancellationToken ct)
    {
        var results = await _harness.VerifyAsync(_name, ct);
        var rows = await model.CountAsync();
        Assert.True(
            results is [_, _] && results.TrueForAll(result => result is { Error: null, Skipped: null, Changing: 0, Expired: 0 }
                && (result.Different > 0 || result.Equal == rows)),
            $"{rows} rows: {string.Join('\n', results)}");
        return results;
    }

    /// <summary>Checks that the Iceberg columns have the current names of their source columns, which queries rely on. The row comparison
    /// does not check that, because it matches columns by their source field.</summary>
    private async Task CheckColumnNamesAsync(IModelTable model, CancellationToken ct)
    {
        var url = (await _harness.Catalog.ReadPositionsAsync(_table, ct: ct))[TableNames.MetadataEntry];
        using var table = await TableWriter.OpenAsync(new(shared.Store), url, TimeProvider.System, ct);
        foreach (var filled in await model.FilledColumnsAsync())
        {
            Assert.True(table.Columns.Any(column => column.Name == filled && column.Source == filled), $"no column has the name {filled}");
        }
    }

    private Task<string?> AwaitOffsetAsync(string offset, Func<string?, bool> isWanted, ConnectorDescription? of = null) =>
        Eventually.GetAsync(
            async () => (await _harness.Catalog.ReadPositionsAsync(of ?? _source)).GetValueOrDefault(offset), isWanted,
            what: $"the offset {offset}");
}
