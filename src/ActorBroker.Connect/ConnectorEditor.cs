using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect;

/// <summary>Changes connector descriptions for the tool and the console, and waits for the workers to report the result.</summary>
/// <remarks>A connector's offsets (<c>Positions</c> in the catalog) are stored under its <c>Lineage</c>, an ID that changes when they are
/// reset. Its <c>Revision</c> changes with every update. Methods fail with <see cref="ConnectorChangeException"/>.</remarks>
/// <param name="patience">How long a worker gets for each step.</param>
/// <param name="warn">Receives what the operator should know about a change that succeeds.</param>
internal sealed class ConnectorEditor(
    BrokerClient client, ConnectorCatalog catalog, TimeProvider clock, TimeSpan patience, Action<string> warn, CancellationToken ct)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a connector gets to show that its first records have the fields that its settings name.</summary>
    private static readonly TimeSpan FirstRecordsWait = TimeSpan.FromSeconds(3);

    /// <summary>How long a paused connector that may never report a lag gets for its first measurement.</summary>
    private static readonly TimeSpan FirstMeasurementWait = TimeSpan.FromSeconds(5);

    /// <param name="changes">An empty value removes the setting.</param>
    public static ConnectorDescription WithSettings(ConnectorDescription connector, IEnumerable<KeyValuePair<string, string>> changes)
    {
        var settings = connector.Settings.ToDictionary();
        foreach (var (name, value) in changes)
        {
            if (value.Length == 0) settings.Remove(name);
            else settings[name] = value;
        }

        return connector with { Settings = settings };
    }

    /// <summary>Refuses what needs no worker to be found wrong, before anything is stored.</summary>
    /// <param name="connector">Its revision, unless that is empty, is the one that the change is based on.</param>
    /// <param name="old">Null for a new connector.</param>
    public static void Check(ConnectorDescription connector, ConnectorDescription? old)
    {
        if (old is not null && connector.Revision.Length > 0 && connector.Revision != old.Revision) throw ChangedMeanwhile(old);
        if (old is not null && old.Kind != connector.Kind) throw Invalid($"{old} cannot change its kind: delete it first");
        if ((ConnectorCatalog.ProblemWith(connector.Name) ?? LiteralSecrets.ProblemWith(connector, old)) is { } problem)
        {
            throw Invalid(problem);
        }

        if (SettingDefinitions.ProblemWith(connector, old) is { } unknown) throw NotApplied(connector, isNew: old is null, unknown);
    }

    public async Task<ConnectorDescription?> TryFindAsync(string name) => (await catalog.ListAsync(ct: ct)).GetValueOrDefault(name);

    public async Task<ConnectorDescription> FindAsync(string name) => await TryFindAsync(name)
        ?? throw new ConnectorChangeException(
            ChangeFailure.Missing, $"there is no connector {name}: `actorbroker connect status` lists them");

    /// <summary>Creates a connector, and deletes it again if it fails to start.</summary>
    public async Task<(ConnectorDescription Stored, ConnectorStatus Status)> CreateAsync(ConnectorDescription connector)
    {
        Check(connector, null);
        if (await TryFindAsync(connector.Name) is not null)
        {
            throw new ConnectorChangeException(
                ChangeFailure.Conflict, $"there is a connector {connector.Name} already: choose another name, or edit that one");
        }

        var (stored, status) = await PutAsync(connector, null);
        if (status is not { State: ConnectorState.Failing, Error: var error }) return (stored, status);
        try
        {
            await DeleteAsync(stored);
        }
        catch (ConnectorChangeException cleanup)
        {
            error = $"{error}. The cleanup failed too: {cleanup.Message}";
        }

        throw NotApplied(connector, isNew: true, error);
    }

    /// <summary>Changes a connector. New settings or an offset reset are rolled back if it fails to start with them. A paused
    /// connector does not start, so its new settings are rolled back if its worker reports a new error with them.</summary>
    /// <param name="accepted">The <see cref="KnownLosses"/> to end.</param>
    public async Task<(ConnectorDescription Stored, ConnectorStatus Status)> ChangeAsync(
        ConnectorDescription connector, Dictionary<Loss, string>? accepted = null)
    {
        var current = await FindAsync(connector.Name);
        var olderError = IsPausedEdit(connector, current) ? await ErrorOfAsync(current) : null;
        var before = await catalog.ReadStateAsync(current, ct: ct);

        // Read last, because topics have no conditional write, and this leaves the least time for another change before ours.
        var old = await FindAsync(connector.Name);
        Check(connector, old);
        await SecretExpiry.ArrangeAsync(client.Admin, catalog, old, warn, ct);
        var replaced = accepted is null ? old : await EndLossesAsync(connector, old, accepted.Keys);
        var (stored, status) = await PutAsync(connector, old, replaced.Revision);
        var isFailing = status.State == ConnectorState.Failing
            || (IsPausedEdit(stored, old) && status.Error is { } error && error != olderError);
        var isUndone = isFailing && (stored.Lineage != old.Lineage
            ? (await catalog.ReadPositionsAsync(stored, ct: ct)).IsEmpty
            : HasOtherSettings(stored, old));
        if (isUndone) await UndoAsync(old, before[KnownLosses.Stop], accepted ?? []);
        if (stored.Lineage != old.Lineage) await catalog.PositionsOf(isUndone ? stored : old).DeleteAsync(ct);
        return !isFailing ? (stored, status) : throw (isUndone
            ? NotApplied(old, isNew: false, status.Error)
            : Invalid($"connector {old.Name} is failing, and is being retried: {status.Error}"));
    }

    public async Task<Dictionary<Loss, string>> LossesAsync(ConnectorDescription connector) =>
        (await CopiesOf(connector).ReadWithOffsetsAsync(waitsForTransactions: true, ct))
        .EntriesOf(KnownLosses.All).ToDictionary(each => each.Key, each => each.Value!);

    public async Task DeleteAsync(ConnectorDescription connector)
    {
        await SecretExpiry.ArrangeAsync(client.Admin, catalog, connector, warn, ct);
        var stored = await catalog.PutAsync(connector with { Goal = ConnectorGoal.Delete }, ct);
        ConnectorStatus? status = null;
        var isGone = false;

        // The worker's first attempts to clean up may fail, because the connector that has just stopped may still hold resources at the
        // source, such as a replication slot.
        await WaitAsync(
            async () => (isGone = await TryFindAsync(stored.Name) is null) || (status = await StatusAsync(stored))?.Failures > 2);
        if (!isGone)
        {
            throw new ConnectorChangeException(
                ChangeFailure.Pending,
                $"connector {stored.Name} is deleted as soon as that can be done, or at once with --force: "
                    + $"{status?.Error ?? "no worker has responded"}");
        }
    }

    /// <summary>A file source runs without its file, and a sink without its topics. Their first lag measurement, which comes a moment
    /// later, raises the alarm. Other connectors may never report a lag.</summary>
    public async Task WarnOfMissingInputAsync(ConnectorDescription stored)
    {
        if (!AlwaysReportsLag(stored)) return;
        ConnectorStatus? status = null;
        await WaitAsync(async () => (status = await StatusAsync(stored)) is not { State: ConnectorState.Running, Lag: null, Error: null });
        if (status?.Lag?.Alarm is { } alarm) warn(alarm);
    }

    private static bool AlwaysReportsLag(ConnectorDescription connector) =>
        connector.Kind == "files" || (connector.Settings.ContainsKey("topics") && connector.Settings.ContainsKey("to"));

    private static bool HasOtherSettings(ConnectorDescription connector, ConnectorDescription old) =>
        !connector.Settings.ToHashSet().SetEquals(old.Settings);

    private static bool IsPausedEdit(ConnectorDescription connector, ConnectorDescription? old) =>
        connector.Goal == ConnectorGoal.Pause && old is not null && HasOtherSettings(connector, old);

    private static ConnectorChangeException Invalid(string message) => new(ChangeFailure.Invalid, message);

    private static ConnectorChangeException NotApplied(ConnectorDescription connector, bool isNew, string? error) =>
        Invalid($"connector {connector.Name} {(isNew ? "is not created" : "is left as it was")}: {error}");

    private static ConnectorChangeException ChangedMeanwhile(ConnectorDescription connector) => new(
        ChangeFailure.Conflict,
        $"connector {connector.Name} was changed by another client meanwhile, and keeps that change: read it again, and repeat yours");

    /// <summary>A running connector would not notice the end of a loss, and so would not store the same one a second time.</summary>
    /// <returns>The paused connector.</returns>
    private async Task<ConnectorDescription> EndLossesAsync(
        ConnectorDescription connector, ConnectorDescription old, IEnumerable<Loss> losses)
    {
        var paused = await catalog.PutAsync(connector with { Goal = ConnectorGoal.Pause }, ct);
        var isPaused = false;
        await WaitAsync(async () => isPaused = await StatusAsync(paused) is { State: ConnectorState.Paused });
        if (!isPaused)
        {
            await catalog.PutBackAsync(old, ct);
            throw Invalid($"connector {old.Name} keeps its known losses, because it has not paused within "
                + $"{patience.TotalSeconds:0} s: check that its worker runs, or raise --timeout");
        }

        foreach (var loss in losses) await CopiesOf(connector).WriteWithOffsetAsync(loss, null, ct);
        return paused;
    }

    /// <param name="stop">From before the change. One that the new settings caused says nothing about the server of the old ones.</param>
    private async Task UndoAsync(ConnectorDescription old, string? stop, Dictionary<Loss, string> accepted)
    {
        foreach (var (loss, text) in accepted) await CopiesOf(old).WriteWithOffsetAsync(loss, text, ct);
        if (stop is null && !accepted.ContainsKey(Loss.Stop) && (await LossesAsync(old)).ContainsKey(Loss.Stop))
        {
            await EndLossesAsync(old, old, [Loss.Stop]);
        }

        await catalog.PutBackAsync(old, ct);
    }

    /// <summary>The error that a connector has before an edit, such as an unreachable database.</summary>
    /// <remarks>That of an earlier run does not count: it may stem from the same invalid edit, which was rolled back.</remarks>
    private async Task<string?> ErrorOfAsync(ConnectorDescription connector)
    {
        var status = connector.Goal == ConnectorGoal.Pause
            ? await MeasuredStatusAsync(connector, FirstMeasurementWait)
            : await StatusAsync(connector);
        return status?.Error;
    }

    /// <summary>A worker reports a pause at once, and reads the settings only afterwards, to measure the lag.</summary>
    private async Task<ConnectorStatus?> MeasuredStatusAsync(ConnectorDescription paused, TimeSpan limit)
    {
        ConnectorStatus? status = null;
        await WaitAsync(
            async () => (status = await StatusAsync(paused) ?? status) is { Lag: not null } or { Error: not null },
            limit < patience ? limit : patience);
        return status;
    }

    private LossCopies CopiesOf(ConnectorDescription connector) => new(client, catalog, connector);

    /// <param name="replaced">The revision that this one follows, which a read may still return for a moment.</param>
    private async Task<(ConnectorDescription Stored, ConnectorStatus Status)> PutAsync(
        ConnectorDescription connector, ConnectorDescription? old, string? replaced = null)
    {
        var stored = await catalog.PutAsync(connector, ct);
        ConnectorStatus? status = null;
        await WaitAsync(async () => (status = await StatusAsync(stored)) is { State: not ConnectorState.Starting } || await IsLostAsync());
        if (status is { State: ConnectorState.Running } && NameCheck.Settings.Any(IsNew))
        {
            await WaitAsync(
                async () => (status = await StatusAsync(stored) ?? status) is not { State: ConnectorState.Running, Records: 0 },
                FirstRecordsWait);
        }

        if (status is { State: ConnectorState.Paused } && IsPausedEdit(stored, old))
        {
            status = await MeasuredStatusAsync(stored, AlwaysReportsLag(stored) ? patience : FirstMeasurementWait) ?? status;
        }

        // A rollback would overwrite the other change.
        if (await IsLostAsync()) throw ChangedMeanwhile(stored);
        return status is not null ? (stored, status) : throw new ConnectorChangeException(
            ChangeFailure.Pending,
            $"connector {stored.Name} is stored, but no worker has taken it: is one running (`actorbroker-node connect`, or a node "
                + "with actorbroker.connect.enabled)?");

        bool IsNew(string name) => stored.Settings.TryGetValue(name, out var value) && value != old?.Settings.GetValueOrDefault(name);

        async Task<bool> IsLostAsync() =>
            (await TryFindAsync(stored.Name))?.Revision is { } latest && latest != stored.Revision && latest != replaced;
    }

    private async Task WaitAsync(Func<Task<bool>> isOver, TimeSpan? limit = null)
    {
        for (var startedAt = clock.GetTimestamp(); !await isOver() && clock.GetElapsedTime(startedAt) < (limit ?? patience);)
        {
            await Task.Delay(PollInterval, clock, ct);
        }
    }

    private async Task<ConnectorStatus?> StatusAsync(ConnectorDescription connector) =>
        (await catalog.ReadStatusesAsync(ct)).GetValueOrDefault(connector.Name) is { } status && status.Revision == connector.Revision
            ? status
            : null;
}
