namespace ActorBroker.Client.Connectors;

/// <summary>Combines the statuses of tasks. Task 0 reports under the connector's name, and task N under <c>NAME.N</c>.</summary>
internal static class TaskStatuses
{
    private static readonly ConnectorState[] WorstFirst =
        [ConnectorState.Failing, ConnectorState.Stalled, ConnectorState.Starting, ConnectorState.Running, ConnectorState.Paused];

    public static Dictionary<string, ConnectorStatus?> Combine(Dictionary<string, ConnectorStatus?> reported)
    {
        var tasks = reported.ToLookup(each => each.Key.Split('.')[0], each => each.Value);
        return reported.Where(each => tasks.Contains(each.Key)).ToDictionary(
            each => each.Key, each => each.Value is { } first ? Combine(first, [.. tasks[each.Key].OfType<ConnectorStatus>()]) : null);
    }

    /// <param name="all">Also those of tasks that have yet to start this revision, or that it no longer has. Their counts stay.</param>
    private static ConnectorStatus Combine(ConnectorStatus first, ConnectorStatus[] all)
    {
        if (all is [{ Tasks: 1 }]) return first;
        var combined = first.Tasks > 1 ? Combine(Array.FindAll(all, task => task.Revision == first.Revision)) : first;
        if (first.Earlier is not { Lineage: var lineage }) return combined;
        var total = all.Where(task => task.Revision == first.Revision || task.Earlier?.Lineage == lineage)
            .Aggregate(new EarlierRuns(lineage), (sum, task) => sum.Plus(task.WithEarlierRuns()));
        return combined with
        {
            Earlier = new(
                lineage, total.Records - combined.Records, total.DeadLetters - combined.DeadLetters, total.Failures - combined.Failures)
            {
                Error = all.Where(task => task.Revision == first.Revision).Max(task => task.Earlier?.Error),
            },
        };
    }

    /// <summary>The combined status has the time of the oldest task status, so it looks stale if any task has lost its worker.</summary>
    private static ConnectorStatus Combine(ConnectorStatus[] tasks)
    {
        var worst = tasks.MinBy(task => Array.IndexOf(WorstFirst, task.State))!;
        ConnectorLag[] lags = [.. tasks.Select(task => task.Lag).OfType<ConnectorLag>()];
        var isWaiting = tasks.Length < worst.Tasks && worst.State is ConnectorState.Running or ConnectorState.Paused;
        return worst with
        {
            State = isWaiting ? ConnectorState.Starting : worst.State,
            Worker = string.Join(", ", tasks.Select(task => task.Worker).Distinct().Order(StringComparer.Ordinal)),
            Time = tasks.Min(task => task.Time),
            Lag = lags.Length < worst.Tasks ? null : new(lags.Sum(lag => lag.Amount), lags[0].Unit, lags.Max(lag => lag.Alarm))
            {
                Waiting = lags.Max(lag => lag.Waiting),
            },
            Records = tasks.Sum(task => task.Records),
            DeadLetters = tasks.Sum(task => task.DeadLetters),
            Failures = tasks.Sum(task => task.Failures),
            Error = worst.Error ?? tasks.Max(task => task.Error),
        };
    }
}
