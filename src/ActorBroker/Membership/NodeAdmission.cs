using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Membership;

/// <summary>What a node that starts has to know before it takes part: whether there is a cluster, and whether it may be in it.</summary>
/// <remarks>It asks every member, since a folder of another cluster leads that other cluster all by itself. A new cluster is founded only by the
/// oldest member, and only when all others have said that they know of none.</remarks>
internal sealed class NodeAdmission(ClusterPeers peers, Func<TimeSpan> now)
{
    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(300);

    /// <summary>Somebody who does not answer for so long is not waited for.</summary>
    private static readonly TimeSpan AnswersWithin = TimeSpan.FromSeconds(3);

    /// <summary>Longer than an election takes, also after a node was expelled.</summary>
    private static readonly TimeSpan RemindEvery = TimeSpan.FromSeconds(30);

    private readonly Dictionary<Address, (bool HasMetadata, (NodeId, Guid)? From)> _answers = [];
    private TimeSpan _nextQuestion;
    private TimeSpan? _upSince;
    private TimeSpan? _reminded;

    /// <summary>The metadata leader has registered this node.</summary>
    public bool IsAccepted { get; private set; }

    /// <summary>The image is up to date from here on.</summary>
    public long Version { get; private set; }

    /// <summary>This member may found a cluster.</summary>
    public bool MayFound => peers.IsOldest && !peers.AwaitsSeeds
        && peers.Others.All(other => AnswerAt(other) == false);

    /// <summary>Nobody objects.</summary>
    public bool MayServe => IsAccepted && peers.IsUp
        && (peers.Others.All(other => AnswerAt(other) is not null) || now() - _upSince > AnswersWithin);

    /// <summary>Whether it is time to ask everybody.</summary>
    public bool IsDue()
    {
        if (peers.IsUp)
        {
            _upSince ??= now();
        }

        if (now() < _nextQuestion)
        {
            return false;
        }

        _nextQuestion = now() + AskEvery;
        return true;
    }

    /// <summary>Whether it is time to tell people that this member of the cluster still waits to be accepted.</summary>
    public bool IsReminderDue()
    {
        var isDue = !IsAccepted && now() - (_reminded ?? _upSince) >= RemindEvery;
        if (isDue)
        {
            _reminded = now();
        }

        return isDue;
    }

    public void Answered(Address from, bool hasMetadata) => _answers[from] = (hasMetadata, IdentityAt(from));

    public void Accepted(Address from, long version)
    {
        Answered(from, hasMetadata: true);
        IsAccepted = true;
        Version = version;
    }

    /// <summary>An answer does not count for another node that has taken over the address since.</summary>
    private bool? AnswerAt(Address address) =>
        _answers.TryGetValue(address, out var answer) && answer.From == IdentityAt(address) ? answer.HasMetadata : null;

    private (NodeId, Guid)? IdentityAt(Address address) => peers.At(address) is { } member ? (member.Node, member.Folder) : null;
}
