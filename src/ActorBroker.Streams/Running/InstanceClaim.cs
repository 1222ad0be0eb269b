using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Streams.Running;

/// <summary>Fences the older of two runs with the same <see cref="StreamOptions.InstanceId"/>, which may be a zombie of a replaced process.</summary>
/// <remarks>Each run writes a claim to an internal topic, and watches for a later claim with the same key.</remarks>
internal sealed class InstanceClaim(Topology topology, string id, BrokerClient client, TimeProvider clock)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private readonly string _key = $"instance {id}";

    /// <param name="run">Must end when its token is cancelled.</param>
    /// <exception cref="ProducerFencedException">A newer run has claimed the instance ID.</exception>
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

        // The claim is a tombstone, so that compaction eventually removes it.
        return (await producer.SendAsync(new(topology.FormsTopic, _key, null), ct).ConfigureAwait(false)).Offset;
    }

    private async Task WatchAsync(Offset from, CancellationToken ct)
    {
        while (!await IsNotedAgainAsync(from, ct).ConfigureAwait(false))
        {
            await Task.Delay(Pause, clock, ct).ConfigureAwait(false);
        }

        throw new ProducerFencedException($"Topology {topology.Name}: a newer process has the same InstanceId '{id}', and has fenced this one. Each instance needs a unique ID.");
    }

    /// <returns>False if the topic is temporarily unreadable.</returns>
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
