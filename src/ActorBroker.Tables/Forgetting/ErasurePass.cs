using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Tables.Forgetting;

/// <summary>Collects the erasures in a range of each partition, and then rewrites the data files that have their rows. Each step is
/// bounded, so that the table goes on committing.</summary>
/// <param name="from">By partition: where the range begins.</param>
internal sealed class ErasurePass(BrokerAdmin admin, TableWriter table, long[] from, long[] ends)
{
    private const int FetchBytes = 4 * ByteSizes.MiB, FetchesPerStep = 16;

    private readonly HashSet<string> _clean = [];
    private long? _firstVersion;

    public long[] Ends => ends;

    /// <summary>By partition: the offset before which the pass has the erasures.</summary>
    public long[] ReadTo { get; } = [.. from];

    public ErasedRows Rows { get; } = new(table.State.RewoundFrom ?? []);

    private bool IsCollected => Rows.IsFull || TableTail.LagOf(ReadTo, ends) == 0;

    /// <returns>Whether the pass has ended.</returns>
    public async Task<bool> StepAsync(string topic, CancellationToken ct)
    {
        if (!IsCollected) await CollectAsync(topic, ct);
        return IsCollected && (Rows.LastOffsets.Count == 0 || await RewriteAsync(ct));
    }

    private async Task CollectAsync(string topic, CancellationToken ct)
    {
        TopicPartition[] behind =
            [.. Enumerable.Range(0, ends.Length).Where(each => ReadTo[each] < ends[each]).Select(each => new TopicPartition(topic, each))];
        var (starts, fetches) = (await admin.OffsetsAsync(behind, OffsetSpec.Earliest, ct: ct), 0);
        foreach (var partition in behind)
        {
            var number = partition.Partition;
            var log = new PartitionBatches(admin, partition) { IsolationLevel = IsolationLevel.ReadUncommitted };
            ReadTo[number] = Math.Clamp(starts[partition].Offset.Value, ReadTo[number], ends[number]);
            while (ReadTo[number] < ends[number])
            {
                if (Rows.IsFull || ++fetches > FetchesPerStep) return;
                var fetched = await log.FetchAsync(new Offset(ReadTo[number]), FetchBytes, LinkNames.WithDelayed, ct: ct);
                ReadTo[number] = Rows.Add(number, fetched.Records.GetValueOrDefault().Span, ReadTo[number], ends[number]);
            }
        }
    }

    /// <returns>Whether no file is left.</returns>
    private async Task<bool> RewriteAsync(CancellationToken ct)
    {
        // A merge may have moved the rows to a newer file. Each step takes all of those, so that new commits cannot outrun the pass.
        _firstVersion ??= table.Folder.NextVersion;
        var byAge = table.DataFiles.Where(IsUnchecked).ToLookup(file => TableFolder.VersionOf(file.Path) < _firstVersion);
        foreach (var file in MergePlan.FirstStepOf(byAge[true]).Concat(byAge[false]))
        {
            var kept = await RecordScan.AnyAsync(table.Folder, file, deletes: null, Rows.Has, ct)
                ? await table.RemoveRowsAsync(file, Rows.Has, ct)
                : file;
            if (kept is not null) _clean.Add(kept.Path);
        }

        return !table.DataFiles.Any(IsUnchecked);
    }

    private bool IsUnchecked(TableFile file) => !_clean.Contains(file.Path);
}
