using System.Runtime.CompilerServices;
using Akka.Persistence;

namespace ActorBroker.Persistence.Import;

/// <summary>One entity of the source, up to the sequence number that it had when it was opened.</summary>
internal sealed class SourceEntity(SourceJournal source, SourceTags tags, string id, SelectedSnapshot? newest, Replay firstPage)
{
    private const int PageEvents = 1000;

    /// <summary>A snapshot is ahead of the journal if the journal's rows were purged.</summary>
    public long HighestSequenceNr => Math.Max(firstPage.HighestSequenceNr, newest?.Metadata.SequenceNr ?? 0);

    public long DeletedTo => firstPage.Events is [var first, ..] ? first.SequenceNr - 1 : HighestSequenceNr;

    /// <summary>It has events that were written after the tags were read, which <see cref="EventsAfterAsync"/> leaves out.</summary>
    public bool IsAheadOfTags => firstPage.HighestSequenceNr > tags.KnownTo(id);

    /// <param name="readsAll">Whether its events will be read from the first one on.</param>
    public static async Task<SourceEntity> OpenAsync(SourceJournal source, SourceTags tags, string id, bool readsAll, CancellationToken ct)
    {
        // In the other order, a running entity's new snapshot would make its new events look purged.
        var newest = await source.LoadAsync(id, long.MaxValue, ct).ConfigureAwait(false);
        var firstPage = await source.ReplayAsync(id, 1, long.MaxValue, readsAll ? PageEvents : 1, ct).ConfigureAwait(false);
        if (firstPage.HighestSequenceNr == 0 && await source.QueryAsync(id, 1, long.MaxValue, ct).ConfigureAwait(false) is [_, ..])
        {
            throw new InvalidDataException("The source's read journal has its events, but the journal has none. " + SourceEvent.Remedy);
        }

        return new SourceEntity(source, tags, id, newest, firstPage);
    }

    public async IAsyncEnumerable<List<SourceEvent>> EventsAfterAsync(long sequenceNr, [EnumeratorCancellation] CancellationToken ct)
    {
        var last = Math.Min(firstPage.HighestSequenceNr, tags.KnownTo(id));
        while (sequenceNr < last)
        {
            var (events, _) = sequenceNr == 0 && !IsAheadOfTags
                ? firstPage
                : await source.ReplayAsync(id, sequenceNr + 1, last, PageEvents, ct).ConfigureAwait(false);
            if (events.Count == 0)
            {
                yield break;
            }

            sequenceNr = events[^1].SequenceNr;
            var queried = await source.QueryAsync(id, events[0].SequenceNr, sequenceNr, ct).ConfigureAwait(false);
            yield return SourceEvent.Join(events, queried, tags);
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
