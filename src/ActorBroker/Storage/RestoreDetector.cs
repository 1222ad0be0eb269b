using System.Collections.Concurrent;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Raft;

namespace ActorBroker.Storage;

/// <summary>Learns from the other nodes that this node's data directory is an older copy. Replicas with peers catch up, but a
/// partition's only replica cannot, so it gets an alarm.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class RestoreDetector(NodeStorage storage)
{
    /// <summary>Each alarm takes several fsyncs, and the caller has other work.</summary>
    private const int AlarmsPerCallMax = 200;

    /// <summary>A node that can tell does so at its first contact with this one.</summary>
    private static readonly TimeSpan EvidenceWithin = TimeSpan.FromMinutes(5);

    private readonly ConcurrentQueue<(TopicPartition Name, Offset End)> _singleReplicas = [];
    private volatile bool _isRestored;

    /// <summary>The directory has lacked records that it had acknowledged, or a <see cref="DiskStamp"/> that it had flushed.</summary>
    public bool IsRestored => _isRestored;

    private bool AwaitsEvidence => storage.Start is { } start && storage.Clock.GetElapsedTime(start.At) < EvidenceWithin;

    /// <summary>Call it before the replica gets the message.</summary>
    public void OnMessage(RaftMessage message, ReplicaId replica, PowerLoss power)
    {
        if (message is AppendRequest request && request.To == replica && !power.MayLackTail && -request.RegainedAfter > power.Cuts)
        {
            _isRestored = true;
        }
    }

    /// <summary>Unlike a leader's message, this evidence needs no replicated record and survives any election.</summary>
    public void OnKnownStamp(DiskStamp stamp)
    {
        if (storage.Stamps.WasLost(stamp)) _isRestored = true;
    }

    /// <summary>Notes where a partition that is older than this process continues.</summary>
    public void OnSingleReplicaStarted(TopicPartition name, Offset end)
    {
        if (AwaitsEvidence) _singleReplicas.Enqueue((name, end));
    }

    /// <summary>Call it periodically, from one actor. It blocks.</summary>
    /// <exception cref="LogIOException">An alarm is not durable yet. The next call stores it.</exception>
    public void RaiseAlarms()
    {
        if (!IsRestored)
        {
            if (!AwaitsEvidence) _singleReplicas.Clear();
            return;
        }

        for (var count = 0; count < AlarmsPerCallMax && _singleReplicas.TryPeek(out var replica); count++)
        {
            var (name, from) = (replica.Name, replica.End.Value);
            storage.Disposal.RaisePossibleLoss(name, from, $"the only replica of {name} is in a data directory that was restored from an "
                + $"older copy, so acknowledged records may be missing from offset {from} on");
            _singleReplicas.TryDequeue(out _);
        }
    }
}
