using System.Text;
using ActorBroker.Cluster;
using ActorBroker.Controller.Replication;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Cluster;

/// <summary>Files with valid checksums and invalid content.</summary>
public sealed class StoredStateTests
{
    [Theory]
    [InlineData("term-started-1", "{}")]
    [InlineData("term-started-1", "null")]
    [InlineData(
        "topic-created-1",
        """{"TopicId":"00000001-0000-0000-0000-000000000000","Name":"t","IsInternal":false,"Replicas":[[]],"Configs":{}}""")]
    [InlineData(
        "metadata-replica-1",
        """{"ClusterId":"00000001-0000-0000-0000-000000000000","Incarnation":0,"Epoch":1,"Vote":null,"CommitHint":0,"StartingOver":"""
            + """null}""")]
    [InlineData(
        "metadata-replica-1",
        """{"ClusterId":"00000001-0000-0000-0000-000000000000","Incarnation":0,"Epoch":1,"Vote":null,"CommitHint":0,"StartingOver":"""
            + """null,"Memberships":[null]}""")]
    [InlineData(
        "metadata-replica-1",
        """{"ClusterId":"00000001-0000-0000-0000-000000000000","Incarnation":0,"Epoch":1,"Vote":null,"CommitHint":0,"StartingOver":"""
            + """null,"Memberships":[{"Offset":-1,"Epoch":-1,"Voters":[],"Learners":[]}]}""")]
    [InlineData(
        "metadata-replica-1",
        """{"ClusterId":"00000001-0000-0000-0000-000000000000","Incarnation":0,"Epoch":1,"Vote":null,"CommitHint":0,"StartingOver":"""
            + """null,"Memberships":[{"Offset":-1,"Epoch":-1,"Voters":[{"Node":1,"Incarnation":0}],"Learners":[{"Node":1,"Incarnation":"""
            + """0}]}]}""")]
    public void Missing_required_field_is_rejected(string manifest, string json) =>
        Assert.Throws<System.Text.Json.JsonException>(() => StateSerializer.Read(manifest, Encoding.UTF8.GetBytes(json)));

    [Fact]
    public void Number_that_could_not_be_stored_again_is_rejected() => Assert.Throws<System.Text.Json.JsonException>(() =>
        StateSerializer.Read("quota-configured-1", """{"Entity":{"Type":"user","Name":"a"},"Limits":{"producer_byte_rate":1e999}}"""u8));

    [Fact]
    public void Fields_added_in_later_versions_are_optional() =>
        Assert.Equal(new TermStarted(3, 1), StateSerializer.Read("term-started-1", """{"Term":3,"VotedFor":1}"""u8));

    /// <summary>The format from when every partition had one replica.</summary>
    [Fact]
    public void Snapshot_from_before_replication_is_readable()
    {
        var stored = (StoredCluster)StateSerializer.Read(StateSerializer.SnapshotManifest, """
            {"ClusterId":"00000001-0002-0003-0000-000000000000","ProducerIdsEnd":1000,"MoveNumbersEnd":4,
             "Nodes":[{"Registration":{"Node":1,"Incarnation":0,"FolderId":"00000001-0000-0000-0000-000000000000","Host":"h","Port":9092,"Rack":null,"AkkaAddress":"a","Listeners":null},
                       "Status":{"Node":1,"IsAlive":true,"IsDrained":false,"IsLeaving":false},"Throttle":null}],
             "Topics":[{"Topic":{"TopicId":"00000007-0000-0000-0000-000000000000","Name":"t","IsInternal":false,"Replicas":[[1],[2]],"Configs":{},"FirstEpoch":1},
                        "Leaders":[1,2],"Epochs":[3,1],
                        "Moves":[{"TopicId":"00000007-0000-0000-0000-000000000000","Partition":1,"Number":3,"From":2,"To":1}],"Placed":[-1,1]}],
             "DeletedEpochsEnd":1}
            """u8);

        var partition = MetadataState.From(stored, 9).Image.Topics["t"].Partitions[1];

        Assert.Equal(
            ("2", 2, 1, 1),
            (string.Join(',', partition.Replicas), partition.Leader.Value, partition.Move!.To.Value, partition.Placed!.Single().Value));
    }

    [Fact]
    public async Task Incomplete_metadata_fails_startup_with_its_location()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder.Path };
        await (await BrokerNode.StartAsync(options)).DisposeAsync();
        var storage = new NodeStorage(new DiskFiles(), folder.Path, TimeProvider.System);
        using (var store = MetadataStore.Open(storage))
        {
            var writer = new BatchWriter();
            writer.Add(1, NullableBytes.Null, """[["topic-created-1",{"Name":"t"}]]"""u8);
            store.Log.Append(writer.ToArray(), store.Log.LastEpoch);
            store.Close();
        }

        var refusal = await Assert.ThrowsAsync<NodeStartException>(() => BrokerNode.StartAsync(options));

        Assert.Contains(".log: damaged at byte", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("the metadata record at offset", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Incomplete_hard_state_fails_startup_with_its_location()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder.Path };
        await (await BrokerNode.StartAsync(options)).DisposeAsync();
        var storage = new NodeStorage(new DiskFiles(), folder.Path, TimeProvider.System);
        using (var states = HardStates.Open(storage))
        {
            var last = states.Find(NodeStorage.MetadataId)[^1];
            states.Write([last with { SequenceNr = last.SequenceNr + 1, Payload = "{}"u8.ToArray() }]);
        }

        var refusal = await Assert.ThrowsAsync<NodeStartException>(() => BrokerNode.StartAsync(options));

        Assert.Contains($"{HardStates.FileName}: damaged at byte", refusal.Message, StringComparison.Ordinal);
    }
}
