using System.Collections.Concurrent;
using System.Text;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <param name="FromVersion">Where the history begins, or <see cref="Latest"/>.</param>
/// <param name="RecordsMax">0 asks only for the version.</param>
internal readonly record struct KeyQuery(ReadOnlyMemory<byte> Key, long FromVersion, int RecordsMax)
{
    public const long Latest = 0;
}

/// <summary>A page, with the topic's <c>key.partitioner</c> and partition count.</summary>
internal readonly record struct KeyResponse(KeyPage Page, string Partitioner, int Partitions);

/// <summary>Looks up the keys of one partition. The queries that arrive while a request is in flight share the next one.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class KeyReader(BrokerAdmin admin, TopicPartition partition)
{
    /// <summary>A leader may learn of a new index later than the client that has turned it on.</summary>
    private static readonly TimeSpan SettingKnownWithin = TimeSpan.FromMilliseconds(300);

    private readonly ConcurrentQueue<Lookup> _waiting = new();
    private readonly PartitionBatches _leader = new(admin, partition);
    private readonly string _failure = $"Could not read a key of {partition}";
    private int _count;

    public Task<KeyResponse> ReadAsync(KeyQuery query)
    {
        var lookup = new Lookup(query, admin.Options.Clock.GetTimestamp());
        _waiting.Enqueue(lookup);
        if (Interlocked.Increment(ref _count) == 1)
        {
            _ = RunAsync();
        }

        return lookup.Task;
    }

    private async Task RunAsync()
    {
        for (var left = 1; left > 0;)
        {
            List<Lookup> lookups = [];
            while (lookups.Count < Math.Min(left, KeyNames.LookupsMax) && _waiting.TryDequeue(out var next))
            {
                lookups.Add(next);
            }

            var taken = lookups.Count;
            await ServeAsync(lookups, isShared: true).ConfigureAwait(false);
            left = Interlocked.Add(ref _count, -taken);
        }
    }

    /// <param name="isShared">Other queries wait for this call, so a key that is not ready is retried separately.</param>
    private async Task ServeAsync(List<Lookup> lookups, bool isShared)
    {
        try
        {
            var left = admin.Options.RequestTimeout - admin.Options.Clock.GetElapsedTime(lookups[^1].StartedAt);
            if (left <= TimeSpan.Zero)
            {
                throw new BrokerTimeoutException($"{_failure} within {admin.Options.RequestTimeout.TotalSeconds} s.");
            }

            await (isShared ? _leader : new PartitionBatches(admin, partition))
                .AskLeaderAsync(_failure, (leader, end) => AskAsync(leader, lookups, isShared, end), left, default).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            lookups.ForEach(lookup => lookup.TrySetException(failure));
        }
    }

    private async Task<bool> AskAsync(KafkaConnection leader, List<Lookup> lookups, bool isShared, CancellationToken end)
    {
        var request = new ListOffsetsRequest
        {
            ReplicaId = -1,
            Topics = [new() { Name = partition.Topic, Partitions = lookups.ConvertAll(lookup => RequestOf(lookup.Query)) }],
        };
        var responses = (await admin.Brokers.RequestAsync<ListOffsetsResponse>(leader, request, end).ConfigureAwait(false))
            .Topics[0].Partitions;
        if (responses[0].ErrorCode == (short)Kafka.ErrorCode.InvalidConfig
            && admin.Options.Clock.GetElapsedTime(lookups[0].StartedAt) < SettingKnownWithin)
        {
            throw new BrokerException(SessionError.LeaderNotAvailable, $"{_failure}: {responses[0].KeyResult?.Reason}");
        }

        if (responses.TrueForAll(response => response.ErrorCode != 0) && !(isShared && responses[0].KeyResult?.Reason is not null))
        {
            var code = responses[0].ErrorCode;
            PartitionBatches.ThrowIf(
                code, _failure, responses[0].KeyResult?.Reason ?? KafkaErrors.OfTopic(code.ToSessionError(), "Read on the topic"));
        }

        for (var i = 0; i < lookups.Count; i++)
        {
            if (responses[i].ErrorCode != 0)
            {
                _ = ServeAsync([lookups[i]], isShared: false);
            }
            else
            {
                lookups[i].TrySetResult(ResponseOf(responses[i].KeyResult ?? throw new BrokerException(
                    SessionError.UnsupportedVersion,
                    $"{_failure}: broker {leader.Address} cannot read by key; that needs ActorBroker 1.3.")));
            }
        }

        return true;
    }

    private ListOffsetsRequest.ListOffsetsPartition RequestOf(KeyQuery query) => new()
    {
        PartitionIndex = partition.Partition,
        Timestamp = -1,
        KeyLookup = new() { Key = query.Key, FromVersion = query.FromVersion, RecordsMax = query.RecordsMax },
    };

    private KeyResponse ResponseOf(ListOffsetsResponse.KeyResultData result)
    {
        var records = result.Records.ConvertAll(record => new KeyRecord(
            record.Version, partition.Partition, record.Offset,
            DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(record.Timestamp, -1, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())),
            record.Value, record.Headers.ConvertAll(header => new KeyHeader(Encoding.UTF8.GetString(header.Name.Span), header.Value))));
        var page = new KeyPage(result.Version, records, result.NextVersion > 0 ? result.NextVersion : null)
        {
            ErasedVersion = result.ErasedVersion,
        };
        return new KeyResponse(page, result.Partitioner, result.PartitionCount);
    }

    private sealed class Lookup(KeyQuery query, long startedAt)
        : TaskCompletionSource<KeyResponse>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public KeyQuery Query => query;

        public long StartedAt => startedAt;
    }
}
