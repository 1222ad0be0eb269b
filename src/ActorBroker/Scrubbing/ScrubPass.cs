using ActorBroker.Messages;
using ActorBroker.Partitions.Tiering;

namespace ActorBroker.Scrubbing;

internal enum ScrubState : sbyte
{
    /// <summary>The node has no such pass.</summary>
    Unknown = 0,
    Running = 1,
    Done = 2,
    Cancelled = 3,
}

/// <summary>One pass over a node's replicas, in the order of their names, and how far it has come.</summary>
/// <param name="Id">Chosen by the client; empty for the background pass.</param>
/// <param name="Topic">Null for all topics and the metadata.</param>
/// <param name="BytesTotal">The size of the replicas when it began.</param>
internal sealed record ScrubPass(Guid Id, string? Topic, long BytesPerSecond, long StartedMs, long BytesTotal)
{
    public bool IsBackground => Id == Guid.Empty;

    /// <summary>Also reads the records in each batch, including those in the object store.</summary>
    public bool DecodesRecords { get; init; }

    public ScrubState State { get; init; } = ScrubState.Running;

    /// <summary>All replicas before this one are done.</summary>
    public TopicPartition Partition { get; init; } = new("", 0);

    /// <summary>That replica is checked up to here.</summary>
    public long Offset { get; init; }

    public long BytesChecked { get; init; }

    /// <summary>Damaged ranges and missing objects.</summary>
    public int Found { get; init; }

    public int Repaired { get; init; }

    /// <summary>Missing objects that could not be uploaded again, and differences between replicas: what no registry lists.</summary>
    public int Lost { get; init; }

    public string? FirstLost { get; init; }

    /// <summary>Replicas that could not be checked completely.</summary>
    public int Skipped { get; init; }

    /// <summary>The first of them, and why.</summary>
    public string? SkipReason { get; init; }

    /// <summary>How many ranges this process had repaired when the pass began. Not stored, because that count ends with the process.
    /// </summary>
    public long RepairedBefore { get; init; }

    public static ScrubPass Read(BinaryReader r) => new(Guid.Parse(r.ReadString()), Text(r), r.Long(), r.Long(), r.Long())
    {
        State = (ScrubState)r.Int(),
        Partition = new TopicPartition(r.ReadString(), r.Int()),
        Offset = r.Long(),
        BytesChecked = r.Long(),
        Found = r.Int(),
        Repaired = r.Int(),
        Lost = r.Int(),
        Skipped = r.Int(),
        SkipReason = Text(r),
        FirstLost = Text(r),
    };

    public bool Covers(TopicPartition name) => Topic is null || Topic == name.Topic;

    public ScrubPass Skipping(string reason) => this with { Skipped = Skipped + 1, SkipReason = SkipReason ?? reason };

    public void Write(BinaryWriter writer)
    {
        writer.Write(Id.ToString());
        writer.Write(Topic ?? "");
        writer.Numbers(BytesPerSecond, StartedMs, BytesTotal, (long)State);
        writer.Write(Partition.Topic);
        writer.Numbers(Partition.Partition, Offset, BytesChecked, Found, Repaired, Lost, Skipped);
        writer.Write(SkipReason ?? "");
        writer.Write(FirstLost ?? "");
    }

    private static string? Text(BinaryReader reader) => reader.ReadString() is { Length: > 0 } text ? text : null;
}
