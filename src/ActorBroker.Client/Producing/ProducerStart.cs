using Akka.Actor;

namespace ActorBroker.Client.Producing;

/// <summary>Creates a producer's shared state and its engine, the actor that sends the batches.</summary>
internal static class ProducerStart
{
    public static RecordSender<TKey, TValue> Start<TKey, TValue>(
        BrokerClient client, ProducerOptions<TKey, TValue> options, bool isForStream = false)
    {
        var settings = ProducerSettings.Read(client.System).With(options);
        settings = isForStream ? settings.ForStream(options) : settings;
        var keys = options.KeySerializer ?? client.SerializerOf<TKey>();
        var values = options.ValueSerializer ?? client.SerializerOf<TValue>();
        var scheduler = client.System.Scheduler;
        var accumulator = new Accumulator(settings, options.Partitioner ?? new DefaultPartitioner(), () => scheduler.MonotonicClock);
        var requests = settings.TransactionalId is { } id
            ? new TransactionRequests(client.Admin.Brokers, client.Cluster, id, settings)
            : null;
        var shared = new ProducerShared(client.Cluster, settings, accumulator, requests);
        var engine = client.System.ActorOf(
            Props.Create(() => new ProducerEngineActor(shared)), $"actorbroker-producer-{client.NextProducerNumber()}");
        shared.Engine = engine;
        client.Producers[shared] = 0;
        _ = shared.Ended.ContinueWith(_ => client.Producers.TryRemove(shared, out byte _), TaskScheduler.Default);
        accumulator.NotifyWith(() => engine.Tell(BuffersChanged.Instance, ActorRefs.NoSender));
        var sender = new RecordSender<TKey, TValue>(shared, keys, values, options.Clock ?? client.Cluster.Clock, options.IsTraced);
        shared.WaitForBlockedSends = sender.WaitForBlockedSends;
        return sender;
    }
}
