using ActorBroker.Cluster;
using ActorBroker.Controller.Replication;
using ActorBroker.Replication;
using ActorBroker.Topics;

namespace ActorBroker.Tests.Formats;

/// <summary>The metadata log and its snapshots.</summary>
public sealed class HeldFormatMetadataTests
{
    private readonly JsonSamples _samples = new(StateJson.Default.Options);

    [Fact]
    public void Every_event_and_state_keeps_its_json()
    {
        var golden = new GoldenFile("metadata-events");
        foreach (var stored in JsonSamples.KindsOf<IStored>().Select(_samples.Of))
        {
            golden.Add(StateSerializer.ManifestOf(stored), StateSerializer.Write(stored));
        }

        golden.AddMembers(_samples.Enums);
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
    public void A_new_topic_setting_needs_a_newer_version()
    {
        var golden = new GoldenFile("topic-settings");
        var held = TopicSetting.All.Values.Where(setting => setting.Since <= HeldFormat.MetadataVersion);
        foreach (var setting in held.OrderBy(setting => setting.Name, StringComparer.Ordinal)) golden.Add(setting.Name, $"{setting.Type}");
        golden.Verify();
    }
}
