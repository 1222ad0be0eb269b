using ActorBroker.Streams.State;

namespace ActorBroker.Streams.Tasks;

/// <summary>A topic that a subtopology reads.</summary>
/// <param name="Open">Creates the record handler for one task.</param>
/// <param name="WrittenBy">The upstream subtopology that writes this internal topic; null for an external topic.</param>
/// <param name="UpstreamDelayMs">How long upstream windows and joins may hold back its events; see <see cref="UpstreamInfo"/>.</param>
internal sealed record SourceNode(
    string Topic, Subtopology Subtopology, Func<TaskContext, Action<InputRecord>> Open, Subtopology? WrittenBy = null,
    long UpstreamDelayMs = 0)
{
    /// <summary>The timestamp extractor; null for the records' own timestamps.</summary>
    public Func<InputRecord, long>? EventTime { get; init; }

    /// <summary>The input whose misplaced records this topic carries (<see cref="RecordMover"/>); null for any other topic.</summary>
    public (string Topic, int Partitions)? MovedFrom { get; init; }
}

/// <summary>The input from which a store's content was computed.</summary>
/// <param name="IsCount">The values are event counts, not the results of an application's function.</param>
/// <param name="Topics">The topics that its keys come from.</param>
internal sealed record StoreOrigin(bool IsCount, IReadOnlyCollection<string> Topics)
{
    /// <summary>Whether state of the earlier origin can be reused. Adding topics is allowed.</summary>
    public bool IsCompatibleWith(StoreOrigin before) => IsCount == before.IsCount && before.Topics.All(Topics.Contains);

    public override string ToString() => $"{(IsCount ? "counts" : "results")} by the keys of {string.Join(", ", Topics)}";
}

/// <summary>The definition of an operator's state store.</summary>
/// <param name="Topic">The topic from which a new task restores it.</param>
/// <param name="IsSource">The topic is the source of a global table, not a changelog.</param>
/// <param name="Form">The format of its content, as far as it affects compatibility with a changed topology.</param>
/// <param name="IsOrdered">Whether range queries are needed.</param>
/// <param name="Accepts">Whether a value from the topic can be deserialized; other values are skipped. Null accepts all.</param>
internal sealed record StoreNode(
    string Name, Subtopology Subtopology, string Topic, bool IsSource, string Form = "", Func<byte[]?, bool>? Accepts = null,
    bool IsOrdered = false)
{
    /// <summary>For how much event time a window accepts events after its end; null for a store without windows.</summary>
    public long? OpenMs { get; init; }

    /// <summary>Null to skip the check against the stored origin.</summary>
    public StoreOrigin? Origin { get; init; }

    /// <summary>Whether its values are <see cref="Row"/>s.</summary>
    public bool IsTable { get; init; }

    /// <summary>The topic of a table that reads one; otherwise null.</summary>
    public string? SourceTopic { get; init; }

    /// <summary>Applies a record of the topic to a store that is being restored.</summary>
    /// <returns>False if the record was skipped.</returns>
    public bool Load(StateStore store, byte[]? key, byte[]? value, long timestampMs)
    {
        if (key is null || (Accepts is not null && !SourcePosition.IsInternal(key) && !Accepts(value)))
        {
            return false;
        }

        store.Put(key, IsTable ? Row.Of(value, timestampMs).Stored : value);
        return true;
    }

    /// <summary>The changelog record of a change.</summary>
    /// <param name="timeMs">The timestamp of a change that has none of its own.</param>
    public OutputRecord ToRecord(KeyValuePair<byte[], byte[]?> change, long timeMs, int partition) =>
        IsTable && new Row(change.Value) is { Exists: true } row
            ? new OutputRecord(Topic, change.Key, row.Value, Math.Max(0, row.TimeMs), [], partition)
            : new OutputRecord(Topic, change.Key, change.Value, Math.Max(0, timeMs), [], partition);

    /// <summary>The committed keys and values of a table in [from, end), for queries.</summary>
    public IEnumerable<KeyValuePair<byte[], byte[]>> Query(StateStore store, byte[] from, byte[]? end) => !IsTable
        ? store.Committed(from, end)
        : store.Committed(from, end).Where(entry => !SourcePosition.IsInternal(entry.Key))
            .Select(entry => KeyValuePair.Create(entry.Key, new Row(entry.Value).Value!));
}
