using System.Collections.Concurrent;
using Akka.Persistence.Query;

namespace ActorBroker.Persistence.Import;

/// <summary>The tags that the source's read journal does not return with an entity's events, as its queries by tag found them when a
/// pass began. An event in the broker cannot be changed, so no event is copied before its tags are known.</summary>
/// <remarks>Immutable once it is read.</remarks>
internal sealed class SourceTags
{
    private const int TagsNamedMax = 10;

    /// <summary>The highest sequence numbers before the queries by tag began. Null if all tags come with their events.</summary>
    private readonly ConcurrentDictionary<string, long>? _knownTo;
    private readonly Dictionary<string, Dictionary<long, string[]>> _byEntity = [];

    private SourceTags(ConcurrentDictionary<string, long>? knownTo) => _knownTo = knownTo;

    /// <summary>For a source whose events come with all their tags.</summary>
    public static SourceTags WithTheirEvents { get; } = new(knownTo: null);

    /// <param name="declared">See <see cref="JournalImport.Tags"/>.</param>
    /// <exception cref="InvalidDataException">The import could lose tags.</exception>
    public static async Task<SourceTags> ReadAsync(
        SourceJournal source, IEnumerable<string>? declared, ImportPass pass, CancellationToken ct)
    {
        if (declared is null && !source.IsKnownToReturnTags && pass.Ids.Length > 0)
        {
            await RequireTaggedEventAsync(source, pass, ct).ConfigureAwait(false);
        }

        return declared?.Distinct(StringComparer.Ordinal).ToArray() is [_, ..] names
            ? await QueryAsync(source, names, pass, ct).ConfigureAwait(false)
            : WithTheirEvents;
    }

    /// <summary>The sequence number up to which the tags of an entity's events are known.</summary>
    public long KnownTo(string id) => _knownTo?.GetValueOrDefault(id) ?? long.MaxValue;

    public string[] Of(EventEnvelope envelope)
    {
        var returned = envelope.Tags ?? [];
        return _byEntity.GetValueOrDefault(envelope.PersistenceId)?.GetValueOrDefault(envelope.SequenceNr) is { } found
            ? [.. returned.Union(found)]
            : returned;
    }

    /// <summary>Akka has no query for tags, so only a tagged event tells a source without tags from a read journal that omits
    /// them.</summary>
    private static async Task RequireTaggedEventAsync(SourceJournal source, ImportPass pass, CancellationToken ct)
    {
        var isFound = false;
        await pass.ConcurrentlyAsync(pass.Ids, SearchAsync, ct).ConfigureAwait(false);
        if (!isFound)
        {
            throw new InvalidDataException(
                $"The source's read journal returned no tags with the events of {pass.Ids.Length:N0} entities. Some read journals never "
                + "do, and then the import would lose the tags. Set Tags to all tags of the source, or to [] if it has none.");
        }

        async Task SearchAsync(string id, CancellationToken stop)
        {
            if (!Volatile.Read(ref isFound) && await source.ReturnsTaggedEventAsync(id, stop).ConfigureAwait(false))
            {
                Volatile.Write(ref isFound, true);
            }
        }
    }

    private static async Task<SourceTags> QueryAsync(SourceJournal source, string[] names, ImportPass pass, CancellationToken ct)
    {
        if (!source.HasTagQuery)
        {
            throw new InvalidDataException(
                $"The source's read journal has no CurrentEventsByTag, so the import cannot find the events with the tag '{names[0]}'. "
                + "Pass a read journal that has this query.");
        }

        // A running application may write events that the queries miss, but only after these sequence numbers.
        ConcurrentDictionary<string, long> knownTo = [];
        await pass.ConcurrentlyAsync(
            pass.Ids, async (id, stop) => knownTo[id] = await source.HighestSequenceNrAsync(id, stop).ConfigureAwait(false), ct)
            .ConfigureAwait(false);

        var tags = new SourceTags(knownTo);
        List<string> unused = [];
        foreach (var name in names)
        {
            if (!await tags.AddEventsAsync(source, name, ct).ConfigureAwait(false))
            {
                unused.Add($"'{name}'");
            }
        }

        return unused.Count == 0 ? tags : throw new InvalidDataException(
            $"The source has no event with {unused.Count} of the Tags: {string.Join(", ", unused.Take(TagsNamedMax))}. "
            + "A misspelled tag would be lost. Correct each one, or remove it from the list.");
    }

    /// <returns>Whether any event has the tag, also one that is not imported.</returns>
    private async Task<bool> AddEventsAsync(SourceJournal source, string name, CancellationToken ct)
    {
        string[] onlyTag = [name];    // shared by the events that have no other
        var isUsed = false;
        await foreach (var page in source.WithTagAsync(name, ct).ConfigureAwait(false))
        {
            isUsed = true;
            foreach (var each in page.Where(each => each.SequenceNr <= KnownTo(each.PersistenceId)))
            {
                if (!_byEntity.TryGetValue(each.PersistenceId, out var events))
                {
                    _byEntity[each.PersistenceId] = events = [];
                }

                events[each.SequenceNr] = events.TryGetValue(each.SequenceNr, out var others) ? [.. others, name] : onlyTag;
            }
        }

        return isUsed;
    }
}
