using ActorBroker.Client;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Streams.Running;

/// <summary>Runs a topology, and restarts it from the last commit after a transient failure.</summary>
internal static class StreamRunner
{
    private static readonly BackoffSettings Backoff = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(10));

    public static async Task RunAsync(Topology topology, ActorSystem system, StreamOptions options, CancellationToken ct)
    {
        var client = BrokerClient.Get(system);

        // Without a class of ours, a host would take the events for Akka's own, and hide them.
        ILoggingAdapter log = options.Logger is { } logger
            ? new LoggerAdapter(logger)
            : new BusLogging(system.EventStream, $"streams-{topology.Name}", typeof(StreamRunner), system.Settings.LogFormatter);
        try
        {
            var plan = await TopicPlan.ForAsync(topology, client.Admin, ct).ConfigureAwait(false);
            topology = plan.Topology;
            await StoreFormats.RequireChangelogsAsync(topology, client, ct).ConfigureAwait(false);
            var topics = await plan.ApplyAsync(client.Admin, ct).ConfigureAwait(false);
            await TopicRetention.EnsureAsync(topology, client.Admin, ct).ConfigureAwait(false);
            var formats = await StoreFormats.CheckAsync(topology, client, topics, ct).ConfigureAwait(false);
            var listed = await TopicList.ReadAsync(topology, client, ct).ConfigureAwait(false);
            await new StateCheck(topology, client, topics, options).RunAsync(listed, ct).ConfigureAwait(false);
            await StoreFormats.RecordAsync(topology, client, formats, ct).ConfigureAwait(false);
            await TopicList.RecordAsync(topology, client, listed, ct).ConfigureAwait(false);

            await using var stores = options.Stores is null
                ? null
                : await options.Stores.OpenAsync(topology, topics, client, options.Clock).ConfigureAwait(false);
            await (options.InstanceId is { } id ? new InstanceClaim(topology, id, client, options.Clock).HoldAsync(Work, ct) : Work(ct))
                .ConfigureAwait(false);

            Task Work(CancellationToken end) =>
                WorkAsync(() => new StreamWorker(topology, topics, system, options, log, end), topology.Name, options.Clock, log, end);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // A normal shutdown.
        }
    }

    private static async Task WorkAsync(
        Func<StreamWorker> newWorker, string name, TimeProvider clock, ILoggingAdapter log, CancellationToken ct)
    {
        for (var pause = Backoff.Min; ; pause = Backoff.After(pause))
        {
            var startedAt = clock.GetTimestamp();
            try
            {
                await using var worker = newWorker();
                await worker.RunAsync().ConfigureAwait(false);
                return;
            }
            catch (BrokerException error) when (error.IsRetriable || error is ProducerFencedException)
            {
                log.Warning("{0} restarts from its last commit: {1}", name, error.Message);
            }
            catch (OffsetOutOfRangeException gone) when (gone is { Partition: { } partition, Offset: { } offset })
            {
                throw new OffsetOutOfRangeException(
                    $"Topology {name} has read {partition} up to offset {offset}, and the records that follow are gone, so its results "
                        + "would be incomplete. To continue without them, stop all instances and run `actorbroker groups reset-offsets "
                        + $"{name} --topic {partition.Topic} --by 0 --execute`.", partition, offset);
            }

            if (clock.GetElapsedTime(startedAt) > Backoff.Max)
            {
                pause = Backoff.Min;    // it has run long enough to reset the backoff
            }

            await Task.Delay(pause, clock, ct).ConfigureAwait(false);
        }
    }
}
