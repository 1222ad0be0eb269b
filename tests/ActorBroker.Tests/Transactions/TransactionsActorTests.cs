using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Log;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Tests.Sessions;
using ActorBroker.Transactions;
using Akka.Actor;
using Akka.TestKit;

namespace ActorBroker.Tests.Transactions;

/// <summary>How a node handles a coordinator's transaction markers.</summary>
public sealed class TransactionsActorTests : SessionKit
{
    /// <summary>A node that has just started knows no topics. If the coordinator counted the abort marker as written, the aborted records
    /// in that partition would be committed with the producer's next transaction.</summary>
    [Fact]
    public void Marker_for_an_unknown_partition_is_retried_unless_its_topic_is_deleted()
    {
        var transactions = Transactions();
        var writeMarkers = new WriteMarkers(
            "id", 7, 1, IsCommitted: false, ControlRecord.EndMarker(ControlType.Abort, 1, 0, 1, 0), [new TopicPartition("t", 0)]);

        transactions.Tell(writeMarkers, Client);
        var request = Controller.ExpectMsg<ConfigureTopic>();
        Assert.True(request is { Name: "t", ValidateOnly: true });
        Controller.Reply(new TopicReady(request.Id, new TopicImage(Guid.NewGuid(), "t", false, [], [])));
        ExpectNothing(Client);

        transactions.Tell(writeMarkers, Client);
        request = Controller.ExpectMsg<ConfigureTopic>();
        Controller.Reply(new ControllerRefused(request.Id, ControllerError.NotAvailable, "no majority"));
        ExpectNothing(Client);

        transactions.Tell(writeMarkers, Client);
        request = Controller.ExpectMsg<ConfigureTopic>();
        Controller.Reply(new ControllerRefused(request.Id, ControllerError.UnknownTopic, "deleted"));
        Assert.Equal(writeMarkers.Partitions[0], Assert.Single(Client.ExpectMsg<MarkersWritten>().Partitions));
    }

    /// <summary>If both requests succeeded, each producer would assume that it is the only instance, and the older producer could replace
    /// the newer one.</summary>
    [Fact]
    public void Concurrent_initialization_of_a_new_transactional_id_must_retry()
    {
        var log = Topic("__transaction_state");
        var transactions = Transactions();

        transactions.Tell(new BeginProducer(new RequestId(1, 0), "id", TimeSpan.FromMinutes(1), -1, -1, FreshProducerId: 7), Client);
        Load(log);
        transactions.Tell(new BeginProducer(new RequestId(2, 0), "id", TimeSpan.FromMinutes(1), -1, -1, FreshProducerId: 8), Client);

        Client.ExpectMsg(new ProducerBegun(new RequestId(2, 0), TransactionError.ConcurrentTransactions));
        Store(log, 0);
        Client.ExpectMsg(new ProducerBegun(new RequestId(1, 0), TransactionError.None, 7, 0));
    }

    /// <summary>A producer writes to several partitions at once, and each partition asks the coordinator to add it to the transaction.
    /// Rejecting one of these requests would cost the client a backoff.</summary>
    [Fact]
    public void Concurrently_added_partitions_wait_and_are_stored_together()
    {
        var log = Topic("__transaction_state");
        var transactions = Transactions();
        transactions.Tell(new BeginProducer(new RequestId(1, 0), "id", TimeSpan.FromMinutes(1), -1, -1, FreshProducerId: 7), Client);
        Load(log);
        Store(log, 0);
        Client.ExpectMsg<ProducerBegun>();

        for (var partition = 0; partition < 4; partition++)
        {
            transactions.Tell(new AddToTransaction(new RequestId(2, partition), "id", 7, 0, [new TopicPartition("t", partition)]), Client);
        }

        Store(log, 1);
        Client.ExpectMsg(new TransactionResponded(new RequestId(2, 0), TransactionError.None));
        Store(log, 2);
        for (var partition = 1; partition < 4; partition++)
        {
            Client.ExpectMsg(new TransactionResponded(new RequestId(2, partition), TransactionError.None));
        }

        ExpectNothing(log);
    }

    /// <summary>A partition rejects writes during a leadership transfer, and the coordinator must not retry in a busy loop.</summary>
    [Fact]
    public void Failed_marker_write_is_retried_after_a_backoff()
    {
        var (log, partition) = (Topic("__transaction_state"), Topic("t"));
        var transactions = Transactions();
        transactions.Tell(new BeginProducer(new RequestId(1, 0), "id", TimeSpan.FromMinutes(1), -1, -1, FreshProducerId: 7), Client);
        Load(log);
        Store(log, 0);
        transactions.Tell(new AddToTransaction(new RequestId(2, 0), "id", 7, 0, [new TopicPartition("t", 0)]), Client);
        Store(log, 1);

        // Rises requests an epoch bump at the end of the transaction (KIP-890).
        transactions.Tell(
            new FinishTransaction(new RequestId(3, 0), "id", 7, 0, IsCommitted: true, BumpsEpoch: true, FreshProducerId: -1), Client);
        Store(log, 2);
        partition.Reply(new Appended(partition.ExpectMsg<EndTransaction>().Id, Offset.Zero, -1, Offset.Zero));

        var append = log.ExpectMsg<Append>();
        append.Batch.Dispose();
        log.Reply(new AppendRefused(append.Id, AppendError.NotLeader, Offset.Zero));

        Client.ReceiveN(3);
        transactions.Tell(new DescribeTransaction(new RequestId(4, 0), "id"), Client);    // answered after the rejection is handled
        Client.ExpectMsg<TransactionDescribed>();
        ExpectNothing(log);
        Clock.Advance(TimeSpan.FromSeconds(1));
        log.ExpectMsg<FindOffset>();
    }

    /// <summary>A partition checks with the coordinator that it belongs to a transaction. The producer's whole connection waits for that
    /// check, so it must not get stuck.</summary>
    [Fact]
    public void Request_to_a_dead_coordinator_goes_to_its_successor()
    {
        CoordinatedBy(2);
        var transport = CreateTestProbe();
        var transactions = Transactions(transport);

        var check = new CheckTransaction(new TopicPartition("t", 0), new BatchTransaction("id", 7, 0, MayJoin: true), Epoch: new(5));
        transactions.Tell(check, Client);
        Assert.Equal(new NodeId(2), transport.ExpectMsg<SendToNode>().Node);
        Clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(new NodeId(2), transport.ExpectMsg<SendToNode>().Node);    // resent in case the first request was lost
        ExpectNothing(transport);
        CoordinatedBy(3);
        Clock.Advance(TimeSpan.FromSeconds(1));
        var again = transport.ExpectMsg<SendToNode>();
        Assert.Equal(new NodeId(3), again.Node);
        transactions.Tell(
            new TransactionCheckResponded(Assert.IsType<TransactionCheckRequest>(again.Rpc).CorrelationId, (int)TransactionError.None));

        Client.ExpectMsg(new TransactionChecked(7, 0, null, check.Epoch));
        ExpectNothing(transport);
    }

    private void CoordinatedBy(int node)
    {
        var id = new NodeId(node);
        var log = new PartitionImage(0, [id], id, new LeaderEpoch(node));
        Image =
            (Image with { Nodes = Cluster(new NodeImage(new NodeId(1), "localhost", 9092, null), new NodeImage(id, "other", 9092, null)) })
            .With(new TopicImage(Guid.NewGuid(), "__transaction_state", IsInternal: true, [log], []));
    }

    /// <summary>Loads an empty log.</summary>
    private static void Load(TestProbe log)
    {
        log.ExpectMsg<FindOffset>();
        log.Reply(new OffsetFound(default, Offset.Zero, -1, LeaderEpoch.Zero));
        log.ExpectMsg<Fetch>();
        log.Reply(new Fetched(default, null, Offset.Zero, Offset.Zero, Offset.Zero));
    }

    private static void Store(TestProbe log, long offset)
    {
        var append = log.ExpectMsg<Append>();
        append.Batch.Dispose();
        log.Reply(new Appended(append.Id, new Offset(offset), -1, Offset.Zero));
    }

    private IActorRef Transactions(IActorRef? transport = null)
    {
        var (node, settings) = (Node(), new TransactionSettings(1, TimeSpan.FromMinutes(15), TimeSpan.FromDays(7)));
        return Start(Props.Create(() => new TransactionsActor(
            new NodeId(1), settings, node.Metadata, node.Partitions, node.Clock, node.Groups, transport ?? ActorRefs.Nobody)));
    }
}
