using System.Text.Json.Serialization;
using ActorBroker.Messages;
using ActorBroker.Replication;
using ActorBroker.Storage;

namespace ActorBroker.Controller.Balancing.Load;

/// <summary>Event: a node's periodic measurements. It lists only the heaviest partitions.</summary>
/// <param name="IsComplete">The node has run for a whole window.</param>
/// <param name="Served">What the node served as a leader during the window, also for partitions that it no longer leads.</param>
/// <param name="OtherTraffic">The unlisted partitions, and reads from followers.</param>
internal sealed record ReportLoad(
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("Window")] TimeSpan Window,
    [property: JsonPropertyName("IsComplete")] bool IsComplete,
    [property: JsonPropertyName("Served")] PartitionTraffic[] Served,
    [property: JsonPropertyName("OtherTraffic")] Traffic OtherTraffic,
    [property: JsonPropertyName("Largest")] ReplicaSize[] Largest,
    [property: JsonPropertyName("OtherDiskBytes")] long OtherDiskBytes,
    [property: JsonPropertyName("FreeBytes")] long FreeBytes) : IPeerMessage
{
    /// <summary>The limit of each list.</summary>
    public const int PartitionsMax = 200;

    /// <summary>The node ranks worse than a drained one, so it gives up its leaderships.</summary>
    [JsonPropertyName("HasDiskProblem")]
    public bool HasDiskProblem { get; init; }

    /// <summary>Unknown from a node of the previous release.</summary>
    [JsonPropertyName("Marks")]
    public DiskMarks Marks { get; init; } = DiskMarks.Unknown;

    /// <summary>The reassignments that copy replicas to the node have to be cancelled.</summary>
    [JsonPropertyName("IsShortForCopies")]
    public bool IsShortForCopies { get; init; }

    /// <inheritdoc cref="DiskSpace.CopiedBytes"/>
    [JsonPropertyName("CopiedBytes")]
    public long CopiedBytes { get; init; }

    /// <summary>The largest size that a replica can have without being listed.</summary>
    [JsonIgnore]
    public long UnlistedBytesMax => Largest.Length < PartitionsMax ? 0 : Largest.Min(each => each.Bytes);

    [JsonPropertyName("HasBrokenLinks")]
    public bool HasBrokenLinks { get; init; }

    /// <summary>The replicas with damage that is not repaired yet; null if there are none.</summary>
    [JsonPropertyName("Damaged")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TopicPartition[]? Damaged { get; init; }
}

internal sealed record PartitionTraffic(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Traffic")] Traffic Traffic);

internal sealed record ReplicaSize(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Bytes")] long Bytes);

/// <summary>Rates per second over a window.</summary>
/// <param name="Early">The <see cref="Load"/> in the window's first third. The thirds tell a lasting load from a burst.</param>
internal readonly record struct Traffic(
    [property: JsonPropertyName("Bytes")] double Bytes,
    [property: JsonPropertyName("Requests")] double Requests,
    [property: JsonPropertyName("Early")] double Early,
    [property: JsonPropertyName("Middle")] double Middle,
    [property: JsonPropertyName("Late")] double Late)
{
    /// <summary>A request counts as this many bytes. One measure for both keeps the balancer from trading one against the other.</summary>
    public const int BytesPerRequest = 16 * ByteSizes.KiB;

    [JsonIgnore]
    public double Load => Bytes + (Requests * BytesPerRequest);

    public static Traffic operator +(Traffic a, Traffic b) =>
        new(a.Bytes + b.Bytes, a.Requests + b.Requests, a.Early + b.Early, a.Middle + b.Middle, a.Late + b.Late);

    public static Traffic operator -(Traffic a, Traffic b) =>
        new(a.Bytes - b.Bytes, a.Requests - b.Requests, a.Early - b.Early, a.Middle - b.Middle, a.Late - b.Late);

    public static Traffic Steady(double bytes, double requests)
    {
        var load = bytes + (requests * BytesPerRequest);
        return new(bytes, requests, load, load, load);
    }
}

/// <summary>Command: plan from the current measurements, and start the steps unless it is a dry run. Answered by
/// <see cref="RebalancePlanned"/>.</summary>
internal sealed record RebalanceCluster(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("IsDryRun")] bool IsDryRun) : IControllerCommand;

/// <summary>Reply: the plan. Unless it was a dry run, its steps have started.</summary>
/// <param name="Obstacle">Why there can be no plan now; null if there is one, even without steps.</param>
/// <param name="Note">Why there are no steps, or no more.</param>
internal sealed record RebalancePlanned(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Obstacle")] string? Obstacle,
    [property: JsonPropertyName("Note")] string? Note,
    [property: JsonPropertyName("Nodes")] PlannedNode[] Nodes,
    [property: JsonPropertyName("Steps")] LoadStep[] Steps) : IReply;

/// <summary>A node before and after a plan.</summary>
/// <param name="Load">As a multiple of the mean.</param>
internal sealed record PlannedNode(
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("Traffic")] Traffic Traffic,
    [property: JsonPropertyName("Load")] double Load,
    [property: JsonPropertyName("DiskBytes")] long DiskBytes,
    [property: JsonPropertyName("PlannedLoad")] double PlannedLoad = 0,
    [property: JsonPropertyName("PlannedDiskBytes")] long PlannedDiskBytes = 0);

/// <summary>Moves a partition's leadership, one of its replicas, or both.</summary>
/// <param name="LeaderFrom">The node whose leadership goes to <paramref name="To"/>; −1 if the leader stays.</param>
/// <param name="ReplicaFrom">The node whose replica goes to <paramref name="To"/>; −1 if nothing is copied.</param>
internal sealed record LoadStep(
    [property: JsonPropertyName("Partition")] TopicPartition Partition,
    [property: JsonPropertyName("LeaderFrom")] int LeaderFrom,
    [property: JsonPropertyName("ReplicaFrom")] int ReplicaFrom,
    [property: JsonPropertyName("To")] int To,
    [property: JsonPropertyName("Reason")] string Reason);
