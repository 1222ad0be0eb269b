using System.Collections;

namespace ActorBroker.Groups.Consumers;

/// <summary>The record types that store a group. The values are the key versions.</summary>
internal enum GroupRecord : short
{
    /// <summary>The classic group's record, written when the group is converted.</summary>
    Classic = 2,
    Epoch = 3,
    Topics = 4,
    Member = 5,
    TargetEpoch = 6,
    Target = 7,
    Assigned = 8,
}

/// <summary>The set of a group's records that must be written.</summary>
internal sealed class ConsumerGroupChanges : IReadOnlyCollection<(GroupRecord Record, string Member)>
{
    private HashSet<(GroupRecord Record, string Member)> _changes = [];

    public int Count => _changes.Count;

    /// <param name="member">Empty where the record is about the group.</param>
    public void Add(GroupRecord record, string member = "") => _changes.Add((record, member));

    public void Add(ConsumerGroupChanges others) => _changes.UnionWith(others._changes);

    /// <summary>Returns the changes and clears this set.</summary>
    public ConsumerGroupChanges Take()
    {
        var taken = new ConsumerGroupChanges { _changes = _changes };
        _changes = [];
        return taken;
    }

    public IEnumerator<(GroupRecord Record, string Member)> GetEnumerator() => _changes.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
