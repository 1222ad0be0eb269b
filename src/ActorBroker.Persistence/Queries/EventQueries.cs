using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Persistence.Journal;
using ActorBroker.Persistence.Storage;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;

namespace ActorBroker.Persistence.Queries;

/// <summary>The queries of a journal. Those by persistence ID use the key index; the others consume the events topic.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class EventQueries
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter _warnings;
    private readonly EventLog _log;
    private readonly EventAdapters _adapters;
    private readonly TimeSpan _refreshInterval;
    private readonly TimeProvider _clock;

    public EventQueries(ExtendedActorSystem system, Config config)
    {
        var (plugin, persistence) = (config.GetString("write-plugin"), Akka.Persistence.Persistence.Instance.Apply(system));
        var all = system.Settings.Config;
        _warnings = Logging.GetLogger(system, typeof(EventQueries));
        _clock = BrokerClient.Get(system).Admin.Options.Clock;
        _adapters = persistence.AdaptersFor(plugin);
        _log = new EventLog(system, all.GetConfig(plugin).WithFallback(all.GetConfig("akka.persistence.journal-plugin-fallback")));
        _refreshInterval = config.GetTimeSpan("refresh-interval", allowInfinite: false);
        if (_refreshInterval <= TimeSpan.Zero)
        {
            throw new ConfigurationException($"refresh-interval is {_refreshInterval}. Use a positive time, such as 250ms.");
        }
    }

    public IAsyncEnumerable<EventEnvelope> ByPersistenceIdAsync(string persistenceId, long from, long to, bool isLive, CancellationToken ct)
    {
        var (next, highest, source) = (Math.Max(from, 1), -1L, new QueriedTopic(_log.Events));
        return isLive ? ThroughOutagesAsync(ContinueAsync, ct) : ContinueAsync();

        async IAsyncEnumerable<EventEnvelope> ContinueAsync()
        {
            while (next <= to)
            {
                var found = await _log.HighestSequenceNrAsync(persistenceId, ct).ConfigureAwait(false);
                if (isLive && found != highest)
                {
                    await source.OpenAsync(ct).ConfigureAwait(false);
                }

                var last = Math.Min(to, highest = found);
                if (next <= last)
                {
                    await foreach (var (persistent, record) in _log.ReadAsync(persistenceId, next, last, ct).ConfigureAwait(false))
                    {
                        next = persistent.SequenceNr + 1;
                        foreach (var envelope in Adapt(persistent, record, new Sequence(persistent.SequenceNr)))
                        {
                            yield return envelope;
                        }
                    }

                    next = last + 1;
                }
                else if (isLive)
                {
                    await Task.Delay(_refreshInterval, _clock, ct).ConfigureAwait(false);
                }

                if (!isLive)
                {
                    yield break;
                }
            }
        }
    }

    /// <param name="tag">Null for all events.</param>
    public IAsyncEnumerable<EventEnvelope> ByTagAsync(string? tag, Offset? offset, bool isLive, CancellationToken ct)
    {
        long[]? next = null;
        var source = new QueriedTopic(_log.Events);
        return isLive ? ThroughOutagesAsync(ContinueAsync, ct) : ContinueAsync();

        async IAsyncEnumerable<EventEnvelope> ContinueAsync()
        {
            var topic = await source.OpenAsync(ct).ConfigureAwait(false);
            next ??= TopicOffset.StartOf(offset, topic);
            var sequences = new SequenceTracker(_log, topic, await _log.Deletions.ReadAllAsync(ct).ConfigureAwait(false));
            await foreach (var arrived in topic.ScanAsync(next, isLive, ct).ConfigureAwait(false))
            {
                var records = arrived.ConvertAll(consumed => (consumed.Key ?? "", RecordOf(consumed)));
                await sequences.PrepareAsync(records, ct).ConfigureAwait(false);
                foreach (var (persistenceId, record) in records)
                {
                    var isDeleted = !await sequences.AdvanceAsync(persistenceId, record.Version, ct).ConfigureAwait(false);
                    next[record.Partition] = record.Offset + 1;
                    if (!isDeleted && (tag is null || PayloadCodec.Texts(record.Headers, EventHeaders.Tag).Contains(tag))
                        && _log.Codec.Decode(persistenceId, record) is { } persistent)
                    {
                        foreach (var envelope in Adapt(persistent, record, TopicOffset.Of(next, topic.Id)))
                        {
                            yield return envelope;
                        }
                    }
                }
            }
        }
    }

    /// <summary>An entity's first events may have left the topic, so the query remembers a hash of each ID that it has returned.</summary>
    public IAsyncEnumerable<string> PersistenceIdsAsync(bool isLive, CancellationToken ct)
    {
        HashSet<UInt128> seen = [];
        var source = new QueriedTopic(_log.Events);
        return isLive ? ThroughOutagesAsync(ContinueAsync, ct) : ContinueAsync();

        async IAsyncEnumerable<string> ContinueAsync()
        {
            var topic = await source.OpenAsync(ct).ConfigureAwait(false);
            await foreach (var key in topic.ScanKeysAsync(isLive, ct).ConfigureAwait(false))
            {
                if (seen.Add(SequenceTracker.HashOf(key)))
                {
                    yield return key;
                }
            }
        }
    }

    /// <param name="query">Continues after the last item that it has returned.</param>
    private async IAsyncEnumerable<T> ThroughOutagesAsync<T>(Func<IAsyncEnumerable<T>> query, [EnumeratorCancellation] CancellationToken ct)
    {
        while (true)
        {
            var items = query().GetAsyncEnumerator(ct);
            await using var closing = items.ConfigureAwait(false);
            while (true)
            {
                try
                {
                    if (!await items.MoveNextAsync().ConfigureAwait(false))
                    {
                        yield break;
                    }
                }
                catch (BrokerException outage) when (outage.IsRetriable && outage.Error != SessionError.UnknownTopicOrPartition)
                {
                    _warnings.Warning("A live query of {0} is waiting for the broker: {1}", _log.Events.Name, outage.Message);
                    break;
                }

                yield return items.Current;
            }

            await Task.Delay(RetryInterval, _clock, ct).ConfigureAwait(false);
        }
    }

    private static KeyRecord RecordOf(ConsumeResult<string, byte[]> consumed)
    {
        KeyHeader[] headers = [.. consumed.Headers.Select(header => new KeyHeader(header.Key, MemoryOf(header.Value)))];
        return new KeyRecord(
            PayloadCodec.Number(headers, KeyStore.VersionHeader) ?? -1, consumed.Partition, consumed.Offset.Value,
            consumed.Timestamp.GetValueOrDefault(), MemoryOf(consumed.Value), headers);
    }

    /// <summary>The implicit conversion would turn null into an empty value.</summary>
    private static ReadOnlyMemory<byte>? MemoryOf(byte[]? bytes) => bytes is null ? default(ReadOnlyMemory<byte>?) : bytes;

    private IEnumerable<EventEnvelope> Adapt(Persistent persistent, KeyRecord record, Offset offset)
    {
        string[] tags = [.. PayloadCodec.Texts(record.Headers, EventHeaders.Tag)];
        return _adapters.Get(persistent.Payload.GetType()).FromJournal(persistent.Payload, persistent.Manifest).Events.Select(
            adapted => new EventEnvelope(offset, persistent.PersistenceId, persistent.SequenceNr, adapted, persistent.Timestamp, tags));
    }
}
