using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Cluster.Trash;
using ActorBroker.Replication;
using Akka.Actor;
using Akka.Serialization;

namespace ActorBroker.Cluster;

/// <summary>Serializes metadata events, metadata snapshots and the Raft state of replicas as JSON. Each manifest names a type and its
/// format version.</summary>
/// <remarks>Only the manifests listed here are read: no type is ever loaded by a name found in a file.</remarks>
internal sealed class StateSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <summary>Manifest of a <see cref="StoredCluster"/>.</summary>
    public const string SnapshotManifest = "controller-snapshot-2";

    private static readonly (string Manifest, Type Type)[] Known =
    [
        ("cluster-created-1", typeof(ClusterCreated)),
        ("cluster-upgraded-1", typeof(ClusterUpgraded)),
        ("node-registered-1", typeof(NodeRegistered)),
        ("node-started-1", typeof(NodeStarted)),
        ("replicas-emptied-1", typeof(ReplicaLogsLost)),
        ("node-status-changed-1", typeof(NodeStatusChanged)),
        ("node-throttled-1", typeof(NodeThrottled)),
        ("node-settings-declared-1", typeof(NodeSettingsDeclared)),
        ("node-removed-1", typeof(NodeRemoved)),
        ("topic-created-1", typeof(TopicCreated)),
        ("topic-deleted-1", typeof(TopicDeleted)),
        ("topic-hidden-1", typeof(TopicHidden)),
        ("topic-undeleted-1", typeof(TopicUndeleted)),
        ("topics-trashed-1", typeof(TopicsTrashed)),
        ("trash-purged-1", typeof(TrashPurged)),
        ("trash-offsets-saved-1", typeof(TrashOffsetsSaved)),
        ("trash-trimmed-1", typeof(TrashTrimmed)),
        ("partitions-added-1", typeof(PartitionsAdded)),
        ("topic-configured-1", typeof(TopicConfigured)),
        ("leaders-elected-1", typeof(LeadersElected)),
        ("in-sync-changed-1", typeof(InSyncChanged)),
        ("moves-started-1", typeof(MovesStarted)),
        ("partitions-placed-1", typeof(PartitionsPlaced)),
        ("partitions-balanced-1", typeof(PartitionsBalanced)),
        ("move-finished-1", typeof(MoveFinished)),
        ("move-cancelled-1", typeof(MoveCancelled)),
        ("replicas-given-up-1", typeof(ReplicasGivenUp)),
        ("quota-configured-1", typeof(QuotaConfigured)),
        ("group-configured-1", typeof(GroupConfigured)),
        ("user-configured-1", typeof(UserConfigured)),
        ("access-changed-1", typeof(AccessChanged)),
        ("session-ended-1", typeof(SessionEnded)),
        ("producer-ids-reserved-1", typeof(ProducerIdsReserved)),
        (SnapshotManifest, typeof(StoredCluster)),
        ("metadata-replica-1", typeof(ReplicaState)),
        ("term-started-1", typeof(TermStarted)),
        ("handed-over-1", typeof(HandedOver)),
    ];

    private static readonly Dictionary<string, Type> Types = Known.ToDictionary(known => known.Manifest, known => known.Type);
    private static readonly Dictionary<Type, string> Manifests = Known.ToDictionary(known => known.Type, known => known.Manifest);

    public override int Identifier => 4711;

    public static string ManifestOf(object value) => Manifests.TryGetValue(value.GetType(), out var manifest)
        ? manifest
        : throw new ArgumentException($"{value.GetType()} has no manifest in {nameof(StateSerializer)}.", nameof(value));

    public static byte[] Write(object value) => JsonSerializer.SerializeToUtf8Bytes(value, value.GetType(), StateJson.Default);

    /// <exception cref="JsonException">The bytes are not what the manifest says, or something is missing in them.</exception>
    /// <exception cref="ArgumentException">The manifest is not known.</exception>
    public static object Read(string manifest, ReadOnlySpan<byte> json) =>
        EnsureValid(manifest, JsonSerializer.Deserialize(json, TypeOf(manifest), StateJson.Default));

    /// <inheritdoc cref="Read(string, ReadOnlySpan{byte})"/>
    public static object Read(string manifest, JsonElement json) =>
        EnsureValid(manifest, json.Deserialize(TypeOf(manifest), StateJson.Default));

    public override string Manifest(object o) => ManifestOf(o);

    public override byte[] ToBinary(object obj) => Write(obj);

    public override object FromBinary(byte[] bytes, string manifest) => Read(manifest, bytes);

    private static object EnsureValid(string manifest, object? value)
    {
        var problem = value is null ? "null is not a value" : StoredMetadataValidator.ProblemOf(value);
        return problem is null ? value! : throw new JsonException($"{manifest}: {problem}");
    }

    private static Type TypeOf(string manifest) => Types.TryGetValue(manifest, out var type)
        ? type
        : throw new ArgumentException(
            $"Manifest {manifest} is not known to this version of the broker: was the data folder written by a newer one?",
            nameof(manifest));
}

/// <remarks>A property that is added later needs a default value, because older files lack it.</remarks>
[JsonSourceGenerationOptions(
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true, Converters = [typeof(FiniteDoubleConverter)])]
[JsonSerializable(typeof(ClusterCreated))]
[JsonSerializable(typeof(ClusterUpgraded))]
[JsonSerializable(typeof(TopicCreated))]
[JsonSerializable(typeof(TopicDeleted))]
[JsonSerializable(typeof(TopicHidden))]
[JsonSerializable(typeof(TopicUndeleted))]
[JsonSerializable(typeof(TopicsTrashed))]
[JsonSerializable(typeof(TrashPurged))]
[JsonSerializable(typeof(TrashOffsetsSaved))]
[JsonSerializable(typeof(TrashTrimmed))]
[JsonSerializable(typeof(PartitionsAdded))]
[JsonSerializable(typeof(TopicConfigured))]
[JsonSerializable(typeof(ProducerIdsReserved))]
[JsonSerializable(typeof(StoredCluster))]
[JsonSerializable(typeof(TermStarted))]
[JsonSerializable(typeof(HandedOver))]
[JsonSerializable(typeof(ReplicaState))]
[JsonSerializable(typeof(NodeRegistered))]
[JsonSerializable(typeof(NodeStarted))]
[JsonSerializable(typeof(ReplicaLogsLost))]
[JsonSerializable(typeof(NodeStatusChanged))]
[JsonSerializable(typeof(NodeThrottled))]
[JsonSerializable(typeof(NodeSettingsDeclared))]
[JsonSerializable(typeof(NodeRemoved))]
[JsonSerializable(typeof(LeadersElected))]
[JsonSerializable(typeof(InSyncChanged))]
[JsonSerializable(typeof(MovesStarted))]
[JsonSerializable(typeof(PartitionsPlaced))]
[JsonSerializable(typeof(PartitionsBalanced))]
[JsonSerializable(typeof(MoveFinished))]
[JsonSerializable(typeof(MoveCancelled))]
[JsonSerializable(typeof(ReplicasGivenUp))]
[JsonSerializable(typeof(QuotaConfigured))]
[JsonSerializable(typeof(GroupConfigured))]
[JsonSerializable(typeof(UserConfigured))]
[JsonSerializable(typeof(AccessChanged))]
[JsonSerializable(typeof(SessionEnded))]
internal sealed partial class StateJson : JsonSerializerContext;
