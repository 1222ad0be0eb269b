using System.Text;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Balancing.Load;
using ActorBroker.Controller.Commands;
using ActorBroker.Controller.Nodes;
using ActorBroker.Controller.Replication;
using ActorBroker.Log;

namespace ActorBroker.Tests.Controller.Replication;

public sealed class CommandReceiptTests
{
    private const string StoredKey = """
        {"Origin":"00000001-0000-0000-0000-000000000000","Call":7,"Refusals":[null,{"Error":11,"Message":"unknown"}]}
        """;

    private static readonly Guid Origin = new(1, 0, 0, new byte[8]);

    [Fact]
    public void Receipt_is_stored_in_the_key_and_restores_the_reply()
    {
        IMetadataEvent[] events = [new NodeRemoved(3)];
        var command = new ElectRemaining(default, [new("t", 0), new("t", 9)]);

        var outcome = new MovesPlanned(default, [null, new(ControllerError.UnknownPartition, "unknown")]);
        var receipt = CommandOutcomes.ReceiptOf(new ForwardedCommand(7, command, Origin), events, outcome)!;

        var (key, value, read) = Store(new CommandEvents(events, receipt));

        Assert.Equal((StoredKey, Store(events).Value), (key, value));
        var reply = CommandOutcomes.ReplyOf(command, Assert.IsType<CommandEvents>(read).Receipt, ClusterImage.Empty);
        Assert.Equal<MoveRefusal?>(outcome.Refusals, Assert.IsType<MovesPlanned>(reply).Refusals);
    }

    /// <summary>A receipt is stored with a command's metadata record, so that a retry gets the same reply without executing again. The
    /// excluded commands are safe to repeat and get no receipt.</summary>
    [Fact]
    public void Every_metadata_command_can_restore_its_response_from_its_receipt() => Assert.All(
        ControllerSamples.All().OfType<ForwardedCommand>()
            .Where(each => each.Command is not (DescribeQuorum or ReserveProducerId or MetadataBarrier or RestoreMetadata))
            .Where(each => each.Command is not (ReportKeyPlacement or RebalanceCluster or FinalizeUpgrade or ChangeTrash))
            .Where(each => each.Command is not (UndeleteTopic or PurgeTopics)),
        each => Assert.IsNotType<ControllerRefused>(CommandOutcomes.ReplyOf(each.Command, new(Origin, 1), ClusterImage.Empty)));

    [Fact]
    public void An_undelete_and_a_purge_store_no_receipt_and_so_run_again_when_they_are_retried() => Assert.All(
        ControllerSamples.All().OfType<ForwardedCommand>().Where(each => each.Command is UndeleteTopic or PurgeTopics),
        each => Assert.Null(CommandOutcomes.ReceiptOf(each, [new TopicDeleted(Guid.NewGuid(), "orders")], outcome: null)));

    [Fact]
    public void A_rebalance_stores_no_receipt_and_so_is_planned_again_when_it_is_retried()
    {
        var rebalance = ControllerSamples.All().OfType<ForwardedCommand>().First(each => each.Command is RebalanceCluster);

        Assert.Null(CommandOutcomes.ReceiptOf(rebalance, [new PartitionsBalanced([])], outcome: null));
    }

    [Fact]
    public void Evicting_a_receipt_moves_the_offset_from_which_receipts_are_complete()
    {
        var receipts = new CommandReceipts(100);
        for (var call = 0; call <= CommandReceipts.Capacity; call++)
        {
            receipts.Add(new CommandReceipt(Origin, call), 101 + call);
        }

        Assert.Null(receipts.Find(Origin, 0));
        Assert.NotNull(receipts.Find(Origin, 1));
        Assert.Equal(101, receipts.CompleteFrom);
    }

    private static (string Key, string Value, IReadOnlyList<IMetadataEvent> Read) Store(IReadOnlyList<IMetadataEvent> events)
    {
        BatchView.Read(MetadataRecords.Batch(events, 0), MetadataRecords.BytesMax, out var batch);
        using var records = new RecordReader(batch);
        Assert.True(records.MoveNext());
        var record = records.Current;
        return (Encoding.UTF8.GetString(record.Key.Span), Encoding.UTF8.GetString(record.Value.Span), MetadataRecords.Read(batch));
    }
}
