using System.Text.Json;
using ActorBroker.Log;
using ActorBroker.Simulation.Model;

namespace ActorBroker.Simulation.Generators;

/// <summary>The topic settings and the kinds of writes from which the generators choose.</summary>
internal static class TopicChoices
{
    /// <summary>Each subject's choices. A topic can change from one to any other, and every combination of subjects is valid.</summary>
    public static readonly IReadOnlyDictionary<string, string[]> Settings = new Dictionary<string, string[]>
    {
        ["compression"] =
        [
            "compression.type=producer", "compression.type=uncompressed", "compression.type=snappy",
            "compression.type=gzip compression.gzip.level=1", "compression.type=lz4 compression.lz4.level=3",
            "compression.type=zstd compression.zstd.level=-1",
        ],
        ["cleanup"] =
        [
            "cleanup.policy=delete", "cleanup.policy=compact min.cleanable.dirty.ratio=0 delete.retention.ms=1000",
            "cleanup.policy=compact,delete min.compaction.lag.ms=500 max.compaction.lag.ms=1500",
        ],
        ["retention"] = ["retention.ms=-1", "retention.ms=604800000"],
        ["timestamps"] =
        [
            "message.timestamp.type=CreateTime", "message.timestamp.type=LogAppendTime",
            "message.timestamp.before.max.ms=86400000 message.timestamp.after.max.ms=60000",
        ],
        ["keys"] = ["key.index=false", "key.index=true key.partitioner=murmur2 key.index.interrupted=false"],
        ["validation"] =
        [
            "schema.validation.value=off", "schema.validation.value=full schema.validation.action=reject",
            "schema.validation.action=warn schema.validation.value=full",
        ],
        ["tiering"] =
        [
            "remote.storage.enable=false remote.log.delete.on.disable=true",
            $"local.retention.bytes=0 remote.log.copy.disable=false {Tiered}",
            $"local.retention.ms=3000 local.retention.bytes=-2 remote.log.copy.disable=false {Tiered}",
            $"remote.log.copy.disable=true local.retention.ms=-2 local.retention.bytes=-2 {Tiered}",
        ],
        ["delay"] =
        [
            "delivery.delay.ms=0 delivery.delay.max.ms=60000", "delivery.delay.ms=500 delivery.delay.max.ms=60000",
            "delivery.delay.max.ms=0 delivery.delay.ms=0",
        ],
        ["flush"] = ["flush.policy=os", "flush.policy=interval flush.ms=200 flush.messages=5", "flush.policy=before-ack"],
        ["segments"] =
        [
            "segment.ms=604800000 segment.bytes=1073741824", "segment.bytes=200", "segment.ms=1000",
            "segment.index.bytes=1024 index.interval.bytes=0",
        ],
        ["size"] = ["max.message.bytes=40000", "max.message.bytes=1048588"],
        ["table"] = ["table.enable=false", "table.enable=true table.format=bytes table.mode=append table.commit.interval.ms=1000"],
    };

    /// <summary>Patterns of the settings that have an effect and no choice, each with the reason.</summary>
    public static readonly IReadOnlyDictionary<string, string> Exempt = new Dictionary<string, string>
    {
        [@"link\.(source|promotion)|key\.index\.status|table\.offsets"] = "links, restores, indexes and tables set them in these runs",
        [@"remote\.log\.restore"] = "only a cluster's restore sets it, which the scenario restore checks",
        [@"retention\.bytes"] = "the model does not know stored sizes, so it would have to allow any deletion",
        [@"min\.insync\.replicas|(leader|follower)\.replication\.throttled\.replicas"] = "they decide when records are stored, not which",
        [@"retry\.(delays|attempts|backoff)"] = "a retry topic changes its records; the workload reminders checks one",
        [@"errors\.deadletterqueue\.group\.enable"] = "it only permits a share group's dead letters; see the scenario share-groups",
        [@"schema\.validation\.key|confluent\.(key|value)\.(schema\.validation|subject\.name\.strategy)"] =
            "they select the bytes and the schema for the same check as schema.validation.value",
        [@"table\.(partitioning|partition\.by|columns|snapshot\.retention\.ms|cleanup\.delay\.ms)"] =
            "they arrange a table's files and columns, and the model compares raw values",
        [@"table\.retention\.ms"] = "the model's tables keep all rows, and ForgettingModelTests lets them expire",
    };

    private const string Tiered = "remote.storage.enable=true remote.log.upload.interval.ms=700";

    public static string[] Shapes { get; } = NamesOf<Shape>();

    public static string[] Codecs { get; } = NamesOf<CompressionCodec>();

    public static string[] Ways { get; } = NamesOf<WayIn>();

    private static string[] NamesOf<T>()
        where T : struct, Enum => Array.ConvertAll(Enum.GetNames<T>(), JsonNamingPolicy.KebabCaseLower.ConvertName);
}
