using ActorBroker.Log.Files;
using ActorBroker.Migration;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Tests.Migration;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Storage;

/// <summary>Data directories left by earlier versions or by accidents.</summary>
public sealed class LegacyDataDirectoryTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private BrokerNodeOptions Options => new() { DataFolder = _folder.Path };

    private string Metadata => Path.Combine(_folder.Path, "metadata");

    private string Partitions => Path.Combine(_folder.Path, "partitions");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Legacy_data_directory_keeps_its_cluster_and_all_records()
    {
        var cluster = await WriteAsync();
        MoveRaftStatesToLegacyFiles();
        (NodeProperties.TryRead(_folder.Path)! with { Format = 0 }).Write(new DiskFiles(), _folder.Path);
        Directory.Move(Metadata, Path.Combine(Partitions, "__cluster_metadata-0"));
        Directory.Move(Assert.Single(Directory.GetDirectories(Partitions, "Orders~*")), Path.Combine(Partitions, "Orders-0"));

        for (var start = 0; start < 2; start++)
        {
            await using var node = await BrokerNode.StartAsync(Options);
            await using var client = await KafkaClient.ConnectAsync(node);
            Assert.Equal(cluster, node.Health().ClusterId);
            Assert.Equal(["capital"], await client.ConsumeAsync("Orders", 0));
            Assert.Equal(["small"], await client.ConsumeAsync("orders", 0));
        }
    }

    [Fact]
    public async Task Partitions_without_metadata_never_start_a_new_cluster()
    {
        var cluster = await WriteAsync();
        var away = Metadata + ".away";
        Directory.Move(Metadata, away);

        var refusal = await Assert.ThrowsAsync<NodeStartException>(() => BrokerNode.StartAsync(Options));

        Assert.Contains("no metadata", refusal.Message, StringComparison.Ordinal);
        Assert.Contains(Metadata, refusal.Message, StringComparison.Ordinal);
        Directory.Move(away, Metadata);
        await using var node = await BrokerNode.StartAsync(Options);
        Assert.Equal(cluster, node.Health().ClusterId);
    }

    private void MoveRaftStatesToLegacyFiles()
    {
        var storage = new NodeStorage(new DiskFiles(), _folder.Path, TimeProvider.System);
        var file = HardStates.PathIn(storage);
        var states = HardStatesFile.Read(File.ReadAllBytes(file)).Events;
        Assert.Contains(states, state => state.Id == NodeStorage.MetadataId);
        foreach (var state in states)
        {
            File.WriteAllBytes(
                Path.Combine(storage.LogFolderOf(state.Id), LegacyStateFile.Name),
                LegacyStateWriter.File(0, (state.SequenceNr, state.Manifest, state.Payload)));
        }

        File.Delete(file);
        File.Delete(HardStates.CopyPathIn(storage));
    }

    private async Task<string> WriteAsync()
    {
        await using var node = await BrokerNode.StartAsync(Options);
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("Orders");
        await client.CreateTopicAsync("orders");
        await client.ProduceAsync("Orders", 0, "capital");
        await client.ProduceAsync("orders", 0, "small");
        return node.Health().ClusterId;
    }
}
