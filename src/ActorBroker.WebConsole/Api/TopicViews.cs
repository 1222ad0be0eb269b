using System.ComponentModel;
using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Metrics;

namespace ActorBroker.WebConsole.Api;

internal sealed record TopicRow(
    string Name,
    int Partitions,
    int Replicas,
    [property: Description("Of one replica of each partition; absent if unknown.")] long? Bytes,
    [property: Description("Per second; absent if unknown.")] Rates? Rates,
    [property: Description("Partitions without a leader.")] int Offline,
    [property: Description("Partitions with a leader, and replicas that are offline or lagging.")] int UnderReplicated)
{
    [Description("End offsets minus start offsets, which counts compacted records and transaction markers too. Absent if unknown.")]
    public long? Records { get; init; }

    public string? CleanupPolicy { get; init; }

    public static TopicRow Of(TopicImage topic, ClusterImage image, Sample sample)
    {
        var (offline, behind) = (0, 0);
        foreach (var partition in topic.Partitions)
        {
            if (image.LeaderOf(partition) == NodeId.None) offline++;
            else if (partition.Replicas.Any(replica => !image.IsInSync(partition, replica))) behind++;
        }

        return new(topic.Name, topic.Partitions.Length, topic.Partitions[0].Replicas.Length, sample.BytesOf(topic), sample.RatesOf(topic),
            offline, behind);
    }
}

/// <summary>Records and bytes per second, over time.</summary>
internal sealed record RateHistory(
    [property: Description("Milliseconds since 1970; the other lists have a value for each, or null where unknown.")] long[] Times,
    float?[] RecordsIn, float?[] BytesIn, float?[] RecordsOut, float?[] BytesOut)
{
    /// <summary>The sum over these topics.</summary>
    public static RateHistory Of(ApiCall call, string[] topics)
    {
        var window = call.Services.Sampler.Rates.Now();
        return new(window.Times, Sum(Measure.RecordsIn), Sum(Measure.BytesIn), Sum(Measure.RecordsOut), Sum(Measure.BytesOut));

        float?[] Sum(Measure measure) => window.SumOrUnknown(topics.Select(topic => (topic, measure)));
    }
}

internal sealed record TopicView(TopicRow Topic, RateHistory Rates,
    [property: Description("The caller's permissions on it.")] AccessOperation[] May,
    [property: Description("Absent without tiered storage.")] TieringView? Tiering,
    [property: Description("Absent without schema validation. The lineage map has the violations.")] ValidationView? Validation,
    [property: Description("How long the trash would keep it after a deletion; 0 if it would not.")] long TrashMs,
    [property: Description("Differs from that of an earlier topic of the same name.")] Guid Id);

internal sealed record ValidationView(
    [property: Description("off, id or full.")] string Key,
    [property: Description("off, id or full.")] string Value,
    [property: Description("reject or warn.")] string Action)
{
    public static ValidationView? Of(Topics.ValidationSettings settings) =>
        settings.IsOn ? new(settings.Key.Mode, settings.Value.Mode, settings.OnlyWarns ? "warn" : "reject") : null;
}

internal sealed record PartitionPlace(
    int Number,
    [property: Description("Absent if the partition is offline.")] int? Leader,
    [property: Description("The preferred leader first.")] int[] Replicas,
    int[] InSync,
    [property: Description("The node that is getting a replica.")] int? MovingTo)
{
    public static PartitionPlace Of(PartitionImage partition, ClusterImage image) => new(
        partition.Number,
        NumberOf(image.LeaderOf(partition)),
        [.. partition.Replicas.Select(node => node.Value)],
        [.. partition.Replicas.Where(node => image.IsInSync(partition, node)).Select(node => node.Value)],
        NumberOf(partition.Move?.To));

    public static int? NumberOf(NodeId? node) => node == NodeId.None ? null : node?.Value;
}

internal sealed record PartitionView(PartitionPlace Place, int Epoch, long? Start, long? End, long? Bytes, UploadView? Uploads);

internal sealed record SettingView(
    string Name, string? Value, ConfigSource Source, string? Description,
    [property: Description("Accepted for compatibility with Kafka, without effect.")] bool IsIgnored);

internal sealed record TopicToCreate(
    [property: Description("Omit for the cluster's default.")] int? Partitions = null,
    [property: Description("Omit for the cluster's default.")] short? Replicas = null,
    Dictionary<string, string>? Settings = null);

internal sealed record PartitionCount([property: Description("Must exceed the current count.")] int Total);
