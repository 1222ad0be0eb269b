namespace ActorBroker.Replication;

/// <summary>Sends to the replicas on other nodes. Thread-safe.</summary>
internal interface IReplicaPeers
{
    /// <summary>Sends to the node of <c>Message.To</c>, and takes ownership of the records. Drops the message if the node is unreachable or
    /// the queue is full; Raft retries.</summary>
    void Send(ReplicaEnvelope envelope);

    /// <summary>Sends to the heartbeat's node, or drops it: another one follows.</summary>
    void Send(PeerHeartbeat heartbeat);

    /// <summary>Sends to a node's replica, or drops the message: its sender does not depend on it.</summary>
    void Send(int node, IReplicaRpc message)
    {
    }
}
