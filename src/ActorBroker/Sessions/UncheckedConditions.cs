using System.Collections.Concurrent;
using ActorBroker.History;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Storage.Disposal;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Sessions;

/// <summary>Warns that a topic without a key index has accepted the header <c>expected-version</c>. Releases before 1.3 stored any header,
/// so it may be a program's own, but it may as well be a condition that its producer relies on.</summary>
/// <remarks>Any thread. A topic is warned of once in a period, during which its batches are not read for the header.</remarks>
internal sealed class UncheckedConditions(ILoggingAdapter log, EventRecorder? events, TimeProvider clock, IActorRef trash)
{
    private const int TopicsMax = 100;
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<string, bool> _warned = new(StringComparer.Ordinal);
    private long _periodStart = clock.GetTimestamp();
    private int _count;

    /// <param name="batch">May have the header.</param>
    public void Inspect(TopicPartition partition, BatchView batch, string? clientId)
    {
        var start = Volatile.Read(ref _periodStart);
        if (clock.GetElapsedTime(start) >= Period && Interlocked.CompareExchange(ref _periodStart, clock.GetTimestamp(), start) == start)
        {
            _warned.Clear();
            Volatile.Write(ref _count, 0);
        }

        if (Volatile.Read(ref _count) >= TopicsMax || _warned.ContainsKey(partition.Topic) || !HasCondition(batch)
            || !_warned.TryAdd(partition.Topic, true))
        {
            return;
        }

        Interlocked.Increment(ref _count);
        var client = string.IsNullOrEmpty(clientId) ? null : EventRecorder.TruncateName(clientId);
        var sender = client is null ? "a client" : $"client {client}";
        var finding = $"sent the header {KeyNames.ExpectedVersion}, but topic {partition.Topic} has no key index. If the header is "
            + $"a condition, run `actorbroker topics alter {partition.Topic} --config {KeyNames.Index}=true`; otherwise rename it";
        var cause = $"{sender} {finding}";
        trash.Tell(new RecordsUnchecked(partition.Topic, $"a client {finding}"), ActorRefs.NoSender);
        log.Warning("{0}: a condition is not checked: {1}", partition, cause);
        events?.Add(new CausalEvent(EventKinds.KeyIndex, $"node {events.Node} did not check a condition in {partition}", cause)
        {
            Client = client,
            Partitions = [partition],
            Nodes = [events.Node.Value],
        });
    }

    private static bool HasCondition(BatchView batch)
    {
        using var records = new RecordReader(batch);
        foreach (var record in records)
        {
            if (VersionHeaders.Expected(record) != VersionHeaders.Absent)
            {
                return true;
            }
        }

        return false;
    }
}
