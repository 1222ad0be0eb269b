using ActorBroker.Log;
using ActorBroker.Raft;

namespace ActorBroker;

/// <summary>The standard terms for members that the log and Raft have released under other names.</summary>
internal static class StandardNames
{
    extension(PartitionLog log)
    {
        /// <summary>Null if the log has none.</summary>
        public WaitingRecords? DelayedRecords => log.Waiting;

        /// <summary>The first offset that the delayed records still need; null if there are none.</summary>
        public Offset? DelayedFrom => log.Waiting?.Kept;
    }

    extension(HardState state)
    {
        /// <summary>The log reset (InstallSnapshot) that has begun, if any.</summary>
        public StartOverPoint? PendingReset => state.StartingOver;
    }

    extension(RaftCore core)
    {
        public bool IsQuiesced => core.IsQuiet;
    }

    extension(AppendResponse response)
    {
        public bool IsQuiesced => response.IsQuiet;
    }
}
