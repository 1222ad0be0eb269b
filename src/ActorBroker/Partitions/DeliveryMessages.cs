using System.Text.Json.Serialization;
using ActorBroker.Messages;
using ActorBroker.Replication;

namespace ActorBroker.Partitions;

/// <summary>Tick: records that wait may be due.</summary>
/// <param name="IsOfTimer">False: there was more to do than one message may take.</param>
internal sealed record DeliveryTick(bool IsOfTimer)
{
    public static readonly DeliveryTick AtOnce = new(IsOfTimer: false);
    public static readonly DeliveryTick OfTimer = new(IsOfTimer: true);
}

/// <summary>Message to the actor of a node that carries dead letters.</summary>
internal interface IDeadLetterMessage;

/// <summary>Command of a retry topic's partition: put this batch into the dead-letter topic. Answered by <see cref="DeadLettersWritten"/>, unless something gets lost.</summary>
/// <param name="Batch">Nobody changes it.</param>
internal sealed record WriteDeadLetters(TopicPartition From, byte[] Batch) : IDeadLetterMessage
{
    /// <summary>A share group's dead-letter topic. Null: the partner of the retry topic.</summary>
    public string? To { get; init; }
}

/// <summary>Reply: the batch is committed there, or may not be.</summary>
/// <param name="Batch">That of the command.</param>
/// <param name="Problem">Null: it is.</param>
internal sealed record DeadLettersWritten(byte[] Batch, string? Problem);

/// <summary>Command to the node that leads a partition of a dead-letter topic: append this batch. Answered by <see cref="DeadLettersPassed"/>.</summary>
/// <param name="Call">Of the sender; another one each time, also after it was started anew.</param>
internal sealed record PassDeadLetters(
    [property: JsonPropertyName("Call")] Guid Call,
    [property: JsonPropertyName("To")] TopicPartition To,
    [property: JsonPropertyName("Batch")] byte[] Batch) : INodeLetter, IDeadLetterMessage;

/// <summary>Reply to <see cref="PassDeadLetters"/>.</summary>
/// <param name="Problem">Null: the batch is committed.</param>
internal sealed record DeadLettersPassed(
    [property: JsonPropertyName("Call")] Guid Call,
    [property: JsonPropertyName("Problem")] string? Problem) : INodeLetter, IDeadLetterMessage;
