using ActorBroker.Groups;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Tests.Sessions;
using ActorBroker.Transactions;
using Akka.Actor;
using Akka.TestKit;

namespace ActorBroker.Tests.Coordination;

/// <summary>A command that makes a coordinator throw gets a fatal error, or its client would retry forever. Other pending commands still
/// get a response.</summary>
public sealed class FailedCommandTests : SessionKit
{
    /// <summary>Too long for any record.</summary>
    private static readonly string TooLong = new('z', 40_000);

    [Fact]
    public void Transaction_coordinator_recovers_from_its_stored_state()
    {
        var log = Topic("__transaction_state");
        var node = Node();
        var settings = new TransactionSettings(1, TimeSpan.FromMinutes(15), TimeSpan.FromDays(7));
        var transactions = Start(Props.Create(() => new TransactionsActor(
            new NodeId(1), settings, node.Metadata, node.Partitions, node.Clock, node.Groups, ActorRefs.Nobody)));
        transactions.Tell(Begin(1, "good"), Client);
        Load(log);

        transactions.Tell(Begin(2, TooLong), Client);
        Client.ExpectMsg(new TransactionResponded(new RequestId(2, 0), TransactionError.Failed));

        Client.ExpectMsg(new ProducerBegun(new RequestId(1, 0), TransactionError.CoordinatorNotAvailable));

        Store(log);    // the reload waits for the write in flight
        Load(log);
        transactions.Tell(Begin(3, "good"), Client);
        Store(log);
        Client.ExpectMsg(new ProducerBegun(new RequestId(3, 0), TransactionError.None, 7, 0));
    }

    [Fact]
    public void Group_coordinator_recovers_from_its_stored_state()
    {
        var log = Topic("__consumer_offsets");
        Topic("t");
        var node = Node();
        var settings = BrokerSettings.Read(
            NodeConfig.Build(new BrokerNodeOptions())).Groups with
        { InitialRebalanceDelay = TimeSpan.FromSeconds(10) };
        var groups = Start(Props.Create(() => new GroupsActor(node.Node, settings, node.Metadata, Directory, node.Clock)));
        groups.Tell(new JoinGroup(
            new RequestId(1, 0), "waits", "", null, "c", "h", "consumer", [new GroupProtocol("range", [])], TimeSpan.FromSeconds(30),
            TimeSpan.FromSeconds(30), false), Client);
        Load(log);

        groups.Tell(Commit(2, TooLong), Client);
        Client.ExpectMsg(new GroupRefused(new RequestId(2, 0), GroupError.Failed));
        Assert.Equal(GroupError.CoordinatorNotAvailable, Client.ExpectMsg<JoinedGroup>().Error);

        Load(log);
        groups.Tell(Commit(3, "good"), Client);
        Store(log);
        Assert.Equal(GroupError.None, Assert.Single(Client.ExpectMsg<OffsetsCommitted>().Outcomes));
    }

    private static BeginProducer Begin(long call, string id) =>
        new(new RequestId(call, 0), id, TimeSpan.FromMinutes(1), -1, -1, FreshProducerId: 7);

    private static CommitOffsets Commit(long call, string group) => new(
        new RequestId(call, 0), group, -1, "", null,
        [(new TopicPartition("t", 0), new CommittedOffset(Offset.Zero, LeaderEpoch.None, "", 0))]);

    /// <summary>Loads an empty log.</summary>
    private static void Load(TestProbe log)
    {
        log.ExpectMsg<FindOffset>();
        log.Reply(new OffsetFound(default, Offset.Zero, -1, LeaderEpoch.Zero));
        log.ExpectMsg<Fetch>();
        log.Reply(new Fetched(default, null, Offset.Zero, Offset.Zero, Offset.Zero));
    }

    private static void Store(TestProbe log)
    {
        var append = log.ExpectMsg<Append>();
        append.Batch.Dispose();
        log.Reply(new Appended(append.Id, Offset.Zero, -1, Offset.Zero));
    }
}
