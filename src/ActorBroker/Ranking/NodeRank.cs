namespace ActorBroker.Ranking;

/// <summary>How fit a node is to lead, best first. A node has the worst rank that applies. The numbers are sent to other nodes.</summary>
internal enum NodeRank
{
    Healthy = 0,
    Drained = 10,
    SlowDisk = 20,

    /// <summary>It refuses producers.</summary>
    LowOnSpace = 30,

    /// <summary>It takes no records at all.</summary>
    FullDisk = 40,

    /// <summary>Its disk is suspect, and it cannot report changes of an ISR.</summary>
    StoppedController = 50,
    Stopping = 60,

    /// <summary>It has ended its peer sessions, so the other replicas elect new leaders without a transfer.</summary>
    HungDisk = 70,
}

internal static class NodeRankExtensions
{
    extension(NodeRank rank)
    {
        /// <summary>Whether the node can store records at its normal speed. A drain does not affect that.</summary>
        public bool IsFit => rank <= NodeRank.Drained;
    }
}
