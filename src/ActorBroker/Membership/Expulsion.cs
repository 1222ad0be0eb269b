using Akka.Cluster;

namespace ActorBroker.Membership;

/// <summary>Decides whom a node expels from the Akka cluster, by what that node itself hears: those that it has lost while it hears most of the members, or else itself.</summary>
/// <remarks>Akka removes no member while another one is unreachable, so a node that was started again could not join as long as a dead one is counted. Nothing else hangs on
/// this: what is committed is decided by Raft. Owner: <see cref="ExpulsionActor"/>.</remarks>
/// <param name="patience">For how long a member may be lost, or this node in the minority.</param>
internal sealed class Expulsion(UniqueAddress self, TimeSpan patience)
{
    private Dictionary<UniqueAddress, TimeSpan> _lostFor = [];
    private TimeSpan _inMinorityFor;

    /// <param name="members">The oldest first.</param>
    /// <param name="passed">Since the last look, without time in which this node stood still: it could not have heard anybody.</param>
    /// <returns>Those whose time is over.</returns>
    public IReadOnlyList<UniqueAddress> Look(IReadOnlyList<HeardMember> members, TimeSpan passed)
    {
        _lostFor = members.Where(member => member.IsLost).ToDictionary(member => member.Id, member => _lostFor.GetValueOrDefault(member.Id) + passed);
        if (!HearsMost(members))
        {
            _inMinorityFor += passed;
            return _inMinorityFor >= patience ? [self] : [];
        }

        // Of two that have lost only each other, both hear most. The younger one waits longer, so that it is expelled before it expels.
        _inMinorityFor = TimeSpan.Zero;
        var older = members.Select(member => member.Id).TakeWhile(id => !id.Equals(self)).ToHashSet();
        return [.. _lostFor.Where(lost => lost.Value >= (older.Contains(lost.Key) ? patience * 4 / 3 : patience)).Select(lost => lost.Key)];
    }

    /// <summary>Of two halves the one with the oldest member is the greater. Who joins counts while it is heard: Akka lets it in only when the lost ones are expelled.</summary>
    private static bool HearsMost(IReadOnlyList<HeardMember> members)
    {
        var counted = members.Where(member => !(member.IsJoining && member.IsLost)).ToArray();
        var lead = counted.Sum(member => member.IsLost ? -1 : 1);
        return lead > 0 || (lead == 0 && counted is not [{ IsLost: true }, ..]);
    }
}

/// <summary>A member, as one node sees it.</summary>
/// <param name="IsJoining">Not all know of it yet.</param>
internal readonly record struct HeardMember(UniqueAddress Id, bool IsJoining, bool IsLost);
