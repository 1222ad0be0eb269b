using ActorBroker.Backup;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Backups of logs with transactions, compaction gaps and the replicas' control records.</summary>
public sealed class BackupOfSpecialLogsTests
{
    private const long Aborting = 7;
    private const long Committing = 8;

    [Fact]
    public async Task Backup_has_only_committed_records_and_those_that_compaction_kept()
    {
        byte[][] batches =
        [
            Batch(0, Aborting, "lost"), Batch(1, Committing, "kept"), Marker(2, Aborting, isCommit: false),
            Marker(3, Committing, isCommit: true),
            StoredFiles.Batch(4, ["left", "over"], offsets: [5, 8]), Batch(9, -1, "plain"), Marker(10, Aborting, isCommit: true),
        ];
        await using var cluster = new FakeCluster
        {
            Partitions = { [("orders", 0)] = 1 },
            Records = ([.. batches.SelectMany(batch => batch)], 11),
            Aborted = [new FetchResponse.AbortedTransaction { ProducerId = Aborting, FirstOffset = 0 }],
        };
        await using var node = await BrokerNode.StartAsync();
        using var folder = new TemporaryFolder();

        (await CliRun.OfAsync("backup", folder.Name, "--groups", "", "--bootstrap", cluster.Bootstrap)).Ok();
        (await CliRun.OfAsync("restore", folder.Name, "--config", "retention.ms=-1", "--bootstrap", node.Bootstrap)).Ok();

        Assert.Equal(["kept", "left", "over", "plain"], (await node.ReadAsync("orders")).Select(record => record.ValueText));
    }

    /// <summary>In version 1.0.0, a new leader writes a control record, which clients see as an empty batch. A restore must skip such
    /// batches when it maps a record's rank (the number of records before it) to its offset.</summary>
    [Fact]
    public async Task Control_records_of_replicas_are_not_counted()
    {
        var producer = new ProducerIdentity(5, 0);
        await using var cluster = new FakeCluster
        {
            Partitions = { [("orders", 0)] = 1 },
            Records = ([.. ControlBatch(0), .. Restored(1, 0, "a", "b"), .. ControlBatch(3), .. ControlBatch(4),
                .. Restored(5, 2, "c", "d"), .. ControlBatch(7)], 8),
        };
        using var admin = new BrokerAdmin(cluster.Bootstrap);
        var target = new TargetPartition(admin, new TopicPartition("orders", 0), producer);

        await target.ReadProgressAsync(CancellationToken.None);

        Assert.Equal((4, new Offset(7)), (target.Records, target.End));
        long[] offsets = [1, 2, 5, 6, 7];
        for (var rank = 0; rank < offsets.Length; rank++)
        {
            Assert.Equal(offsets[rank], await target.OffsetOfAsync(rank, CancellationToken.None));
        }

        var other = new TargetPartition(admin, new TopicPartition("orders", 0), new ProducerIdentity(6, 0));
        Assert.Contains(
            "has records at offset 6 that this restore has not written",
            (await Assert.ThrowsAsync<BackupException>(() => other.ReadProgressAsync(CancellationToken.None))).Message,
            StringComparison.Ordinal);

        byte[] Restored(long offset, int rank, params string[] values)
        {
            var batch = StoredFiles.Batch(offset, values);
            BatchView.StampProducer(batch, producer.Id, producer.Epoch, rank);
            return batch;
        }
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task Replicated_cluster_is_backed_up_and_restored_with_committed_offsets()
    {
        await using var fixture = await BackupFixture.StartAsync();
        await using var first = await BrokerNode.StartAsync(new BrokerNodeOptions { NodeId = 1 });
        await using var second = await BrokerNode.StartAsync(new BrokerNodeOptions { NodeId = 2, Seeds = [first.AkkaAddress] });
        await using var third = await BrokerNode.StartAsync(new BrokerNodeOptions { NodeId = 3, Seeds = [first.AkkaAddress] });
        await fixture.CreateAsync("orders", 1, "a", "b", "c");
        await fixture.Admin.AlterGroupOffsetsAsync("billing", new Dictionary<TopicPartition, Offset> { [new("orders", 0)] = new(2) });
        (await fixture.BackUpAsync()).Ok();
        using var replicas = new BrokerAdmin(first.Bootstrap);
        await replicas.CreateTopicAsync(new NewTopic("orders", 1, 3));
        await new PartitionBatches(replicas, new TopicPartition("orders", 0)).AppendAsync([StoredFiles.Batch(0, ["a", "b", "c"])]);
        var offset =
            (await replicas.OffsetsAsync([new TopicPartition("orders", 0)], OffsetSpec.Latest))[new TopicPartition(
                "orders", 0)].Offset.Value - 1;
        await replicas.AlterGroupOffsetsAsync("billing", new Dictionary<TopicPartition, Offset> { [new("orders", 0)] = new(offset) });
        var folder = $"{fixture.Folder}-3";

        (await CliRun.OfAsync("backup", folder, "--bootstrap", first.Bootstrap)).Ok();
        var fewer = (await CliRun.OfAsync("restore", folder, "--bootstrap", fixture.Target.Bootstrap)).Ok();
        (await CliRun.OfAsync("restore", fixture.Folder, "--prefix", "from-one-", "--groups", "billing", "--bootstrap", first.Bootstrap))
            .Ok();

        Assert.Contains("1 topic had 3 replicas, and will have 1", fewer.Error, StringComparison.Ordinal);
        Assert.Equal(["a", "b", "c"], await fixture.RestoredValuesAsync("orders"));
        Assert.Equal(2, await fixture.Target.CommittedAsync("billing", "orders"));
        var committed = (await replicas.GroupOffsetsAsync("billing"))[new TopicPartition("from-one-orders", 0)].Offset;
        var next = await new PartitionBatches(replicas, new TopicPartition("from-one-orders", 0)).ReadAsync(committed, 1);
        Assert.Equal(BatchError.None, BatchView.Read(next.Pieces[0].Span, int.MaxValue, out var batch));
        Assert.Equal(1, batch.RecordCount);

        await third.DisposeAsync();
        await Eventually.TrueAsync(async () => (await replicas.DescribeClusterAsync()).Nodes.Any(node => node.IsFenced));
        (await CliRun.OfAsync("restore", folder, "--prefix", "one-away-", "--bootstrap", first.Bootstrap)).Ok();
        Assert.Equal(3, (await replicas.DescribeTopicsAsync(["one-away-orders"]))[0].Partitions[0].Replicas.Length);
    }

    private static byte[] Batch(long offset, long producer, string value)
    {
        var batch = new BatchWriter
        {
            BaseOffset = new Offset(offset),
            ProducerId = producer,
            ProducerEpoch = 0,
            BaseSequence = 0,
            IsTransactional = producer >= 0,
        };
        batch.Add(1000, (byte[]?)null, System.Text.Encoding.UTF8.GetBytes(value));
        return batch.ToArray();
    }

    private static byte[] ControlBatch(long offset) => new BatchWriter { BaseOffset = new Offset(offset), LastOffsetDelta = 0 }.ToArray();

    private static byte[] Marker(long offset, long producer, bool isCommit)
    {
        var batch = new BatchWriter
        {
            BaseOffset = new Offset(offset),
            ProducerId = producer,
            ProducerEpoch = 0,
            IsTransactional = true,
            IsControl = true,
        };
        batch.Add(1000, new byte[] { 0, 0, 0, (byte)(isCommit ? 1 : 0) }, new byte[6]);
        return batch.ToArray();
    }
}
