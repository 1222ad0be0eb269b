using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Storage;
using Akka.Event;

namespace ActorBroker.Partitions.Repair;

/// <summary>Command to any replica: verify these ranges, and try now to repair them and all other known damage. Answered by
/// <see cref="DamageRepaired"/> after one attempt at each, or by <see cref="FetchRefused"/>.</summary>
internal sealed record RepairDamage(RequestId Id, ImmutableArray<DamagedRange> Ranges) : IPartitionMessage
{
    public LossPolicy Loss { get; init; }

    /// <summary>Ends the <see cref="CutTailAlarm"/> even if <see cref="Loss"/> gives up no damaged range.</summary>
    public bool AcceptsLostTail { get; init; }

    /// <summary>The object store has undecodable batches from here on, which this replica may have indexed as their leader.</summary>
    public Offset? ReindexFrom { get; init; }

    /// <summary>What has become of undecodable batches in the object store; null until the replica has dealt with them.</summary>
    public ImmutableArray<DamageEvent>? ObjectOutcomes { get; init; }
}

/// <summary>Command to a leader: verify the segment objects of these offsets, and upload those again that are missing or damaged. Answered
/// like <see cref="RepairDamage"/>.</summary>
internal sealed record RepairObjects(RequestId Id, Offset From, Offset End) : IPartitionMessage;

/// <param name="Unrepairable">The ranges that are still damaged, also if an offline replica may have a copy.</param>
internal sealed record DamageRepaired(RequestId Id, int Found, int Repaired, int Unrepairable) : IReply
{
    /// <summary>One event for each range. A range in which records were lost has one event for each lost part instead.</summary>
    public ImmutableArray<DamageEvent> Outcomes { get; init; } = [];

    public static DamageRepaired Of(RequestId id, IReadOnlyCollection<DamageEvent> outcomes) => new(
        id, outcomes.Count, outcomes.Count(each => each.Kind == DamageEventKind.Repaired),
        outcomes.Count(each => each.Kind == DamageEventKind.Unrepairable))
    {
        Outcomes = [.. outcomes],
    };
}

/// <summary>What a repair does about records of which it finds no copy. The numbers are on the wire.</summary>
internal enum LossPolicy
{
    /// <summary>The range stays damaged.</summary>
    Keep = 0,

    /// <summary>Accepts their loss if every other replica and the object store have answered.</summary>
    Accept = 1,

    /// <summary>Accepts their loss even if a replica that does not answer may have them, or a transaction marker may be among
    /// them.</summary>
    Force = 2,
}

/// <summary>A message of a repair to its own partition, which is dropped if the log has been closed meanwhile.</summary>
internal interface IRepairSignal : IDeadLetterSuppression;

/// <summary>Tick: the known damage has changed, or a retry or a timeout is due.</summary>
internal sealed record RepairTick : IRepairSignal
{
    public static readonly RepairTick Instance = new();
}

/// <summary>Event: a read on another thread has failed verification.</summary>
internal sealed record ReadFailedVerification(LogCorruptException Cause) : IRepairSignal;

/// <summary>Command to a <see cref="FlushActor"/>. Answered by <see cref="RepairStepEnded"/>.</summary>
internal sealed record RunRepairStep(RepairStep Step);

/// <param name="Failure">Null if it succeeded.</param>
internal sealed record RepairStepEnded(RepairStep Step, LogIOException? Failure) : IRepairSignal;

/// <summary>Command to a <see cref="FlushActor"/>: dispose a repair, after its last step. No reply.</summary>
internal sealed record ReleaseRepair(RangeRepair Repair);

/// <summary>Event: the object store has answered a repair.</summary>
/// <param name="Batches">Empty if it has no copy.</param>
/// <param name="Resumes">Without batches, the next offset that it may have; null if it did not answer.</param>
internal sealed record RemoteCopyRead(long CorrelationId, byte[] Batches, long? Resumes, string Problem) : IRepairSignal;
