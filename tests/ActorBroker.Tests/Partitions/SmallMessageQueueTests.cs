using ActorBroker.Partitions;
using Akka.Actor;
using Akka.Dispatch.MessageQueues;

namespace ActorBroker.Tests.Partitions;

public sealed class SmallMessageQueueTests
{
    private readonly SmallMessageQueue _queue = new();

    [Fact]
    public void Messages_are_dequeued_in_order_and_prepended_ones_first()
    {
        Add("two", "three");
        _queue.EnqueueFirst(Message("one"));
        _queue.EnqueueFirst(Message("zero"));
        Assert.Equal((true, 4), (_queue.HasMessages, _queue.Count));

        Assert.Equal(["zero", "one", "two", "three"], TakeAll());
        Assert.Equal((false, 0), (_queue.HasMessages, _queue.Count));
    }

    [Fact]
    public void Emptied_queue_accepts_messages_at_both_ends()
    {
        Add("one");
        Assert.Equal(["one"], TakeAll());

        _queue.EnqueueFirst(Message("two"));
        Add("three");
        Assert.Equal(["two", "three"], TakeAll());
    }

    [Fact]
    public void Queue_grows_and_keeps_the_order()
    {
        var expected = new Queue<object>();
        for (var burst = 1; burst <= 100; burst++)
        {
            for (var i = 0; i < burst; i++)
            {
                expected.Enqueue($"{burst}.{i}");
                Add($"{burst}.{i}");
            }

            Assert.Equal(expected.Count, _queue.Count);
            for (var i = 0; i < burst / 2; i++)
            {
                Assert.True(_queue.TryDequeue(out var envelope));
                Assert.Equal(expected.Dequeue(), envelope.Message);
            }
        }

        Assert.Equal(expected, TakeAll());
        Assert.Equal((false, 0), (_queue.HasMessages, _queue.Count));
    }

    [Fact]
    public void Remaining_messages_go_to_dead_letters()
    {
        var dead = new UnboundedMessageQueue();
        Add("one", "two");

        _queue.CleanUp(ActorRefs.Nobody, dead);

        Assert.Equal((0, 2), (_queue.Count, dead.Count));
    }

    [Fact]
    public async Task Concurrent_senders_lose_no_message_and_keep_their_order()
    {
        const int Senders = 4;
        const int Each = 50_000;
        using var added = new SemaphoreSlim(0);
        var sending = Task.WhenAll(Enumerable.Range(0, Senders).Select(sender => Task.Run(() =>
        {
            for (var number = 0; number < Each; number++)
            {
                _queue.Enqueue(ActorRefs.Nobody, Message((sender, number)));
                added.Release();
            }
        })));

        var next = new int[Senders];
        while (next.Sum() < Senders * Each)
        {
            await added.WaitAsync();
            while (_queue.TryDequeue(out var envelope))
            {
                var (sender, number) = ((int, int))envelope.Message;
                if (number % 1000 == 0)
                {
                    _queue.EnqueueFirst(envelope);    // as when an actor unstashes it
                    Assert.True(_queue.TryDequeue(out envelope));
                }

                Assert.Equal((sender, next[sender]++), envelope.Message);
            }
        }

        await sending;
        Assert.False(_queue.HasMessages);
    }

    private static Envelope Message(object message) => new(message, ActorRefs.NoSender);

    private void Add(params string[] messages)
    {
        foreach (var message in messages)
        {
            _queue.Enqueue(ActorRefs.Nobody, Message(message));
        }
    }

    private List<object> TakeAll()
    {
        var taken = new List<object>();
        while (_queue.TryDequeue(out var envelope))
        {
            taken.Add(envelope.Message);
        }

        return taken;
    }
}
