using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Streams.Running;

/// <summary>Of two runs with one <see cref="StreamOptions.InstanceId"/> the newer one goes on: the older one may be what is left of a process that was replaced.</summary>
/// <remarks>Each notes the name in a topic of the topology's own, and reads on behind its note.</remarks>
internal sealed class InstanceClaim(Topology topology, string id, BrokerClient client, TimeProvider clock)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private readonly string _key = $"instance {id}";

    /// <param name="run">Ends when it is told to.</param>
    /// <exception cref="ProducerFencedException">A newer run has the name.</exception>
    public async Task HoldAsync(Func<CancellationToken, Task> run, CancellationToken ct)
    {
        var noted = await NoteAsync(ct).ConfigureAwait(false);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var (watching, running) = (WatchAsync(noted + 1, end.Token), run(end.Token));
        var first = await Task.WhenAny(running, watching).ConfigureAwait(false);
        await end.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(running, watching).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (ct.IsCancellationRequested ? running : first).ConfigureAwait(false);
    }

    private async Task<Offset> NoteAsync(CancellationToken ct)
    {
        await using var producer = client.CreateProducer<string, string?>();

        // Without a value: compaction forgets names in the end.
        return (await producer.SendAsync(new(topology.FormsTopic, _key, null), ct).ConfigureAwait(false)).Offset;
    }

    private async Task WatchAsync(Offset from, CancellationToken ct)
    {
        while (!await IsNotedAgainAsync(from, ct).ConfigureAwait(false))
        {
            await Task.Delay(Pause, clock, ct).ConfigureAwait(false);
        }

        throw new ProducerFencedException($"Topology {topology.Name}: a process that has started later has InstanceId '{id}', too, and replaces this one. Each needs its own.");
    }

    /// <returns>False: the topic cannot be read just now.</returns>
    private async Task<bool> IsNotedAgainAsync(Offset from, CancellationToken ct)
    {
        await using var consumer = client.CreateConsumer<string, byte[]>();
        consumer.Assign(new TopicPartitionStart(new TopicPartition(topology.FormsTopic, 0), Start.At(from)));
        try
        {
            return await consumer.AnyAsync(note => note.Key == _key && note.Offset >= from, ct).ConfigureAwait(false);
        }
        catch (BrokerException passing) when (passing.IsRetriable)
        {
            return false;
        }
    }
}
