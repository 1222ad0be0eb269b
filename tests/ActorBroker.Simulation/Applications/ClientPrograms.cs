using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Persistence;
using ActorBroker.Streams;
using Akka.Actor;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Offset = ActorBroker.Log.Offset;

namespace ActorBroker.Simulation.Applications;

/// <summary>One member's program for each way to consume, as the manual shows it. Each runs until its token is cancelled.</summary>
/// <param name="instance">Unique for each process.</param>
internal sealed class ClientPrograms(ApplicationModel model, BrokerClient client, string instance)
{
    private const int RecordsPerCommit = 50;

    private static readonly ConsumerOptions<string, string> Options = new() { GroupId = ApplicationModel.Group };

    private Handler Handler => model.Handler;

    public Task RunAsync(CancellationToken stop) => model.Way switch
    {
        WayToConsume.Loop or WayToConsume.Assigned => LoopAsync(stop),
        WayToConsume.ManualCommits => CommitManuallyAsync(stop),
        WayToConsume.Actor => RunActorAsync(stop),
        WayToConsume.Process => client.ProcessAsync(
            new ProcessingOptions<string, string> { Topics = [model.Input], Consumer = Options, ConcurrencyByKey = 8 },
            (record, _) => Handler.HandleAsync(record.Key), stop),
        WayToConsume.Transform => TransformAsync(stop),
        WayToConsume.ShareGroup => ShareAsync(stop),
        WayToConsume.Topology => RunTopologyAsync(stop),
        WayToConsume.Projection => ProjectAsync(stop),
        WayToConsume.Hosted => new StreamPrograms(model, client).RunHostedAsync(stop),
        _ => new StreamPrograms(model, client).RunAsync(stop),
    };

    /// <summary>Completes when the token is cancelled.</summary>
    public static Task WhenCancelled(CancellationToken token)
    {
        var cancelled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        token.Register(cancelled.SetResult);
        return cancelled.Task;
    }

    private async Task LoopAsync(CancellationToken stop)
    {
        await using var consumer = client.CreateConsumer(Options);
        if (model.Way == WayToConsume.Assigned)
        {
            var topic = (await client.Admin.DescribeTopicsAsync([model.Input], ct: stop))[0];
            consumer.Assign(topic.Partitions.Select(partition => new TopicPartition(model.Input, partition.Number)));
        }
        else
        {
            consumer.Subscribe(model.Input);
        }

        try
        {
            await foreach (var record in consumer.WithCancellation(stop)) await Handler.HandleAsync(record.Key);
        }
        catch (OperationCanceledException)
        {
            await consumer.CloseAsync(CancellationToken.None);
        }
    }

    private async Task CommitManuallyAsync(CancellationToken stop)
    {
        await using var consumer = client.CreateConsumer(Options with { CommitMode = CommitMode.Manual });
        consumer.Subscribe(model.Input);
        var (offsets, count) = (new Dictionary<TopicPartition, Offset>(), 0);
        await foreach (var record in consumer.WithCancellation(stop))
        {
            await Handler.HandleAsync(record.Key);
            offsets[record.TopicPartition] = record.Offset + 1;
            if (++count % RecordsPerCommit == 0)
            {
                // A commit that fails is made up for by a later one.
                await consumer.CommitAsync(offsets, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                offsets.Clear();
            }
        }
    }

    private async Task RunActorAsync(CancellationToken stop)
    {
        var handler = Handler;
        var target = client.System.ActorOf(Props.Create(() => new Target(handler)));
        client.System.ActorOf(ConsumerActor.Props(
            client, new ConsumerActorOptions<string, string> { Target = target.Path, Topics = [model.Input], Consumer = Options }));
        await WhenCancelled(stop);
        await CoordinatedShutdown.Get(client.System).Run(CoordinatedShutdown.UnknownReason.Instance);
    }

    private async Task TransformAsync(CancellationToken stop)
    {
        await using var consumer = client.CreateConsumer(Options with { CommitMode = CommitMode.Manual });
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = instance });
        consumer.Subscribe(model.Input);
        await producer.TransformAsync(consumer, async (records, _) =>
        {
            await Task.WhenAll(records.Select(record => Handler.HandleAsync(record.Key)));
            return records.Select(record => new ProducerRecord<string, string>(ApplicationModel.Output, record.Key, ""));
        }, stop);
    }

    private async Task ShareAsync(CancellationToken stop)
    {
        await using var consumer = client.CreateShareConsumer(
            new ShareConsumerOptions<string, string> { GroupId = ApplicationModel.Group, Topics = [model.Input] });
        try
        {
            await consumer.ProcessAsync((job, _) => Handler.HandleAsync(job.Record.Key), workers: 8, stop);
        }
        catch (OperationCanceledException)
        {
            await consumer.CloseAsync(CancellationToken.None);
        }
    }

    private Task RunTopologyAsync(CancellationToken stop)
    {
        var topology = new Topology(ApplicationModel.Group).ExactlyOnce();
        topology.Stream<string, string>(model.Input).Peek(each => Handler.Handle(each.Key)).Select(_ => "").To(ApplicationModel.Output);
        return topology.RunAsync(client.System, new StreamOptions { InstanceId = instance, Clock = client.Cluster.Clock }, stop);
    }

    private async Task ProjectAsync(CancellationToken stop)
    {
        var recreations = model.Recreations;
        await client.System.ReadJournalFor<BrokerReadJournal>(BrokerReadJournal.Identifier)
            .AllEvents(model.StoredOffset ?? NoOffset.Instance)
            .Via(stop.AsFlow<EventEnvelope>(cancelGracefully: true))
            .SelectAsync(1, async envelope =>
            {
                await Handler.HandleAsync(envelope.PersistenceId);
                model.StoredOffset = model.Recreations == recreations ? envelope.Offset : model.StoredOffset;
                return envelope;
            })
            .RunWith(Sink.Ignore<EventEnvelope>(), client.System.Materializer());
    }

    /// <summary>Acknowledges in any order. A record that has failed stays unacknowledged, and so returns.</summary>
    private sealed class Target : ReceiveActor
    {
        public Target(Handler handler) => Receive<Delivered<string, string>>(delivered => handler.HandleAsync(delivered.Record.Key)
            .PipeTo(Sender, Self, () => new Ack(delivered.DeliveryId), failure => new Nack(delivered.DeliveryId, Exception: failure)));
    }
}
