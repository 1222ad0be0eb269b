using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Controller.Replication;
using ActorBroker.Replication;
using ActorBroker.Topics;

namespace ActorBroker.Tests.Formats;

/// <summary>The metadata log and its snapshots.</summary>
public sealed class HeldFormatMetadataTests
{
    private readonly JsonSamples _samples = new(StateJson.Default.Options);

    [Theory]
    [InlineData(HeldFormat.MetadataVersion)]
    [InlineData(HeldFormat.PreviousVersion)]
    public void Every_event_and_state_keeps_its_json(int version)
    {
        var golden = new GoldenFile("metadata-events", version);
        var samples = new JsonSamples(StateJson.Default.Options, version);
        foreach (var stored in JsonSamples.KindsOf<IStored>(version).Select(samples.Of))
        {
            golden.Add(StateSerializer.ManifestOf(stored), StateSerializer.Write(stored));
        }

        golden.AddMembers(samples.Enums);
        golden.Verify();
    }

    /// <summary>The snapshot comes from applied events, to catch a gated property that the state fills without its gate.</summary>
    [Fact]
    public void Batches_and_snapshots_keep_their_bytes()
    {
        var golden = new GoldenFile("metadata-files");
        var receipts = new JsonSamples(ReceiptJson.Default.Options);
        var upgraded = new ClusterUpgraded(HeldFormat.MetadataVersion);
        var batch = MetadataRecords.Batch(new CommandEvents([upgraded], receipts.Of<CommandReceipt>()), GoldenDisk.NowMs);
        golden.Add("batch", batch);

        var node = _samples.Of<NodeRegistered>();
        IMetadataEvent[] events =
        [
            _samples.Of<ClusterCreated>(), upgraded, node, _samples.Of<NodeStarted>(), _samples.Of<NodeThrottled>(),
            _samples.Of<TopicCreated>() with { IsInternal = false, Configs = new() { ["retention.ms"] = "1000" } },
            new LeadersElected(node.Node, [new(JsonSamples.Id, [0], [40])]), _samples.Of<QuotaConfigured>(),
            _samples.Of<GroupConfigured>(), _samples.Of<UserConfigured>(), _samples.Of<AccessChanged>() with { Removed = [] },
            _samples.Of<ProducerIdsReserved>(),
        ];
        golden.Add("state", StateSerializer.Write(MetadataState.Empty.Apply(events, version: 1).ToSnapshot()));

        var snapshot = new MetadataSnapshot(3, [new(1, 2)], MetadataState.Empty.Apply(upgraded).ToSnapshot());
        golden.Add(MetadataSnapshot.FileName, snapshot.ToBytes());
        golden.Add("repair copy", new MetadataCopy(_samples.Of<ReplicaState>(), snapshot, batch).ToBytes());
        golden.AddMembers([typeof(CopySource), .. receipts.Enums]);
        golden.Verify();
    }

    [Fact]
    public void A_deleted_topic_in_the_trash_keeps_the_snapshot_of_the_previous_release()
    {
        var golden = new GoldenFile("trash", HeldFormat.PreviousVersion);
        var samples = new JsonSamples(StateJson.Default.Options, HeldFormat.PreviousVersion);
        var topic = samples.Of<TopicCreated>() with { IsInternal = false, Configs = new() { ["retention.ms"] = "1000" } };
        IMetadataEvent[] events =
        [
            samples.Of<ClusterCreated>(), new ClusterUpgraded(HeldFormat.PreviousVersion), samples.Of<NodeRegistered>(),
            samples.Of<NodeSettingsDeclared>(), topic, samples.Of<TopicsTrashed>(), samples.Of<TopicDeleted>(),
            samples.Of<TrashOffsetsSaved>(), samples.Of<TrashTrimmed>(),
        ];

        var deleted = MetadataState.Empty.Apply(events, version: 1);
        golden.Add("deleted", StateSerializer.Write(deleted.ToSnapshot()));
        golden.Add("purged", StateSerializer.Write(deleted.Apply(samples.Of<TrashPurged>()).ToSnapshot()));
        golden.Verify();
    }

    [Theory]
    [InlineData(HeldFormat.MetadataVersion)]
    [InlineData(HeldFormat.PreviousVersion)]
    public void A_new_topic_setting_needs_a_newer_version(int version)
    {
        var golden = new GoldenFile("topic-settings", version);
        var held = TopicSetting.All.Values.Where(setting => setting.Since <= version);
        foreach (var setting in held.OrderBy(setting => setting.Name, StringComparer.Ordinal)) golden.Add(setting.Name, $"{setting.Type}");
        golden.Verify();
    }
}
