using ActorBroker.Limits;
using ActorBroker.Partitions;
using ActorBroker.Undo;

namespace ActorBroker.Sessions;

/// <summary>Releases the buffers of a reply whose request has already ended.</summary>
internal static class OrphanedReplies
{
    /// <param name="memory">The share that the reply was charged to.</param>
    public static void Release(IReply reply, LimitShare? memory = null)
    {
        (reply as TrashServed)?.Lease?.Dispose();
        if (reply is Fetched { Batches: { } batches } fetched)
        {
            batches.Dispose();
            memory?.Release(fetched.BytesTaken);
        }
    }
}
