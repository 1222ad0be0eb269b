using System.Globalization;
using System.Runtime.Serialization;
using Akka.Configuration;
using Akka.Event;

namespace ActorBroker.Persistence.Journal;

/// <summary>Fails a read at a lost or unreadable event, unless the operator has listed it in <c>skip-events</c>.</summary>
internal sealed class SkippedEvents(Config journal, string topic, ILoggingAdapter log)
{
    private const string Setting = "skip-events", AllLost = "*";

    private readonly bool _skipsAllLost = journal.GetStringList(Setting, []).Contains(AllLost);
    private readonly ILookup<string, (string Id, long First, long Last)> _ranges = journal.GetStringList(Setting, [])
        .Where(entry => entry != AllLost).Select(Parse).OrderBy(range => range.First).ToLookup(range => range.Id, StringComparer.Ordinal);

    /// <summary>The range is inclusive, and may be empty.</summary>
    /// <exception cref="InvalidDataException">The events are not listed.</exception>
    public void OnMissing(string persistenceId, long first, long last)
    {
        if (first > last)
        {
            return;
        }

        var problem = $"Event {first} of '{persistenceId}' is no longer in topic {topic}, but the entity has not deleted it."
            + (last > first ? $" The gap ends with event {last}." : "");
        if (!Skips(persistenceId, first, last))
        {
            throw new InvalidDataException(
                $"{problem} An accepted loss, retention, compaction or a deletion of records removed it. Restore the topic from a backup, "
                + Remedy(persistenceId, first, last));
        }

        log.Warning("Continuing because of {0}: {1}", Setting, problem);
    }

    public bool Skips(string persistenceId, long first, long last) => _skipsAllLost || Covers(persistenceId, first, last);

    /// <exception cref="SerializationException">The event is not listed.</exception>
    public void OnUnreadable(string persistenceId, long sequenceNr, string problem, Exception cause)
    {
        if (!Covers(persistenceId, sequenceNr, sequenceNr))
        {
            throw new SerializationException(
                $"{problem} Correct its type or its serializer, {Remedy(persistenceId, sequenceNr, sequenceNr)}", cause);
        }

        log.Warning("Continuing because of {0}: {1}", Setting, problem);
    }

    public static string Remedy(string persistenceId, long first, long last) =>
        $"or continue without it: add \"{persistenceId}:{first}{(last > first ? $"-{last}" : "")}\" to the journal's setting {Setting}.";

    private static (string Id, long First, long Last) Parse(string entry)
    {
        var colon = entry.LastIndexOf(':');
        var numbers = Array.ConvertAll(
            entry[(colon + 1)..].Split('-'), text => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0);
        return colon > 0 && numbers is { Length: <= 2 } and [> 0, ..] && numbers[0] <= numbers[^1]
            ? (entry[..colon], numbers[0], numbers[^1])
            : throw new ConfigurationException($"{Setting} has \"{entry}\". Write \"ID:7\", \"ID:7-9\" or \"{AllLost}\".");
    }

    private bool Covers(string persistenceId, long first, long last) => last <= _ranges[persistenceId]
        .Aggregate(first - 1, (covered, range) => range.First - 1 <= covered ? Math.Max(covered, range.Last) : covered);
}
