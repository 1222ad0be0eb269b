using System.Runtime.CompilerServices;
using System.Text;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.DeadLetters;

/// <summary>
/// Records which dead letters were replayed. A log cannot delete single records, so the marks are in the topic <c>NAME.replayed</c>, one
/// record per run of consecutive dead letters. The key is the dead-letter topic's ID, which changes if it is re-created. The value is the
/// run's first and last ID: <c>0@17 0@42</c>. The topic also holds the <see cref="ReplayClaims"/>, under another key.
/// </summary>
internal sealed class ReplayMarks
{
    private readonly List<(DeadLetterId First, DeadLetterId Last)> _runs = [];

    /// <summary>In order, without overlap.</summary>
    public IReadOnlyList<(DeadLetterId First, DeadLetterId Last)> Runs => _runs;

    /// <summary>Marks are tiny and must outlive their dead letters, so their retention is unlimited.</summary>
    public static NewTopic TopicFor(string letters) =>
        new(letters + InternalNames.ReplayedSuffix, Partitions: 1, Configs: new Dictionary<string, string> { ["retention.ms"] = "-1" });

    /// <summary>Reads the marks. Empty if nothing was ever replayed, or the caller may not read them.</summary>
    public static async Task<ReplayMarks> ReadAsync(BrokerAdmin admin, TopicDescription letters, CancellationToken ct)
    {
        List<(DeadLetterId First, DeadLetterId Last)> runs = [];
        try
        {
            await foreach (var record in ReadRecordsAsync(admin, letters, Offset.Zero, ct).ConfigureAwait(false))
            {
                if (RunOf(record, letters) is { } run) runs.Add(run);
            }
        }
        catch (BrokerException none) when (none.Error is SessionError.UnknownTopicOrPartition or SessionError.NotAllowed)
        {
            // Ignoring the error is safe: a replay reads the marks through its claim, which fails if that is not allowed.
        }

        return Merged(runs);
    }

    /// <summary>Reads the topic of the marks up to its end, including all that was acknowledged before the call.</summary>
    public static async IAsyncEnumerable<RawRecord> ReadRecordsAsync(
        BrokerAdmin admin, TopicDescription letters, Offset from, [EnumeratorCancellation] CancellationToken ct)
    {
        var batches = new PartitionBatches(admin, PartitionFor(letters));
        var ends = await admin.OffsetsAsync([batches.Partition], OffsetSpec.ConfirmedLatest, ct: ct).ConfigureAwait(false);
        await foreach (var records in admin.ReadRangesAsync(batches, from, ends[batches.Partition].Offset, ct).ConfigureAwait(false))
        {
            foreach (var record in records) yield return record;
        }
    }

    /// <returns>Null if the record is no mark of these dead letters.</returns>
    public static (DeadLetterId First, DeadLetterId Last)? RunOf(RawRecord record, TopicDescription letters) =>
        record.Key.AsSpan().SequenceEqual(KeyOf(letters))
        && Encoding.UTF8.GetString(record.Value ?? []).Split(' ').Select(DeadLetterId.Parse).ToArray() is [{ } first, { } last]
            ? (first, last)
            : null;

    public static TopicPartition PartitionFor(TopicDescription letters) => new(letters.Name + InternalNames.ReplayedSuffix, 0);

    /// <summary>Buffers the mark for a run in the appender.</summary>
    public static void Write(RecordAppender to, TopicDescription letters, DeadLetterId first, DeadLetterId last, long nowMs) =>
        to.Add(PartitionFor(letters), nowMs, KeyOf(letters), Encoding.UTF8.GetBytes($"{first} {last}"), []);

    public bool Has(DeadLetterId id)
    {
        var (low, high) = (0, _runs.Count - 1);
        while (low <= high)
        {
            var middle = (low + high) / 2;
            if (SortKey(id).CompareTo(SortKey(_runs[middle].First)) < 0) high = middle - 1;
            else if (SortKey(id).CompareTo(SortKey(_runs[middle].Last)) > 0) low = middle + 1;
            else return true;
        }

        return false;
    }

    private static byte[] KeyOf(TopicDescription letters) => Encoding.UTF8.GetBytes($"{letters.Id}");

    private static (int, long) SortKey(DeadLetterId id) => (id.Partition, id.Offset.Value);

    public static ReplayMarks Merged(List<(DeadLetterId First, DeadLetterId Last)> runs)
    {
        var marks = new ReplayMarks();
        foreach (var run in runs.OrderBy(run => SortKey(run.First)))
        {
            if (marks._runs is not [.., var before] || SortKey(run.First).CompareTo(SortKey(before.Last)) > 0) marks._runs.Add(run);
            else if (SortKey(run.Last).CompareTo(SortKey(before.Last)) > 0) marks._runs[^1] = (before.First, run.Last);
        }

        return marks;
    }
}
