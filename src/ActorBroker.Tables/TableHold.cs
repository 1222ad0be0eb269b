using ActorBroker.Client;

namespace ActorBroker.Tables;

/// <summary>Stores in the topic's settings how far the table has got. Retention deletes only the records before those offsets, and an
/// erasure before them has left the table's files.</summary>
/// <remarks>A fenced worker can only set older offsets, which retain more.</remarks>
internal sealed class TableHold(BrokerAdmin admin, TimeProvider clock)
{
    /// <summary>The offsets are raised only once in this many commit intervals, because that changes the cluster's metadata.</summary>
    private const int IntervalsPerRelease = 5;

    private long? _storedAt;

    /// <summary>Makes the next call store its offsets, because a user may be waiting for an erasure.</summary>
    public bool IsUrgent { get; set; }

    /// <summary>Whether the stored offsets are beyond all these erasures.</summary>
    public static bool HasPassed(TableOptions options, Dictionary<int, long>? erasures) =>
        (erasures ?? []).All(last => last.Key >= TableNames.PartitionsMax || Stored(options).ElementAtOrDefault(last.Key) > last.Value);

    /// <summary>Lower offsets, as after a reset, are stored at once, before the table reads any record.</summary>
    public async Task StoreAsync(string topic, TableOptions options, long[] offsets, CancellationToken ct)
    {
        var isDue = _storedAt is not { } last || clock.GetElapsedTime(last) >= IntervalsPerRelease * options.CommitInterval;
        var isLower = TableTail.LagOf(offsets, Stored(options)) > 0;
        var text = offsets is [] ? "" : $"{options.TopicId:N}/{string.Join(',', offsets.Take(TableNames.PartitionsMax))}";
        if (text != options.ReleasedOffsets && (IsUrgent || (options.IsEnabled && (isDue || isLower))))
        {
            await admin.AlterConfigsAsync(topic, new Dictionary<string, string> { [TableNames.Offsets] = text }, ct: ct);
            _storedAt = clock.GetTimestamp();
        }

        IsUrgent = false;
    }

    private static long[] Stored(TableOptions options) => TableNames.ParseHold(options.ReleasedOffsets, options.TopicId);
}
