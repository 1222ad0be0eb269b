using ActorBroker.Cluster;
using ActorBroker.Coordination;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Shares;

/// <summary>Sends a share partition's state to the group's coordinator, one write at a time, and retries until it gets a
/// response.</summary>
internal sealed class ShareStateWriter(ShareServices node, ShareKey key, int leaderEpoch, IActorRef self)
{
    private const int RefusedRetryMs = 100;
    private const int SilentRetryMs = 1000;

    private StoreShareState? _pending;
    private Guid _owner;
    private long _sequence;

    public bool IsBusy => _pending is not null;

    /// <summary>When the latest write began.</summary>
    public long StartedAt { get; private set; }

    public long RetryAt { get; private set; } = long.MaxValue;

    /// <summary>Fences all earlier owners, and asks for the stored state.</summary>
    public void Claim()
    {
        _owner = node.Settings.NewId();
        Write(null);
    }

    public void Write(byte[]? state)
    {
        (_pending, StartedAt) = (new StoreShareState(key, leaderEpoch, _owner, ++_sequence, state), node.Now);
        Send();
    }

    public void RetryIfDue()
    {
        if (node.Now >= RetryAt)
        {
            Send();
        }
    }

    /// <returns>Whether the reply ends the pending write.</returns>
    public bool Completes(ShareStateStored reply)
    {
        if (!IsBusy || reply.Owner != _owner || reply.Sequence != _sequence)
        {
            return false;
        }

        if (reply.Outcome == ShareStoreOutcome.Unavailable)
        {
            RetryAt = node.Now + RefusedRetryMs;
            return false;
        }

        Cancel();
        return true;
    }

    public void Cancel() => (_pending, RetryAt) = (null, long.MaxValue);

    private void Send()
    {
        var image = node.Metadata.Current;
        RetryAt = node.Now + SilentRetryMs;
        if (image.Topic(TopicNames.ConsumerOffsets) is not { } topic)
        {
            self.Tell(_pending!.Reply(ShareStoreOutcome.UnknownGroup));
            return;
        }

        var partition = topic.Partitions[CoordinatorsActor.PartitionFor(key.Group, topic.Partitions.Length)];
        var (coordinator, _) = node.Directory.LeaderOf(image, topic, partition, node.Node);
        if (coordinator == node.Node)
        {
            node.Groups.Tell(_pending, self);
        }
        else if (!node.TrySend(coordinator, _pending!))
        {
            RetryAt = node.Now + RefusedRetryMs;
        }
    }
}
