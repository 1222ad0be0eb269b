
namespace ActorBroker.Client.Producing;

/// <summary>A closed batch on its way to the broker, as <see cref="PartitionQueue"/> sees it.</summary>
internal abstract class QueuedBatch
{
    public const int NoSequence = -1;

    public abstract int RecordCount { get; }

    /// <summary>When the batch expires, on the scheduler's monotonic clock.</summary>
    public TimeSpan Deadline { get; set; }

    public BatchState State { get; internal set; }

    /// <summary>−1 until the batch has sequence numbers.</summary>
    public long ProducerId { get; internal set; } = -1;

    public short ProducerEpoch { get; internal set; } = -1;

    public int BaseSequence { get; internal set; } = NoSequence;

    /// <summary>Whether any attempt may have written it.</summary>
    public bool MayBeWritten { get; internal set; }

    /// <summary>How often it was sent.</summary>
    public int Attempts { get; internal set; }

    /// <summary>Why the last attempt failed.</summary>
    public SessionError LastError { get; internal set; }

    public string LastMessage { get; internal set; } = "";

    /// <summary>Whether it was refused for its content, and waits to be sent in halves.</summary>
    internal bool MustSplit { get; set; }

    internal long Ordinal { get; set; }

    internal bool IsNumbered => BaseSequence != NoSequence;
}

internal enum BatchState
{
    /// <summary>To be sent, for the first time or again.</summary>
    Waiting,

    /// <summary>Sent, and awaiting its response.</summary>
    InFlight,

    /// <summary>Written or failed.</summary>
    Done,
}
