using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Tests.Aging;

/// <summary>The operator of one seed of <see cref="EveryPathAgingModelTests"/>, who follows no remedy. A path or a connector that fails is
/// noted and then left out, so that a run shows all its faults.</summary>
internal sealed class EveryPathRun(ConnectHarness harness)
{
    private readonly Dictionary<string, ConnectorDescription> _connectors = [];
    private readonly Dictionary<string, string> _failures = [];
    private (Feed Feed, Target Target)[] _paths = [];

    public IEnumerable<string> Connectors => _connectors.Keys;

    public IEnumerable<string> Failures => _failures.Select(each => $"{each.Key} {each.Value}");

    public async Task PutAsync(ConnectorDescription connector) => _connectors[connector.Name] = await harness.Catalog.PutAsync(connector);

    /// <summary>Deletes the present sinks, and creates one for each target.</summary>
    /// <param name="create">Called when no sink runs.</param>
    public async Task ReplaceSinksAsync(string prefix, Feed[] feeds, Func<Task<Target[]>> create)
    {
        foreach (var name in _paths.Select(path => path.Target.Name).Distinct())
        {
            await harness.Catalog.PutAsync(_connectors[name] with { Goal = ConnectorGoal.Delete });
            _connectors.Remove(name);
        }

        await Eventually.TrueAsync(async () => (await harness.Catalog.ListAsync()).Count == _connectors.Count, ConnectHarness.TimeLimit);
        Target[] targets = [.. (await create()).Select(target => target with { Name = $"{prefix}-{target.Name}" })];
        var topics = $"topics={string.Join(',', feeds.Select(feed => feed.Topic))}";
        foreach (var each in targets) await PutAsync(new(each.Name, each.Kind, ConnectHarness.Settings([topics, .. each.Settings])));
        _paths = [.. from feed in feeds from target in targets select (feed, target)];
    }

    public async Task PauseAsync(IEnumerable<string> names)
    {
        foreach (var paused in await Task.WhenAll(names.Select(name => harness.PauseAsync(_connectors[name]))))
        {
            _connectors[paused.Name] = paused;
        }
    }

    public async Task ResumeAsync()
    {
        foreach (var each in _connectors.Values.Where(each => each.Goal == ConnectorGoal.Pause).ToArray())
        {
            await PutAsync(each with { Goal = ConnectorGoal.Run });
        }
    }

    /// <summary>Waits until all targets equal their feeds, and no connector complains.</summary>
    public async Task CompareAsync(string when)
    {
        Dictionary<string, string> problems = [];
        try
        {
            await Eventually.TrueAsync(async () => (problems = await ProblemsAsync()).Count == 0, ConnectHarness.TimeLimit);
        }
        catch (TimeoutException) when (problems.Count > 0)
        {
            foreach (var (subject, problem) in problems) _failures[subject] = $"{when}: {problem}";
        }
    }

    /// <summary>A poll has no lag.</summary>
    private static string? ComplaintOf(ConnectorDescription connector, ConnectorStatus? status) =>
        status is null || status.Revision != connector.Revision ? "no status"
        : status is { State: ConnectorState.Running, Error: null, DeadLetters: 0, Lag: null or { Alarm: null } } ? null
        : $"{status.State} with {status.DeadLetters} dead letters. {status.Error} {status.Lag?.Alarm}";

    private static async Task<string?> DifferenceAsync(Target target, Feed feed, string[] truth)
    {
        string[] copy = [];

        // A table or a directory is missing until the sink has written to it.
        var error = await Record.ExceptionAsync(async () => copy = [.. await target.ReadAsync(feed)]);
        return error is not null ? error.Message.ReplaceLineEndings(" ")
            : copy.Order().SequenceEqual(truth.Order()) ? null
            : $"has {copy.Length} for {truth.Length}, lacks [{string.Join(' ', truth.Except(copy))}] "
                + $"and adds [{string.Join(' ', copy.Except(truth))}]";
    }

    private async Task<Dictionary<string, string>> ProblemsAsync()
    {
        Dictionary<string, string> problems = [];
        foreach (var targets in _paths.GroupBy(path => path.Feed, path => path.Target))
        {
            string[] truth = [.. await targets.Key.ReadAsync()];
            foreach (var each in targets) Note($"{targets.Key.Topic} in {each.Name}", await DifferenceAsync(each, targets.Key, truth));
        }

        var statuses = await harness.Catalog.ReadStatusesAsync();
        foreach (var connector in _connectors.Values)
        {
            Note(connector.Name, ComplaintOf(connector, statuses.GetValueOrDefault(connector.Name)));
        }

        return problems;

        void Note(string subject, string? problem)
        {
            if (problem is not null && !_failures.ContainsKey(subject)) problems[subject] = problem;
        }
    }
}
