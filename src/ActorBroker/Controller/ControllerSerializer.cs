using System.Buffers.Binary;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Cluster;
using ActorBroker.Controller.Balancing.Load;
using ActorBroker.Controller.Commands;
using ActorBroker.Controller.Nodes;
using ActorBroker.Controller.Replication;
using ActorBroker.Kafka.Wire;
using ActorBroker.Membership;
using ActorBroker.Membership.SlowDisks;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Replication;
using Akka.Actor;
using Akka.Serialization;

namespace ActorBroker.Controller;

/// <summary>Serializes peer messages as JSON under a manifest, followed by any raw records. The frequent Raft messages use
/// <see cref="RaftCoding"/>.</summary>
/// <remarks><code>jsonBytes int32, little endian | JSON | records</code>
/// Only the manifests listed here are read: no type is ever chosen by a name that came from the network.</remarks>
internal sealed class ControllerSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private static readonly Dictionary<string, Type> Types = new(StringComparer.Ordinal)
    {
        ["raft"] = typeof(RaftEnvelope),
        ["register"] = typeof(RegisterNode),
        ["accepted"] = typeof(NodeAccepted),
        ["rejected"] = typeof(NodeRejected),
        ["elsewhere"] = typeof(RegistrationRedirected),
        ["command"] = typeof(ForwardedCommand),
        ["answered"] = typeof(CommandResponded),
        ["leaders"] = typeof(ReportLeaders),
        ["in-sync"] = typeof(ReportInSync),
        ["load"] = typeof(ReportLoad),
        ["move-ready"] = typeof(ReportReassignmentReady),
        ["replica-lost"] = typeof(ReportReplicaLost),
        ["replica-emptied"] = typeof(ReportLogLoss),
        ["fetch-snapshot"] = typeof(FetchSnapshotPart),
        ["snapshot"] = typeof(SnapshotPart),
        ["fetch-metadata"] = typeof(FetchMetadata),
        ["metadata"] = typeof(MetadataFetched),
        ["fetch-metadata-copy"] = typeof(FetchMetadataCopy),
        ["metadata-copy"] = typeof(MetadataCopyPart),
        ["leave"] = typeof(LeaveNode),
        ["leaving"] = typeof(LeaveProgress),
        ["ask-ticket"] = typeof(PeerTicketRequest),
        ["ticket"] = typeof(PeerTicket),
        ["member-heartbeat"] = typeof(MemberHeartbeat),
        ["members-reached"] = typeof(MembersReached),
        ["relay-probe"] = typeof(RelayProbe),
        ["relay-probe-response"] = typeof(RelayProbeResponse),
        ["relayed-heartbeat"] = typeof(RelayedHeartbeat),
        ["prefer"] = typeof(PreferLeader),
        ["find-cluster"] = typeof(FindCluster),
        ["cluster-found"] = typeof(ClusterFound),
        ["ask-transaction"] = typeof(TransactionCheckRequest),
        ["transaction-checked"] = typeof(TransactionCheckResponded),
        ["end-transaction"] = typeof(WriteMarkers),
        ["transaction-ended"] = typeof(MarkersWritten),
        ["write"] = typeof(ForwardedWrite),
        ["dead-letters"] = typeof(ForwardDeadLetters),
        ["dead-letters-passed"] = typeof(DeadLettersForwarded),
        ["written"] = typeof(ForwardedWriteCompleted),
        ["store-share-state"] = typeof(StoreShareState),
        ["share-state-stored"] = typeof(ShareStateStored),
        ["clock-request"] = typeof(ClockRequest),
        ["clock-response"] = typeof(ClockResponse),
        ["disk-speed"] = typeof(DiskSpeedReport),
        ["copy-request"] = typeof(CopyRequest),
        ["copy-response"] = typeof(CopyResponse),
        ["digest-request"] = typeof(Scrubbing.DigestRequest),
        ["digest-response"] = typeof(Scrubbing.DigestResponse),
        ["announce-losses"] = typeof(AnnounceLosses),
        ["check-leader"] = typeof(CheckLeader),
        ["activate-replica"] = typeof(ActivateReplica),
        ["leader-confirmed"] = typeof(LeaderConfirmed),
        ["find-share-ends"] = typeof(FindShareEnds),
        ["share-ends-found"] = typeof(ShareEndsFound),
        ["read-schemas"] = typeof(ReadSchemas),
        ["schemas-read"] = typeof(SchemasRead),
        ["read-connector-topic"] = typeof(ReadConnectorTopic),
        ["connector-topic-read"] = typeof(ConnectorTopicRead),
    };

    /// <summary>The keys are the names on the wire, and stay when a type is renamed.</summary>
    private static readonly Dictionary<string, Type> Commands = new(StringComparer.Ordinal)
    {
        ["CreateTopic"] = typeof(CreateTopic),
        ["DeleteTopic"] = typeof(DeleteTopic),
        ["CreatePartitions"] = typeof(CreatePartitions),
        ["ConfigureTopic"] = typeof(ConfigureTopic),
        ["ReserveProducerId"] = typeof(ReserveProducerId),
        ["MovePartitions"] = typeof(MovePartitions),
        ["RebalanceCluster"] = typeof(RebalanceCluster),
        ["DrainNode"] = typeof(DrainNode),
        ["ThrottleNode"] = typeof(ThrottleNode),
        ["DescribeQuorum"] = typeof(DescribeQuorum),
        ["ElectRemaining"] = typeof(ElectRemaining),
        ["RemoveNode"] = typeof(RemoveNode),
        ["ChangeQuota"] = typeof(ChangeQuota),
        ["ChangeUsers"] = typeof(ChangeUsers),
        ["ChangeAccess"] = typeof(ChangeAccess),
        ["LogOutSession"] = typeof(LogOutSession),
        ["ConfigureGroup"] = typeof(ConfigureGroup),
        ["MetadataBarrier"] = typeof(MetadataBarrier),
        ["RestoreMetadata"] = typeof(RestoreMetadata),
        ["FinalizeUpgrade"] = typeof(FinalizeUpgrade),
        ["ChangeTrash"] = typeof(ChangeTrash),
        ["UndeleteTopic"] = typeof(UndeleteTopic),
        ["PurgeTopics"] = typeof(PurgeTopics),
        ["ReportKeyPlacement"] = typeof(ReportKeyPlacement),
    };

    private static readonly Dictionary<string, Type> Replies = new(StringComparer.Ordinal)
    {
        ["TopicReady"] = typeof(TopicReady),
        ["TopicGone"] = typeof(TopicGone),
        ["ProducerIdReserved"] = typeof(ProducerIdReserved),
        ["ControllerRefused"] = typeof(ControllerRefused),
        ["MovesPlanned"] = typeof(MovesPlanned),
        ["RebalancePlanned"] = typeof(RebalancePlanned),
        ["NodeChanged"] = typeof(NodeChanged),
        ["QuorumDescribed"] = typeof(QuorumDescribed),
        ["QuotaChanged"] = typeof(QuotaChanged),
        ["SecurityChanged"] = typeof(SecurityChanged),
        ["GroupConfigChanged"] = typeof(GroupConfigChanged),
        ["MetadataCommitted"] = typeof(MetadataCommitted),
    };

    /// <summary>The membership and registration messages. Only these are accepted over Akka.Remote, because any host that reaches the Akka
    /// port can send there.</summary>
    private static readonly HashSet<string> AkkaRemoteManifests = new(StringComparer.Ordinal)
    {
        "register", "accepted", "rejected", "elsewhere", "ask-ticket", "ticket", "find-cluster", "cluster-found",
        "member-heartbeat", "members-reached",
    };

    private static readonly Dictionary<Type, string> Manifests = Types.ToDictionary(each => each.Value, each => each.Key);

    private static readonly JsonSerializerOptions Json = new()
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        Converters =
        {
            new PartitionConverter(),
            new FiniteDoubleConverter(),
            new KindConverter<IControllerCommand>(Commands),
            new KindConverter<IReply>(Replies),
        },
    };

    /// <summary>This instance serves peer links, whose other end is an authenticated node of this cluster.</summary>
    internal bool IsForLinks { get; init; }

    public override int Identifier => 4713;

    public override string Manifest(object o) => Manifests.TryGetValue(o.GetType(), out var manifest)
        ? manifest
        : throw new ArgumentException($"{o.GetType()} has no manifest in {nameof(ControllerSerializer)}.", nameof(o));

    public override byte[] ToBinary(object obj)
    {
        if (obj is RaftEnvelope raft)
        {
            using var writer = new WireWriter();
            RaftCoding.Write(writer, raft.ClusterId, raft.Message);
            writer.WriteRaw(raft.Bytes);
            return writer.ToArray();
        }

        var records = obj is IHasBytes { Bytes: var bytes } ? bytes : [];
        var withoutRecords = obj is IHasBytes has && records.Length > 0 ? WithoutBytes(has) : obj;
        var json = JsonSerializer.SerializeToUtf8Bytes(withoutRecords, obj.GetType(), Json);
        var message = new byte[4 + json.Length + records.Length];
        BinaryPrimitives.WriteInt32LittleEndian(message, json.Length);
        json.CopyTo(message, 4);
        records.CopyTo(message, 4 + json.Length);
        return message;
    }

    public override object FromBinary(byte[] bytes, string manifest)
    {
        if (!Types.TryGetValue(manifest, out var type))
        {
            throw new SerializationException($"Controller message [{manifest}] is not known to this version of the broker.");
        }

        if (!IsForLinks && !AkkaRemoteManifests.Contains(manifest))
        {
            throw new SerializationException($"Controller message [{manifest}] was refused: nodes send it by their peer links.");
        }

        if (type == typeof(RaftEnvelope))
        {
            var reader = new WireReader(bytes);
            var (cluster, raft) = RaftCoding.Read(ref reader);
            return new RaftEnvelope(cluster, raft) { Bytes = bytes[reader.Position..] };
        }

        var jsonBytes = bytes.Length < 4 ? -1 : BinaryPrimitives.ReadInt32LittleEndian(bytes);
        if (jsonBytes < 0 || jsonBytes > bytes.Length - 4)
        {
            throw new SerializationException($"Controller message [{manifest}] is cut off.");
        }

        try
        {
            var message = JsonSerializer.Deserialize(bytes.AsSpan(4, jsonBytes), type, Json)
                ?? throw new SerializationException($"Controller message [{manifest}] is null.");
            return message is IHasBytes has ? WithBytes(has, bytes[(4 + jsonBytes)..]) : message;
        }
        catch (Exception broken)
            when (broken is JsonException or NotSupportedException or ArgumentException or InvariantException or InvalidOperationException)
        {
            throw new SerializationException($"Controller message [{manifest}] cannot be read: {broken.Message}", broken);
        }
    }

    private static IHasBytes WithoutBytes(IHasBytes message) => WithBytes(message, []);

    private static IHasBytes WithBytes(IHasBytes message, byte[] bytes) => message switch
    {
        SnapshotPart part => part with { Bytes = bytes },
        CopyResponse copy => copy with { Bytes = bytes },
        _ => throw new InvariantException($"{message.GetType().Name} has bytes"),
    };

    /// <summary>One of several kinds: <c>["KindName", {…}]</c>.</summary>
    private sealed class KindConverter<T>(Dictionary<string, Type> kinds) : JsonConverter<T>
        where T : class
    {
        private readonly Dictionary<Type, string> _names = kinds.ToDictionary(kind => kind.Value, kind => kind.Key);

        public override bool CanConvert(Type typeToConvert) => typeToConvert == typeof(T);

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            Expect(reader.TokenType == JsonTokenType.StartArray && reader.Read() && reader.TokenType == JsonTokenType.String);
            var name = reader.GetString()!;
            var kind = kinds.GetValueOrDefault(name) ?? throw new JsonException($"'{name}' is not a {typeof(T).Name}");
            Expect(reader.Read());
            var value = (T?)JsonSerializer.Deserialize(ref reader, kind, options);
            Expect(reader.Read() && reader.TokenType == JsonTokenType.EndArray);
            return value ?? throw new JsonException($"a {name} is null");
        }

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            writer.WriteStartArray();
            writer.WriteStringValue(_names[value.GetType()]);
            JsonSerializer.Serialize(writer, value, value.GetType(), options);
            writer.WriteEndArray();
        }

        private static void Expect(bool holds)
        {
            if (!holds)
            {
                throw new JsonException($"a {typeof(T).Name} is [kind, value]");
            }
        }
    }

    /// <summary>Requires both fields of <c>{"Topic":…,"Partition":…}</c>. By default, a struct without its topic would be
    /// accepted.</summary>
    private sealed class PartitionConverter : JsonConverter<TopicPartition>
    {
        public override TopicPartition Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var named = JsonSerializer.Deserialize<Named>(ref reader, options) ?? throw new JsonException("a partition is null");
            return new TopicPartition(named.Topic, named.Partition);
        }

        public override void Write(Utf8JsonWriter writer, TopicPartition value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, new Named(value.Topic, value.Partition), options);

        private sealed record Named(
            [property: JsonPropertyName("Topic")] string Topic,
            [property: JsonPropertyName("Partition")] int Partition);
    }
}
