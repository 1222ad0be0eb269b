using Akka.Event;

namespace ActorBroker.Client.Producing;

/// <summary>To the engine: a buffer has changed.</summary>
internal sealed record BuffersChanged
{
    public static readonly BuffersChanged Instance = new();
}

/// <summary>To the engine: close all open batches, and complete <paramref name="Done"/> when all current batches have an outcome.</summary>
internal sealed record FlushProducer(TaskCompletionSource Done);

/// <summary>To the engine: stop once all batches have an outcome, or after the timeout.</summary>
internal sealed record CloseProducer(TimeSpan Timeout) : IDeadLetterSuppression;

/// <summary>From a link to the engine: its session has ended or could not be opened. The link stops.</summary>
internal sealed record LinkLost(SessionError Error, string Message);

/// <summary>To the engine: the metadata refresh for a partition has completed or failed.</summary>
internal sealed record LeaderRefreshed(PartitionLane Lane, Exception? Error) : IDeadLetterSuppression;

/// <summary>Timer: the partition's backoff has elapsed.</summary>
internal sealed record LaneTick(PartitionLane Lane);

/// <summary>Timer: the open batch's linger time has elapsed.</summary>
internal sealed record LingerTick(PartitionLane Lane);

/// <summary>Timer: the node's reconnect backoff has elapsed.</summary>
internal sealed record NodeTick(NodeLink Node);

/// <summary>Timer: check the deadlines.</summary>
internal sealed record CheckTick;

/// <summary>Timer: close-timeout has elapsed.</summary>
internal sealed record CloseTick;

/// <summary>To the engine: records are written in a transaction from now on.</summary>
internal sealed record BeginTransaction(ProducerIdentity Identity, TaskCompletionSource Done);

/// <summary>To the engine: stop writing in the transaction, and fail its unwritten records. Completes <paramref name="Done"/> when nothing
/// in flight could leak into the next transaction.</summary>
internal sealed record CloseTransaction(Exception Why, TaskCompletionSource Done);

/// <summary>To the engine: the result of AddPartitionsToTxn.</summary>
internal sealed record PartitionsAddedToTransaction(ProducerIdentity Identity, IReadOnlyList<PartitionLane> Lanes, Exception? Error);
