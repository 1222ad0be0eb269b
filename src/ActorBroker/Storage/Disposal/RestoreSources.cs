using ActorBroker.Messages;

namespace ActorBroker.Storage.Disposal;

/// <summary>The entries of the trash whose restore is unfinished. A node destroys none of them on its own decision.</summary>
internal sealed class RestoreSources(IEnumerable<string> entryIds, NodeId self)
{
    public static readonly RestoreSources None = new([], NodeId.None);

    /// <summary>Finding them takes a pass over all topics, which an empty trash does not need.</summary>
    private HashSet<string> Ids => field ??= [.. entryIds];

    public bool Contains(string entryId) => Ids.Contains(entryId);

    public bool Contains(SetAside entry) => Contains(entry.IdOn(self));
}
