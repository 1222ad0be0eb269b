using System.Collections.Immutable;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Running;

/// <summary>Stores a source's <see cref="LostChangesException"/> as its <see cref="KnownLosses.Stop"/>, and keeps it stopped.</summary>
internal sealed class SourceStop(ConnectorCatalog catalog, ConnectorDescription connector, CommonSettings common)
{
    /// <summary>Leaves room for the remedy in the status.</summary>
    private const int CauseLengthMax = 1000;

    public async Task RunAsync(SourceRun run, ConnectorTransactions transactions, CancellationToken ct)
    {
        if (transactions.State[KnownLosses.Stop] is { } stored) throw new ConnectorException(stored);
        try
        {
            await run.RunAsync(ct);
        }
        catch (LostChangesException lost) when (!transactions.State.IsEmpty)
        {
            // In a transaction, because a run that was replaced has an outdated position, and must not stop its successor.
            var stop = TextOf(lost);
            await transactions.StoreAsync([], [], new() { [KnownLosses.Stop] = stop }, ct);
            throw new ConnectorException(stop);
        }
    }

    /// <param name="isIdle">No run is reading, so only this measurement can notice a lost position.</param>
    public async Task<LagMeasured> MeasureAsync(SourceConnector source, StoredState offsets, bool isIdle, CancellationToken ct)
    {
        try
        {
            var lag = await source.MeasureAsync(offsets.Texts, ct);
            if (isIdle) await source.CheckPositionAsync(offsets, ct);
            return new(lag, offsets);
        }
        catch (LostChangesException lost) when (isIdle)
        {
            if (offsets.Has(KnownLosses.Stop)) return new(null, offsets);
            var stored = await catalog.ReadStateAsync(connector, waitsForTransactions: true, ct);
            if (stored[KnownLosses.Stop] is not { } stop)
            {
                // A run has moved on meanwhile, or the offsets were reset.
                if (stored.IsEmpty || stored.With(SourceResources.Entry, null).Texts.Except(offsets.Texts).Any()) throw;
                await catalog.PositionsOf(connector).WriteAsync(KnownLosses.Stop.Name, stop = TextOf(lost), ct);
            }

            return new(null, offsets.With(KnownLosses.Stop, stop));
        }
    }

    private string TextOf(LostChangesException lost)
    {
        var because = MessageFormat.Shorten(common.WithoutSecrets(lost.Message), CauseLengthMax);
        var skipsSnapshot = connector.Settings.GetValueOrDefault("snapshot") == "never" || connector.Settings.ContainsKey("slot");
        return $"{because.TrimEnd('.')}. The copy may differ, so the connector stays stopped: `actorbroker connect offsets "
            + $"{connector.Name} --reset{(skipsSnapshot ? " --set snapshot=initial" : "")}` reads all tables "
            + $"again. If the server has every change after all, `actorbroker connect accept {connector.Name}` tries the position again";
    }
}
