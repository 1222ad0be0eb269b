using System.Collections.Immutable;
using ActorBroker.Client.Wire;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Event;

namespace ActorBroker.Client.Consuming;

/// <summary>A local message from the application to the engine (<c>ConsumerEngineActor</c>). Callers detect a stopped engine through
/// <see cref="ConsumerSharedState.Ended"/>.</summary>
internal interface IConsumerCommand : IDeadLetterSuppression;

/// <summary>Replaces the assignment.</summary>
internal sealed record AssignCommand(ImmutableArray<TopicPartitionStart> Partitions) : IConsumerCommand;

/// <summary>Joins the group.</summary>
internal sealed record SubscribeCommand(ImmutableArray<string> Topics) : IConsumerCommand;

/// <param name="Done">Completed when the new position is known; may be null.</param>
internal sealed record SeekCommand(TopicPartitionStart Start, TaskCompletionSource? Done) : IConsumerCommand;

/// <summary>Seeks in one assignment, and resumes it. It is ignored if that assignment has ended.</summary>
internal sealed record RestartCommand(AssignedPartition Of, Offset From) : IConsumerCommand;

/// <summary>Resumes paused partitions.</summary>
internal sealed record ResumeCommand(ImmutableArray<TopicPartition> Partitions) : IConsumerCommand;

/// <param name="Offsets">Null commits the current positions.</param>
internal sealed record CommitCommand(ImmutableArray<GroupOffset>? Offsets, TaskCompletionSource Done) : IConsumerCommand;

/// <summary>Requests the next chunk: the fetched batches of one partition. The application no longer holds any earlier chunk.</summary>
/// <param name="Reply">Completed with null when the consumer is disposed of.</param>
internal sealed record TakeCommand(TaskCompletionSource<Chunk?> Reply, ReturnedChunk? Returned) : IConsumerCommand;

/// <summary>Requests another buffered chunk for the same batch. The application keeps those that it holds.</summary>
internal sealed record TakeMoreCommand(TaskCompletionSource<Chunk?> Reply) : IConsumerCommand;

/// <summary>Returns one of several held chunks.</summary>
internal sealed record ReturnChunkCommand(ReturnedChunk Returned) : IConsumerCommand;

/// <summary>Ends the enumeration. The records that it still held do not count as processed.</summary>
internal sealed record EndEnumeration(ReturnedChunk? Returned) : IConsumerCommand;

/// <summary>Closes the consumer.</summary>
internal sealed record CloseCommand : IConsumerCommand
{
    public static readonly CloseCommand Instance = new();
}

/// <summary>A chunk that the application returns to the engine.</summary>
internal sealed record ReturnedChunk(Chunk Chunk, ChunkState State);

internal enum ChunkState
{
    Consumed,

    /// <summary>It still has unprocessed records.</summary>
    Unfinished,

    /// <summary>The chunk is corrupt, and must be fetched again.</summary>
    Damaged,
}
