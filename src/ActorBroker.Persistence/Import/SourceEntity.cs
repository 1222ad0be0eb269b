using System.Runtime.CompilerServices;
using Akka.Persistence;

namespace ActorBroker.Persistence.Import;

/// <summary>One entity of the source, up to the sequence number that it had when it was opened.</summary>
internal sealed class SourceEntity(SourceJournal source, string id, SelectedSnapshot? newest, Replay firstPage)
{
    private const int PageEvents = 1000;

    /// <summary>A snapshot is ahead of the journal if the journal's rows were purged.</summary>
    public long HighestSequenceNr => Math.Max(firstPage.HighestSequenceNr, newest?.Metadata.SequenceNr ?? 0);

    public long DeletedTo => firstPage.Events is [var first, ..] ? first.SequenceNr - 1 : HighestSequenceNr;

    /// <param name="readsAll">Whether its events will be read from the first one on.</param>
    public static async Task<SourceEntity> OpenAsync(SourceJournal source, string id, bool readsAll, CancellationToken ct)
    {
        // In the other order, a running entity's new snapshot would make its new events look purged.
        var newest = await source.LoadAsync(id, long.MaxValue, ct).ConfigureAwait(false);
        var firstPage = await source.ReplayAsync(id, 1, long.MaxValue, readsAll ? PageEvents : 1, ct).ConfigureAwait(false);
        if (firstPage.HighestSequenceNr == 0 && await source.QueryAsync(id, 1, long.MaxValue, ct).ConfigureAwait(false) is [_, ..])
        {
            throw new InvalidDataException("The source's read journal has its events, but the journal has none. " + SourceEvent.Remedy);
        }

        return new SourceEntity(source, id, newest, firstPage);
    }

    public async IAsyncEnumerable<List<SourceEvent>> EventsAfterAsync(long sequenceNr, [EnumeratorCancellation] CancellationToken ct)
    {
        while (sequenceNr < firstPage.HighestSequenceNr)
        {
            var (events, _) = sequenceNr == 0
                ? firstPage
                : await source.ReplayAsync(id, sequenceNr + 1, firstPage.HighestSequenceNr, PageEvents, ct).ConfigureAwait(false);
            if (events.Count == 0)
            {
                yield break;
            }

            sequenceNr = events[^1].SequenceNr;
            yield return SourceEvent.Join(events, await source.QueryAsync(id, events[0].SequenceNr, sequenceNr, ct).ConfigureAwait(false));
        }
    }

    /// <summary>Newest first.</summary>
    public async IAsyncEnumerable<SelectedSnapshot> SnapshotsAsync([EnumeratorCancellation] CancellationToken ct)
    {
        for (var each = newest; each is not null; each = await source.LoadAsync(id, each.Metadata.SequenceNr - 1, ct).ConfigureAwait(false))
        {
            yield return each;
        }
    }
}
