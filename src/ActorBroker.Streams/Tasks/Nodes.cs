using ActorBroker.Streams.State;

namespace ActorBroker.Streams.Tasks;

/// <summary>A topic that a subtopology reads.</summary>
/// <param name="Open">Creates the record handler for one task.</param>
/// <param name="WrittenBy">The upstream subtopology that writes this internal topic; null for an external topic.</param>
/// <param name="HeldMs">See <see cref="Lineage"/>.</param>
internal sealed record SourceNode(
    string Topic, Subtopology Subtopology, Func<TaskContext, Action<InputRecord>> Open, Subtopology? WrittenBy = null, long HeldMs = 0);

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
/// <param name="IsSource">The topic is a source topic, not a changelog.</param>
/// <param name="Form">The format of its content, as far as it affects compatibility with a changed topology.</param>
/// <param name="IsOrdered">Whether range queries are needed.</param>
/// <param name="Accepts">Whether a value from the topic can be deserialized; other values are skipped. Null accepts all.</param>
internal sealed record StoreNode(
    string Name, Subtopology Subtopology, string Topic, bool IsSource, string Form = "", Func<byte[]?, bool>? Accepts = null,
    bool IsOrdered = false)
{
    /// <summary>Null to skip the check against the stored origin.</summary>
    public StoreOrigin? Origin { get; init; }

    /// <summary>Applies a record of the topic to a store that is being restored.</summary>
    /// <returns>False if the record was skipped.</returns>
    public bool Load(StateStore store, byte[]? key, byte[]? value)
    {
        if (key is null || Accepts?.Invoke(value) == false)
        {
            return false;
        }

        store.Put(key, value);
        return true;
    }
}
