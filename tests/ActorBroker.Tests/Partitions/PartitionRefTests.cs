using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Passivation;
using Akka.Actor;
using Akka.TestKit;
using Akka.TestKit.Xunit2;

namespace ActorBroker.Tests.Partitions;

public sealed class PartitionRefTests : TestKit
{
    private static readonly TopicPartition Name = new("t", 0);
    private static readonly PassivatedLog LogSummary = PassivatedLog.New(new LeaderEpoch(3));
    private readonly TestProbe _owner;
    private readonly TestProbe _partition;
    private readonly PartitionRef _route;

    public PartitionRefTests()
    {
        _owner = CreateTestProbe();
        _partition = CreateTestProbe();
        _route = new PartitionRef(Name, _owner, 1, waitingMax: 3);
    }

    [Fact]
    public void Buffered_messages_are_delivered_first_and_keep_their_sender()
    {
        _route.Tell("one", TestActor);
        _route.Tell("two", TestActor);
        _route.Open(_partition);
        _route.Tell("three", TestActor);

        foreach (var expected in (string[])["one", "two", "three"])
        {
            _partition.ExpectMsg(expected);
            Assert.Equal(TestActor, _partition.LastSender);
        }

        _owner.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void Passivated_partition_requests_activation_once()
    {
        Assert.True(_route.TryPassivate(LogSummary));
        _route.Tell("one", TestActor);
        _route.Tell("two", TestActor);

        Assert.Same(_route, _owner.ExpectMsg<ActivatePartition>().Route);
        _owner.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void Buffered_message_prevents_passivation()
    {
        _route.Open(_partition);
        Assert.True(_route.TryClose());
        _route.Tell("one", TestActor);

        Assert.False(_route.TryPassivate(LogSummary));
        _route.Open(_partition);
        _partition.ExpectMsg("one");
    }

    [Fact]
    public void Buffer_overflow_is_rejected_and_buffered_messages_are_kept()
    {
        for (var i = 0; i < 5; i++)
        {
            _route.Tell(new Fetch(new RequestId(i, 0), Offset.Zero, 1, 0, LeaderEpoch.None), TestActor);
        }

        Assert.Equal((3, FetchError.Overloaded), Outcome(ExpectMsg<FetchRefused>()));
        Assert.Equal((4, FetchError.Overloaded), Outcome(ExpectMsg<FetchRefused>()));
        _route.Open(_partition);
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(i, _partition.ExpectMsg<Fetch>().Id.Call);
        }
    }

    [Fact]
    public void Termination_rejects_buffered_and_later_messages_and_notifies_watchers()
    {
        Watch(_route);
        _route.Tell(new Append(new RequestId(1, 0), BatchLease.CopyOf([1]), Acks.All), TestActor);
        _route.End();
        _route.Tell(new FindOffset(new RequestId(2, 0), OffsetQuery.Latest, 0, LeaderEpoch.None), TestActor);

        Assert.Equal(AppendError.NotLeader, ExpectMsg<AppendRefused>().Error);
        ExpectTerminated(_route);
        Assert.Equal((2, FetchError.NotLeader), Outcome(ExpectMsg<FetchRefused>()));
        Watch(_route);
        ExpectTerminated(_route);
    }

    [Fact]
    public void Forwarding_allocates_nothing()
    {
        var sink = new Sink(_partition);
        _route.Open(sink);
        _route.Tell(sink, TestActor);
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 1000; i++)
        {
            _route.Tell(sink, TestActor);
        }

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
        Assert.Equal(1001, sink.Count);
    }

    [Fact]
    public void Two_routes_to_one_partition_are_not_the_same()
    {
        Assert.NotEqual<IActorRef>(_route, new PartitionRef(Name, _owner, 2, 3));
        Assert.Equal<IActorRef>(_route, new PartitionRef(Name, _owner, 1, 3));
    }

    [Fact]
    public async Task Sender_order_is_kept_across_concurrent_close_and_open()
    {
        const int Senders = 4;
        const int Messages = 20_000;
        var route = new PartitionRef(Name, _owner, 1, int.MaxValue);
        var received = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var target = Sys.ActorOf(Props.Create(() => new Counter(Senders, Messages, received)));
        var senders = Enumerable.Range(0, Senders).Select(sender => Task.Factory.StartNew(
            () =>
            {
                for (var i = 0; i < Messages; i++)
                {
                    route.Tell((sender, i), ActorRefs.NoSender);
                }
            },
            TaskCreationOptions.LongRunning)).ToArray();

        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!received.Task.IsCompleted)
        {
            timeout.Token.ThrowIfCancellationRequested();
            route.Open(target);
            if (route.TryClose())
            {
                // All earlier messages are in the mailbox, ahead of this one.
                await target.Ask<ActorIdentity>(new Identify(0), TimeSpan.FromSeconds(30));
            }
        }

        await Task.WhenAll(senders);
        Assert.Equal("", await received.Task);
    }

    private static (int Call, FetchError Error) Outcome(FetchRefused refused) => ((int)refused.Id.Call, refused.Error);

    private sealed class Sink(IActorRef other) : MinimalActorRef
    {
        public int Count { get; private set; }

        public override ActorPath Path => other.Path;

        public override IActorRefProvider Provider => ((IInternalActorRef)other).Provider;

        protected override void TellInternal(object message, IActorRef sender) => Count++;
    }

    private sealed class Counter : ReceiveActor
    {
        public Counter(int senders, int messages, TaskCompletionSource<string> received)
        {
            var next = new int[senders];
            var left = senders * messages;
            Receive<(int Sender, int Number)>(message =>
            {
                if (next[message.Sender]++ != message.Number)
                {
                    received.TrySetResult($"{message} when {next[message.Sender] - 1} was to come");
                }
                else if (--left == 0)
                {
                    received.TrySetResult("");
                }
            });
        }
    }
}
