using System.Collections.Immutable;
using ActorBroker.Client;
using ActorBroker.Persistence.Storage;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace ActorBroker.Persistence.Journal;

/// <summary>The journal plugin. Each write is conditional on the entity's sequence number, so only one incarnation can continue.</summary>
/// <remarks>It keeps no state between calls, except for the order of each entity's outstanding operations.</remarks>
internal sealed class BrokerJournal : AsyncWriteJournal
{
    private readonly EventLog _log;
    private readonly EntityQueue _queue;

    public BrokerJournal(Config config)
    {
        _log = new EventLog((ExtendedActorSystem)Context.System, config);
        _queue = new EntityQueue(new CallDeadline(BrokerClient.Get(Context.System), config, _log.Events, _log.Deletions.Source));
    }

    public override Task<long> ReadHighestSequenceNrAsync(string persistenceId, long fromSequenceNr, CancellationToken cancellationToken) =>
        _queue.RunAsync(persistenceId, () => ReadCheckedHighestAsync(persistenceId, cancellationToken));

    public override async Task ReplayMessagesAsync(
        IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max,
        Action<IPersistentRepresentation> recoveryCallback)
    {
        if (max <= 0)
        {
            return;
        }

        var events = _log.ReadAsync(persistenceId, fromSequenceNr, toSequenceNr, CancellationToken.None);
        await foreach (var (persistent, _) in events.ConfigureAwait(false))
        {
            recoveryCallback(persistent);
            if (--max == 0)
            {
                return;
            }
        }
    }

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        StoreHealth.CheckAsync([_log.Events, _log.Deletions.Source], cancellationToken);

    protected override async Task<IImmutableList<Exception?>?> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        var runs = Runs(messages);
        if (runs is [var only])
        {
            return (await StoreAsync(new EntityWrite(only, _log.Codec)).ConfigureAwait(false))?.ToImmutableList();
        }

        var results = await Task.WhenAll(runs.Select(run => StoreAsync(new EntityWrite(run, _log.Codec))))
            .ConfigureAwait(false);
        return [.. runs.Zip(results).SelectMany(each => each.Second ?? new Exception?[each.First.Count])];
    }

    protected override Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken) =>
        _queue.RunAsync(persistenceId, () => _log.DeleteAsync(persistenceId, toSequenceNr, cancellationToken));

    /// <summary>Groups the writes that continue each other. Those of a persistent actor are always one group.</summary>
    private static List<List<AtomicWrite>> Runs(IEnumerable<AtomicWrite> writes)
    {
        List<List<AtomicWrite>> runs = [];
        foreach (var write in writes)
        {
            if (runs is [.., [.., var last]] && last.PersistenceId == write.PersistenceId
                && last.HighestSequenceNr + 1 == write.LowestSequenceNr)
            {
                runs[^1].Add(write);
            }
            else
            {
                runs.Add([write]);
            }
        }

        return runs;
    }

    private Task<Exception?[]?> StoreAsync(EntityWrite write) => _queue.RunAsync(write.PersistenceId, () => write.StoreAsync(_log));

    /// <summary>A mark that has outlived its events would silently hide the entity's next ones, so such an entity does not start.</summary>
    private async Task<long> ReadCheckedHighestAsync(string persistenceId, CancellationToken ct)
    {
        var both = await Task.WhenAll(_log.HighestSequenceNrAsync(persistenceId, ct), _log.Deletions.ReadAsync(persistenceId, ct))
            .ConfigureAwait(false);
        var (highest, deleted) = (both[0], both[1]);

        // Another incarnation may have written and deleted events between the two reads.
        if (deleted > highest && deleted > (highest = await _log.HighestSequenceNrAsync(persistenceId, ct).ConfigureAwait(false)))
        {
            throw new InvalidDataException(
                $"'{persistenceId}' has deleted its events up to {deleted}, but topic {_log.Events.Name} has only had {highest}. That "
                + $"topic was replaced, or is older than {_log.Deletions.Source.Name}. Restore both, or delete both.");
        }

        return highest;
    }
}
