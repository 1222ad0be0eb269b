using ActorBroker.Streams.State;

namespace ActorBroker.Streams.Tasks;

/// <summary>A topic that a part reads.</summary>
/// <param name="Open">Makes what takes its records in one task.</param>
/// <param name="WrittenBy">The part that writes it for this one, after it has changed the keys; null: it is not the topology's own.</param>
/// <param name="HeldMs">See <see cref="Lineage"/>.</param>
internal sealed record SourceNode(string Topic, Part Part, Func<TaskScope, Action<Arrived>> Open, Part? WrittenBy = null, long HeldMs = 0);

/// <summary>What the content of a store was made of.</summary>
/// <param name="IsCount">It is numbers of events, and not what an application's function has made of them.</param>
/// <param name="Topics">Whose keys it has.</param>
internal sealed record StoreOrigin(bool IsCount, IReadOnlyCollection<string> Topics)
{
    /// <summary>Whether it can go on with what was made of that: topics may be added.</summary>
    public bool Follows(StoreOrigin before) => IsCount == before.IsCount && before.Topics.All(Topics.Contains);

    public override string ToString() => $"{(IsCount ? "counts" : "results")} by the keys of {string.Join(", ", Topics)}";
}

/// <summary>Something that one operator remembers.</summary>
/// <param name="Topic">From which a new task fills it.</param>
/// <param name="IsSource">The topic is one that the part reads, and not a changelog of the topology's own.</param>
/// <param name="Form">Of its content, as far as it matters to who goes on with it.</param>
/// <param name="IsOrdered">It is searched by ranges of keys.</param>
/// <param name="Accepts">Whether a value of that topic can be read: the others are not there. Null: all can.</param>
internal sealed record StoreNode(string Name, Part Part, string Topic, bool IsSource, string Form = "", Func<byte[]?, bool>? Accepts = null, bool IsOrdered = false)
{
    /// <summary>Null: it is not compared with what it was.</summary>
    public StoreOrigin? Origin { get; init; }

    /// <summary>Puts a record of the topic into a store that is being filled.</summary>
    /// <returns>False: it is left out.</returns>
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
