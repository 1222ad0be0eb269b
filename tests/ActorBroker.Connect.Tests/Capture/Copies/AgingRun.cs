using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Tests.Capture.Copies;

/// <summary>One seed of <see cref="AgingModelTests"/>: a source and a sink without options, whose operator follows no remedy.</summary>
internal sealed class AgingRun
{
    private readonly List<string> _log = [];
    private readonly ConnectHarness _harness;
    private readonly ModelServers _servers;
    private readonly ICopiedTables _tables;
    private readonly ModelOperator _operator;
    private readonly int _seed;

    public AgingRun(ConnectHarness harness, ModelServers servers, int seed)
    {
        (_harness, _servers, _seed) = (harness, servers, seed);
        _tables = servers.TablesOf(new(Name, new(seed), _log), seed);
        _operator = new(harness, _tables, Name, _log.Add);
    }

    private string Name => $"m{_seed}";

    public async Task StartAsync(string kind)
    {
        await _tables.CreateAsync();
        await _tables.WriteAsync(20);
        string[] interval = kind == "scan" ? ["interval=500ms"] : [];

        // In the default encoding, MongoDB's dates and bytes reach a copy as text.
        string[] encoding = _tables.Allows("json") ? [] : [$"encoding={CdcModel.EncodingOf(_seed)}"];
        await _operator.PutAsync(new(Name, kind, ConnectHarness.Settings([.. interval, .. encoding])), _tables.SourceSettings);
        await _operator.PutAsync(
            new(_operator.SinkName, _servers.SinkKind, ConnectHarness.Settings($"topics={Name}.*")), _tables.SinkSettings);
        await ExpectEqualAsync("the first copy");
    }

    /// <summary>Changes rows while the source, the sink or neither is paused.</summary>
    public async Task WriteAsync(int round)
    {
        if ((_seed + round) % 3 is var turn and < 2) await PauseAsync(turn == 0 ? _operator.Source : _operator.Sink);
        await _tables.WriteAsync(20);
    }

    public async Task ResumeAsync(string after)
    {
        await _tables.WriteAsync(2);
        foreach (var each in _operator.Connectors.Where(each => each.Goal == ConnectorGoal.Pause))
        {
            await _operator.PutAsync(each with { Goal = ConnectorGoal.Run });
        }

        await ExpectEqualAsync(after);
    }

    /// <summary>Has the sink copy the topics again into empty tables, as a sink that is added now would.</summary>
    public async Task CopyAgainAsync(string after)
    {
        Assert.True(await _operator.FollowAsync($"connect offsets {_operator.SinkName} --reset"), string.Join(";\n", _log));
        await ExpectEqualAsync($"{after} and a new copy");
    }

    /// <summary>Resets the source after changes that it has not seen.</summary>
    public async Task StartOverAsync()
    {
        await PauseAsync(_operator.Source);
        await _tables.WriteAsync(20);
        Assert.True(await _operator.FollowAsync($"connect offsets {Name} --reset"), string.Join(";\n", _log));
        await ResumeAsync("a reset");
    }

    private async Task PauseAsync(ConnectorDescription connector)
    {
        await _operator.PutAsync(connector with { Goal = ConnectorGoal.Pause });
        await _harness.StatusAsync(
            _operator.Connectors.Single(each => each.Name == connector.Name), status => status.State == ConnectorState.Paused);
    }

    private async Task ExpectEqualAsync(string after)
    {
        string[] source = [.. (await _tables.ReadAsync(isCopy: false)).Order(StringComparer.Ordinal)];
        await Eventually.GetAsync(ProblemAsync, problem => problem is null, ConnectHarness.TimeLimit, $"seed {_seed} after {after}");

        async Task<string?> ProblemAsync()
        {
            var statuses = await _harness.Catalog.ReadStatusesAsync();
            if (_operator.Connectors.Select(each => ModelOperator.ComplaintOf(each, statuses)).Max() is { } complaint) return complaint;
            var copy = await _tables.ReadAsync(isCopy: true);
            return source.SequenceEqual(copy.Order(StringComparer.Ordinal)) ? null
                : $"the copy lacks [{string.Join("; ", source.Except(copy))}] and has [{string.Join("; ", copy.Except(source))}]";
        }
    }
}
