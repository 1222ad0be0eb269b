using ActorBroker.Cli.Tests.Support;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class IsolationTests
{
    private const long Aborting = 7;
    private const long Committing = 8;

    /// <summary>Two interleaved transactions, and an aborted one followed by a committed one of the same producer. The log ends with a
    /// marker, which is not printed, and reading must still end.</summary>
    [Theory]
    [InlineData("uncommitted", "lost kept plain late ")]
    [InlineData("committed", "kept plain late ")]
    public async Task Read_committed_skips_aborted_records(string isolation, string expected)
    {
        byte[][] batches =
        [
            Batch(0, Aborting, "lost"), Batch(1, Committing, "kept"), Marker(2, Aborting, isCommit: false), Batch(3, -1, "plain"),
            Batch(4, Aborting, "late"), Marker(5, Committing, isCommit: true), Marker(6, Aborting, isCommit: true),
        ];
        await using var cluster = new FakeCluster
        {
            Partitions = { [("orders", 0)] = 1 },
            Records = ([.. batches.SelectMany(batch => batch)], batches.Length),
            Aborted = [new FetchResponse.AbortedTransaction { ProducerId = Aborting, FirstOffset = 0 }],
        };

        Assert.Equal(
            expected,
            (await CliRun.OfAsync("consume", "orders", "--isolation", isolation, "--format", "%v ", "--bootstrap", cluster.Bootstrap))
                .Ok().Output);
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
