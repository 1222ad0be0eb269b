using ActorBroker.Kafka.Messages;

namespace ActorBroker.Sessions.Fetching;

/// <summary>Identifies a fetched partition: by topic name, or by topic ID from Fetch version 13.</summary>
internal readonly record struct FetchKey(string Topic, Guid TopicId, int Partition);

/// <summary>A fetched partition: the consumer's position and the offsets last sent to it.</summary>
internal sealed class FetchedPartition(FetchKey key, FetchRequest.FetchPartition wanted)
{
    private long _highWatermark = -1;
    private long _logStart = -1;
    private long _lastStable = -1;

    public FetchKey Key => key;

    /// <summary>The consumer's latest fetch parameters.</summary>
    public FetchRequest.FetchPartition Wanted { get; set; } = wanted;

    /// <summary>The last response had records, so other partitions go first next time.</summary>
    public bool HadRecords { get; private set; }

    public static List<FetchedPartition> AllOf(FetchRequest request)
    {
        var all = new List<FetchedPartition>();
        foreach (var topic in request.Topics)
        {
            foreach (var partition in topic.Partitions)
            {
                all.Add(new FetchedPartition(new FetchKey(topic.Topic, topic.TopicId, partition.Partition), partition));
            }
        }

        return all;
    }

    /// <summary>Records the state in a response.</summary>
    /// <returns>Whether the partition must be included in an incremental response.</returns>
    public bool Update(FetchResponse.PartitionData response)
    {
        HadRecords = response.Records is { Length: > 0 };
        var hasChanged = HadRecords || response.ErrorCode != 0 || response.PreferredReadReplica >= 0
            || response.HighWatermark != _highWatermark || response.LogStartOffset != _logStart || response.LastStableOffset != _lastStable;
        _highWatermark = response.ErrorCode == 0 ? response.HighWatermark : -1;    // forces an update once the error clears
        (_logStart, _lastStable) = (response.LogStartOffset, response.LastStableOffset);
        return hasChanged;
    }
}
