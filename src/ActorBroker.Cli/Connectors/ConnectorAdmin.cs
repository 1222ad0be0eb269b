using System.CommandLine;
using ActorBroker.Cli.Commands;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Cli.Connectors;

/// <summary>Changes connector descriptions, and waits for the workers to report the result.</summary>
/// <remarks>A connector's offsets (<c>Positions</c> in the catalog) are stored under its <c>Lineage</c>, an ID that changes when they are
/// reset. Its <c>Revision</c> changes with every update.</remarks>
internal sealed class ConnectorAdmin(CommandContext context, ConnectorCatalog catalog)
{
    public static readonly Option<string> Group = new("--group")
    {
        Description = "The group of workers.",
        Recursive = true,
        DefaultValueFactory = _ => ConnectorCatalog.DefaultGroup,
    };

    public static readonly Option<string[]> Set = OptionFactory.Many(
        "--set", "A connector setting; an empty value removes it.", "NAME=VALUE");
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a connector gets to show that its first records have the fields that its settings name.</summary>
    private static readonly TimeSpan FirstRecordsWait = TimeSpan.FromSeconds(3);

    public ConnectorCatalog Catalog => catalog;

    public static async Task<ConnectorAdmin> OpenAsync(CommandContext context) =>
        new(context, new ConnectorCatalog(await context.ClientAsync(), RequireValidName(context.Get(Group))));

    public async Task<ConnectorDescription> FindAsync(string name) =>
        await TryFindAsync(name) ?? throw new CliException($"there is no connector {name}: `actorbroker connect status` lists them");

    /// <summary>Creates or replaces a connector. A new one that fails to start is deleted again.</summary>
    public async Task CreateAsync(ConnectorDescription connector, bool mayReplace)
    {
        if (await TryFindAsync(RequireValidName(connector.Name)) is { } old)
        {
            if (!mayReplace)
            {
                throw new CliException($"there is a connector {old.Name} already: give another --name, or --replace its settings");
            }

            if (old.Kind != connector.Kind) throw new CliException($"{old} cannot change its kind: delete it first");
            await ChangeAsync(connector with { Lineage = old.Lineage });
        }
        else if (await PutAsync(await WithSettingsAsync(connector, null), null) is (var stored, { } error))
        {
            try
            {
                await DeleteAsync(stored);
            }
            catch (CliException cleanup)
            {
                error = $"{error}. The cleanup failed too: {cleanup.Message}";
            }

            throw new CliException($"connector {connector.Name} is not created: {error}");
        }

        await WarnOfMissingInputAsync(connector);
    }

    /// <summary>Changes a connector. New settings or an offset reset are rolled back if it fails to start with them.</summary>
    /// <param name="accepted">The <see cref="KnownLosses"/> to end.</param>
    public async Task ChangeAsync(ConnectorDescription connector, Dictionary<Loss, string>? accepted = null)
    {
        var old = await FindAsync(connector.Name);
        var before = await catalog.ReadStateAsync(old, ct: context.Cancellation);
        connector = await WithSettingsAsync(connector, old);
        if (accepted is not null) await EndLossesAsync(connector, old, accepted.Keys);
        var (stored, error) = await PutAsync(connector, old);
        var isUndone = error is not null && (stored.Lineage != old.Lineage
            ? (await catalog.ReadPositionsAsync(stored, ct: context.Cancellation)).IsEmpty
            : !stored.Settings.ToHashSet().SetEquals(old.Settings));
        if (isUndone) await UndoAsync(old, before[KnownLosses.Stop], accepted ?? []);
        if (stored.Lineage != old.Lineage) await catalog.PositionsOf(isUndone ? stored : old).DeleteAsync(context.Cancellation);
        if (error is not null)
        {
            throw new CliException(
                $"connector {old.Name} {(isUndone ? "is left as it was" : "is failing, and is being retried")}: {error}");
        }
    }

    public async Task<Dictionary<Loss, string>> LossesAsync(ConnectorDescription connector) =>
        (await (await CopiesOfAsync(connector)).ReadWithOffsetsAsync(waitsForTransactions: true, context.Cancellation))
        .EntriesOf(KnownLosses.All).ToDictionary(each => each.Key, each => each.Value!);

    public async Task DeleteAsync(ConnectorDescription connector)
    {
        await SecretExpiry.ArrangeAsync(context, catalog, connector);
        var stored = await catalog.PutAsync(connector with { Goal = ConnectorGoal.Delete }, context.Cancellation);
        ConnectorStatus? status = null;
        var isGone = false;

        // The worker's first attempts to clean up may fail, because the connector that has just stopped may still hold resources at the
        // source, such as a replication slot.
        await WaitAsync(
            async () => (isGone = await TryFindAsync(stored.Name) is null) || (status = await StatusAsync(stored))?.Failures > 2);
        if (!isGone)
        {
            throw new CliException(
                $"connector {stored.Name} is deleted as soon as that can be done, or at once with --force: "
                    + $"{status?.Error ?? "no worker has responded"}");
        }
    }

    private static string RequireValidName(string name) =>
        ConnectorCatalog.ProblemWith(name) is { } problem ? throw new UsageException(problem) : name;

    /// <summary>A running connector would not notice the end of a loss, and so would not store the same one a second time.</summary>
    private async Task EndLossesAsync(ConnectorDescription connector, ConnectorDescription old, IEnumerable<Loss> losses)
    {
        if (!await TryPauseAsync(connector))
        {
            await catalog.PutBackAsync(old, context.Cancellation);
            throw new CliException($"connector {old.Name} keeps its known losses, because it has not paused within "
                + $"{context.Admin.Options.RequestTimeout.TotalSeconds:0} s: check that its worker runs, or raise --timeout");
        }

        var copies = await CopiesOfAsync(connector);
        foreach (var loss in losses) await copies.WriteWithOffsetAsync(loss, null, context.Cancellation);
    }

    /// <param name="stop">From before the change. One that the new settings caused says nothing about the server of the old ones.</param>
    private async Task UndoAsync(ConnectorDescription old, string? stop, Dictionary<Loss, string> accepted)
    {
        var copies = await CopiesOfAsync(old);
        foreach (var (loss, text) in accepted) await copies.WriteWithOffsetAsync(loss, text, context.Cancellation);
        if (stop is null && !accepted.ContainsKey(Loss.Stop) && (await LossesAsync(old)).ContainsKey(Loss.Stop))
        {
            await EndLossesAsync(old, old, [Loss.Stop]);
        }

        await catalog.PutBackAsync(old, context.Cancellation);
    }

    private async Task<LossCopies> CopiesOfAsync(ConnectorDescription connector) => new(await context.ClientAsync(), catalog, connector);

    private async Task<bool> TryPauseAsync(ConnectorDescription connector)
    {
        var paused = await catalog.PutAsync(connector with { Goal = ConnectorGoal.Pause }, context.Cancellation);
        var isPaused = false;
        await WaitAsync(async () => isPaused = await StatusAsync(paused) is { State: ConnectorState.Paused });
        return isPaused;
    }

    private async Task<ConnectorDescription> WithSettingsAsync(ConnectorDescription connector, ConnectorDescription? old)
    {
        var settings = connector.Settings.ToDictionary();
        foreach (var (name, value) in OptionFactory.Pairs(Set.Name, context.Get(Set)))
        {
            if (value.Length == 0) settings.Remove(name);
            else settings[name] = value;
        }

        connector = connector with { Settings = settings };
        if (LiteralSecrets.ProblemWith(connector, old) is { } problem) throw new CliException(problem);
        if (old is not null) await SecretExpiry.ArrangeAsync(context, catalog, old);
        return connector;
    }

    /// <returns>The stored description, and the error if the connector fails. Success is printed.</returns>
    private async Task<(ConnectorDescription Stored, string? Error)> PutAsync(ConnectorDescription connector, ConnectorDescription? old)
    {
        var stored = await catalog.PutAsync(connector, context.Cancellation);
        ConnectorStatus? status = null;
        await WaitAsync(async () => (status = await StatusAsync(stored)) is { State: not ConnectorState.Starting });
        if (status is { State: ConnectorState.Running } && NameCheck.Settings.Any(IsNew))
        {
            await WaitAsync(
                async () => (status = await StatusAsync(stored) ?? status) is not { State: ConnectorState.Running, Records: 0 },
                FirstRecordsWait);
        }

        if (status is null)
        {
            throw new CliException(
                $"connector {stored.Name} is stored, but no worker has taken it: is one running (`actorbroker-node connect`, or a node "
                    + "with actorbroker.connect.enabled)?");
        }

        if (status.State == ConnectorState.Failing) return (stored, status.Error);
        var waiting = status.Lag?.Waiting is { } what ? $": {what}" : "";
        context.Report(
            $"connector {stored.Name} is {ConnectStatusCommand.StateOf(stored, status)} on {status.Worker}{waiting}",
            ConnectStatusCommand.ToJson(stored, status));
        await context.Output.FlushAsync(context.Cancellation);
        return (stored, null);

        bool IsNew(string name) => stored.Settings.TryGetValue(name, out var value) && value != old?.Settings.GetValueOrDefault(name);
    }

    /// <summary>A file source runs without its file, and a sink without its topics. Their first lag measurement, which comes a moment
    /// later, raises the alarm. Other connectors may never report a lag.</summary>
    private async Task WarnOfMissingInputAsync(ConnectorDescription connector)
    {
        var isSink = connector.Settings.ContainsKey("topics") && connector.Settings.ContainsKey("to");
        if (!isSink && connector.Kind != "files") return;
        var stored = await FindAsync(connector.Name);
        ConnectorStatus? status = null;
        await WaitAsync(async () => (status = await StatusAsync(stored)) is not { State: ConnectorState.Running, Lag: null, Error: null });
        if (status?.Lag?.Alarm is { } alarm) context.Io.Error.WriteLine($"warning: {alarm}");
    }

    private async Task WaitAsync(Func<Task<bool>> isOver, TimeSpan? limit = null)
    {
        var clock = context.Io.Clock;
        for (var startedAt = clock.GetTimestamp();
            !await isOver() && clock.GetElapsedTime(startedAt) < (limit ?? context.Admin.Options.RequestTimeout);)
        {
            await Task.Delay(PollInterval, clock, context.Cancellation);
        }
    }

    private async Task<ConnectorDescription?> TryFindAsync(string name) =>
        (await catalog.ListAsync(ct: context.Cancellation)).GetValueOrDefault(name);

    private async Task<ConnectorStatus?> StatusAsync(ConnectorDescription connector) =>
        (await catalog.ReadStatusesAsync(context.Cancellation)).GetValueOrDefault(connector.Name) is { } status
            && status.Revision == connector.Revision ? status : null;
}
