using System.Globalization;
using System.Text;
using ActorBroker.Persistence.Storage;

namespace ActorBroker.Persistence.Journal;

/// <summary>The sequence number up to which each entity's events are deleted, as decimal text in a compacted topic.</summary>
/// <remarks>The marks have their own topic, so that the events topic holds only events.</remarks>
internal sealed class DeletionMarks(TopicSource source)
{
    public TopicSource Source => source;

    /// <returns>0 if the entity has deleted nothing.</returns>
    public async Task<long> ReadAsync(string persistenceId, CancellationToken ct)
    {
        var topic = await source.OpenAsync().ConfigureAwait(false);
        var record = await topic.Keys.GetAsync(IndexedTopic.KeyOf(persistenceId), ct).ConfigureAwait(false);
        return Parse(record?.Value ?? ReadOnlyMemory<byte>.Empty);
    }

    public async Task<Dictionary<string, long>> ReadAllAsync(CancellationToken ct)
    {
        var topic = await source.OpenAsync().ConfigureAwait(false);
        Dictionary<string, long> marks = [];
        await foreach (var records in topic.ScanAsync(new long[topic.Partitions], isLive: false, ct).ConfigureAwait(false))
        {
            records.ForEach(record => marks[record.Key ?? ""] = Parse(record.Value));
        }

        return marks;
    }

    /// <summary>A mark only moves forward.</summary>
    public async Task AdvanceAsync(string persistenceId, long toSequenceNr, CancellationToken ct)
    {
        var topic = await source.OpenAsync().ConfigureAwait(false);
        var mark = Encoding.UTF8.GetBytes(toSequenceNr.ToString(CultureInfo.InvariantCulture));
        await topic.UpdateAsync(
            IndexedTopic.KeyOf(persistenceId), current => Task.FromResult(Parse(current) < toSequenceNr ? mark : null), ct)
            .ConfigureAwait(false);
    }

    private static long Parse(ReadOnlyMemory<byte> value) => value.IsEmpty ? 0 : long.Parse(value.Span, CultureInfo.InvariantCulture);
}
