namespace ActorBroker.Simulation.Applications;

/// <summary>How an application reads its input.</summary>
internal enum WayToConsume
{
    /// <summary><c>await foreach</c> in a group.</summary>
    Loop,

    /// <summary>The same, with explicit offsets that are committed for every 50 records.</summary>
    ManualCommits,

    /// <summary>A loop over assigned partitions.</summary>
    Assigned,
    Actor,
    Process,
    Transform,
    ShareGroup,
    Topology,
    Projection,
    PlainSource,
    ShareSource,

    /// <summary>A <c>StrictCommittableSource</c> in a <c>RestartSource</c>, and a <c>CommitSink</c> behind that.</summary>
    RestartSource,

    /// <summary>The same, with stages that skip and group offsets.</summary>
    Filtered,

    /// <summary>The same, with a <c>ProducerFlow</c>.</summary>
    ProducerFlow,

    /// <summary>A <c>StrictCommittableSource</c> whose stream awaits the commit of each offset.</summary>
    CommitEach,

    /// <summary>A <c>StrictPartitionedSource</c> whose sources are merged.</summary>
    MergedPartitions,

    /// <summary>A <c>StrictPartitionedSource</c> with a stream and a sink for each partition.</summary>
    SeparatePartitions,

    /// <summary>A <c>StrictCommittableSource</c> in a <c>RestartSource</c>, with stages that reorder and skip records.</summary>
    Strict,

    /// <summary>A <c>StrictPartitionedSource</c> with such a stream for each partition.</summary>
    StrictPartitions,

    /// <summary>The manual's pipeline, run by <c>AddStream</c>.</summary>
    Hosted,
}

/// <summary>How an application's input is written.</summary>
internal enum WayToProduce
{
    Producer,
    Actor,
    Transaction,
    ProducerSink,

    /// <summary>Persistent actors, for <see cref="WayToConsume.Projection"/>.</summary>
    Journal,
}

internal static class Ways
{
    /// <summary>Whether a record counts as processed only once its result is in the output topic.</summary>
    public static bool HasOutput(this WayToConsume way) =>
        way is WayToConsume.Transform or WayToConsume.Topology or WayToConsume.ProducerFlow or WayToConsume.Hosted;

    public static bool IsShared(this WayToConsume way) => way is WayToConsume.ShareGroup or WayToConsume.ShareSource;

    /// <summary>Whether it reads fixed partitions, so that neither more members nor more partitions make sense.</summary>
    public static bool IsAlone(this WayToConsume way) => way is WayToConsume.Assigned or WayToConsume.Projection;

    /// <summary>Whether an exception of the handler is meant to reach the application, which then starts again.</summary>
    public static bool EndsAtException(this WayToConsume way) => way is WayToConsume.Loop or WayToConsume.ManualCommits
        or WayToConsume.Assigned or WayToConsume.Process or WayToConsume.Transform or WayToConsume.Topology or WayToConsume.Projection
        or WayToConsume.PlainSource or WayToConsume.ShareSource;

    /// <summary>Whether a graceful stop promises that each processed record is committed.</summary>
    public static bool CommitsAtStop(this WayToConsume way) =>
        way is not (WayToConsume.Projection or WayToConsume.ManualCommits or WayToConsume.PlainSource);
}
