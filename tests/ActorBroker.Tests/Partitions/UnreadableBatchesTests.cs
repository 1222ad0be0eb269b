using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Reads;
using Akka.Event;
using Akka.TestKit;
using Akka.TestKit.Xunit2;

namespace ActorBroker.Tests.Partitions;

public sealed class UnreadableBatchesTests : TestKit
{
    private readonly TestProbe _log;

    public UnreadableBatchesTests()
    {
        _log = CreateTestProbe();
        Sys.EventStream.SetLogLevel(LogLevel.WarningLevel);
        Sys.EventStream.Subscribe(_log.Ref, typeof(Warning));
    }

    [Fact]
    public void Unreadable_stored_batch_is_logged_with_its_location_and_producer()
    {
        var batches = new UnreadableBatches(Logging.GetLogger(Sys, "test"), TimeProvider.System);

        batches.Report(new TopicPartition("orders", 3), new UnreadableBatch(new Offset(17), 42, BatchError.BadCompression));
        batches.Report(new TopicPartition("orders", 3), new UnreadableBatch(new Offset(18), -1, BatchError.BadRecords));

        Assert.StartsWith(
            "orders-3: the records of the batch at offset 17 cannot be read (BadCompression); it is as producer 42 wrote it", Line(),
            StringComparison.Ordinal);
        Assert.Contains("as a producer without id wrote it", Line(), StringComparison.Ordinal);
    }

    [Fact]
    public void Repeated_requests_log_only_a_few_lines()
    {
        var batches = new UnreadableBatches(Logging.GetLogger(Sys, "test"), TimeProvider.System);
        for (var i = 0; i < 100; i++)
        {
            batches.Report(new TopicPartition("orders", 3), new UnreadableBatch(new Offset(17), 42, BatchError.BadCompression));
        }

        Sys.Log.Warning("the end");

        for (var line = 0; line < 5; line++) Assert.StartsWith("orders-3: ", Line(), StringComparison.Ordinal);
        Assert.Equal("the end", Line());
    }

    private string Line() => _log.ExpectMsg<Warning>().Message.ToString()!;
}
