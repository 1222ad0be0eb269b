using System.Text;
using System.Text.Json;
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

    /// <summary>Nothing writes these versions any more, but their logs are still replayed.</summary>
    [Theory]
    [InlineData(11)]
    [InlineData(12)]
    public void The_events_and_states_of_earlier_versions_are_read_whole(int version)
    {
        var lines = File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Formats", "Golden", $"metadata-events-{version}.txt"));
        var stored = lines.Select(line => line.Split(": ", 2)).Where(line => line[1].StartsWith('{')).ToArray();
        var types = JsonSamples.KindsOf<IStored>().ToDictionary(type => StateSerializer.ManifestOf(_samples.Of(type)));

        Assert.NotEmpty(stored);
        Assert.All(stored, line =>
        {
            // The samples are not valid, so they bypass the checks of StateSerializer.Read.
            var read = JsonSerializer.Deserialize(line[1], types[line[0]], StateJson.Default.Options)!;
            Assert.Equal(line[1], Encoding.UTF8.GetString(StateSerializer.Write(read)));
        });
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
    public void A_deletion_of_version_12_is_replayed_as_its_release_did()
    {
        var golden = new GoldenFile("trash-12");
        var topic = _samples.Of<TopicCreated>() with { IsInternal = false, Configs = new() { ["retention.ms"] = "1000" } };
        IMetadataEvent[] events =
        [
            _samples.Of<ClusterCreated>(), new ClusterUpgraded(12), _samples.Of<NodeRegistered>(),
            _samples.Of<NodeSettingsDeclared>(), topic, _samples.Of<TopicsTrashed>(), _samples.Of<TopicDeleted>(),
            _samples.Of<TrashOffsetsSaved>(), _samples.Of<TrashTrimmed>(),
        ];

        var deleted = MetadataState.Empty.Apply(events, version: 1);
        golden.Add("deleted", StateSerializer.Write(deleted.ToSnapshot()));
        golden.Add("purged", StateSerializer.Write(deleted.Apply(_samples.Of<TrashPurged>()).ToSnapshot()));
        golden.Verify();
    }

    [Fact]
    public void A_new_topic_setting_needs_a_newer_version()
    {
        var golden = new GoldenFile("topic-settings");
        var held = TopicSetting.All.Values.Where(setting => HeldFormat.Includes(typeof(TopicSetting), setting.Name));
        foreach (var setting in held.OrderBy(setting => setting.Name, StringComparer.Ordinal)) golden.Add(setting.Name, $"{setting.Type}");
        golden.Verify();
    }
}
