namespace ActorBroker.Partitions.Passivation;

/// <summary>Command to a <see cref="PartitionActor"/> whose route is closed: close the log and stop, unless work is pending. Answered by
/// <see cref="LogClosed"/> and the actor's termination, or by <see cref="PassivationDeclined"/>.</summary>
internal sealed record Passivate : IPartitionMessage;

/// <summary>Reply: the partition stays active.</summary>
internal sealed record PassivationDeclined : IPartitionMessage;

/// <summary>Event from a stopping <see cref="PartitionActor"/>: its log is closed cleanly, so it can resume the same term.</summary>
internal sealed record LogClosed(PassivatedLog Log);

/// <summary>In place of <see cref="LogClosed"/>, from a replica with peers.</summary>
internal sealed record ReplicaPassivated(ReplicaSummary Summary, SuspendedRole Role);

/// <summary>Tick behind the host's waiting messages: write the summaries that they have changed.</summary>
internal sealed record FlushSummaries;

/// <summary>Tick behind the host's waiting messages: send the Raft messages that they have caused.</summary>
internal sealed record FlushOutbox;

/// <summary>Command to <see cref="PartitionHostActor"/>: a request waits in the route of a passivated partition.</summary>
internal sealed record ActivatePartition(PartitionRef Route);

/// <summary>Tick: look for idle partitions.</summary>
internal sealed record IdleTick;
