using ActorBroker.Messages;

namespace ActorBroker.Client.Links;

/// <summary>The steps that turn one topic from a cluster link's read-only copy into a writable topic, and their results.</summary>
/// <param name="original">Null if the source does not have the topic that was copied, or is unreachable.</param>
internal sealed class TopicPromotion(BrokerAdmin source, BrokerAdmin target, TopicSnapshot? original, TopicSnapshot copy)
{
    /// <summary>Added to the copy's leader epoch if the source is unreachable, because the source may have reached higher epochs than the
    /// link has seen.</summary>
    private const int EpochMargin = 1000;

    private readonly string _linkSourceId = LinkSourceIdOf(copy);
    private long[] _ends = [];
    private int _epoch;
    private bool _isOpening;

    public string Name => copy.Name;

    /// <summary>Why the topic was not promoted, or null.</summary>
    public string? Failure { get; set; }

    /// <summary>Whether this promotion may have blocked (fenced) the link's writes to the topic, and has since neither made the topic
    /// writable for clients nor unblocked the link.</summary>
    public bool IsFenced { get; private set; }

    public List<string> Notes { get; } = [];

    /// <summary>The source's end offsets; null if they are unknown.</summary>
    public long[]? SourceEnds { get; private set; }

    /// <summary>The end offsets of the copy when the link was fenced.</summary>
    public Dictionary<TopicPartition, long> CopiedEnds { get; } = [];

    public long AbortedTransactions => _ends.Sum() - CopiedEnds.Values.Sum();

    private TopicSnapshot Original => original ?? throw new LinkException(
        "the source no longer has the topic that was copied: add --force to promote the copy as it is");

    /// <summary>The ID with which the link may write to the topic, without the suffix that an interrupted promotion added to fence
    /// it.</summary>
    public static string LinkSourceIdOf(TopicSnapshot copy) =>
        copy.IsPromoting ? copy.LinkSourceId[..^LinkNames.PromotingSuffix.Length] : copy.LinkSourceId;

    public async Task ReadSourceEndsAsync(CancellationToken ct) =>
        SourceEnds = await OffsetsAsync(source, Original, OffsetSpec.ConfirmedLatest, ct);

    public async Task<bool> HasOpenTransactionsAsync(CancellationToken ct)
    {
        await ReadSourceEndsAsync(ct);
        return (await StableEndsAsync(source, Original, ct)).Zip(SourceEnds!).Any(ends => ends.First < ends.Second);
    }

    public async Task RequireIdleSourceAsync(CancellationToken ct)
    {
        var written = (await OffsetsAsync(source, Original, OffsetSpec.ConfirmedLatest, ct)).Sum() - SourceEnds!.Sum();
        if (written != 0)
        {
            await UnfenceAsync(ct);
            throw new LinkException(
                $"producers are still writing to it at the source ({MessageFormat.Count(written, "new offset")}): stop them first");
        }
    }

    public async Task<long> MeasureLagAsync(CancellationToken ct)
    {
        var ends = await OffsetsAsync(target, copy, OffsetSpec.ConfirmedLatest, ct);
        var lag = SourceEnds!.Select((end, number) => Math.Max(0, end - ends.ElementAtOrDefault(number))).Sum();
        if (lag > 0)
        {
            await UnfenceAsync(ct);
        }

        return lag;
    }

    /// <param name="count">How many of each partition's last offsets are compared.</param>
    /// <param name="status">The link's last status, which has the offsets up to which the link has already compared compacted topics with
    /// the source.</param>
    public async Task VerifyAsync(long count, IReadOnlyDictionary<string, string> status, CancellationToken ct)
    {
        const string Remedy = "delete the topic here to copy it again, or add --force";
        if (copy.Partitions.Length < Original.Partitions.Length)
        {
            throw new LinkException("the link has not added the source's new partitions yet: repeat the command");
        }

        var ends = await OffsetsAsync(target, copy, OffsetSpec.ConfirmedLatest, ct);
        var (stableHere, stableThere) = (await StableEndsAsync(target, copy, ct), await StableEndsAsync(source, Original, ct));
        await RequireIdleSourceAsync(ct);
        foreach (var (number, partition) in Original.Partitions.Index())
        {
            // An interrupted promotion may have appended abort markers.
            var end = SourceEnds![number];
            if (ends[number] != end && !(copy.IsPromoting && stableThere[number] < end))
            {
                throw new LinkException($"{partition} ends at offset {ends[number]} here, and at {end} at the source: {Remedy}");
            }

            if (stableHere[number] < end && stableThere[number] == end)
            {
                throw new LinkException($"{partition} lacks the marker of the transaction at offset {stableHere[number]}: {Remedy}");
            }

            var missing = Original.IsCompacted || copy.IsCompacted ? MissingRecords.MayBeCompacted : MissingRecords.Differ;
            var comparison = new LogComparison(source, target, partition) { Erased = new(source, target, Original, partition) };
            if (await comparison.FindDifferenceAsync(end, count, missing, ct) is { } offset)
            {
                throw new LinkException($"the record at offset {offset} of {partition} differs from the source's: {Remedy}");
            }

            if (Original.IsCompacted)
            {
                await new CompactionCheck(source, target, Original, partition)
                    .RunAsync(CompactionAudit.CheckedOffsetIn(status, copy, number), end, ct);
            }
        }

        var lengths = SourceEnds!.Zip(await OffsetsAsync(source, Original, OffsetSpec.Earliest, ct), (end, start) => end - start).ToList();
        var (compared, total) = (lengths.Sum(length => Math.Min(length, count)), lengths.Sum());
        Notes.Add(compared == total ? "all checksums match"
            : $"checksums compared for only the last {compared} of {total} offsets (--verify)");
        Notes.AddRange(await new SettingsSync(target).SyncAsync(Original, copy, ct));
    }

    /// <summary>Stops the link's writes, and moves every leader to an epoch that no consumer has seen in either cluster.</summary>
    public async Task FenceAsync(CancellationToken ct)
    {
        var starts = SourceEnds is null ? [] : await OffsetsAsync(source, Original, OffsetSpec.Earliest, ct);
        var sourceEpoch = SourceEnds is null ? copy.EpochMax + EpochMargin
            : (await source.DescribeTopicsAsync([Name], ct: ct))[0].Partitions.Max(partition => partition.Epoch.Value);
        _epoch = Math.Max(sourceEpoch, copy.EpochMax) + 1;
        IsFenced = true;
        await SetLinkSourceIdAsync(_linkSourceId + LinkNames.PromotingSuffix, ct);
        var ends = await ForPartitionsAsync((each, number) => each.WriteAsync(CopySlice.None, starts.ElementAtOrDefault(number), ct));
        foreach (var (partition, end) in copy.Partitions.Zip(ends))
        {
            CopiedEnds[partition] = end;
        }
    }

    /// <summary>Aborts the open transactions, whose coordinator is in the other cluster, and makes the topic writable.</summary>
    public async Task OpenAsync(CancellationToken ct)
    {
        _ends = await ForPartitionsAsync((each, number) => each.AbortOpenAsync(CopiedEnds[copy.Partitions[number]], long.MaxValue, ct));
        if ((await target.DescribeTopicsAsync([Name], ct: ct))[0].Partitions.Length != _ends.Length)
        {
            throw new LinkException("partitions were added during the promotion: repeat the command");
        }

        var sourceId = Guid.TryParse(_linkSourceId.Split('/')[^1], out var id) ? id : Guid.Empty;
        var promotion = new LinkPromotion(copy.Description.Id, sourceId, _epoch, _ends);
        _isOpening = true;
        await target.AlterConfigsAsync(
            Name, new Dictionary<string, string> { [LinkNames.Promotion] = $"{promotion}" }, [LinkNames.Source], ct: ct);
        IsFenced = false;
    }

    /// <summary>Lets the link continue, unless the topic may already be writable for clients, or has abort markers that the source
    /// lacks.</summary>
    public async Task TryUndoAsync(CancellationToken ct)
    {
        if (!_isOpening && !copy.IsPromoting && (CopiedEnds.Count == 0
            || (await OffsetsAsync(target, copy, OffsetSpec.ConfirmedLatest, ct)).Sum() == CopiedEnds.Values.Sum()))
        {
            await UnfenceAsync(ct);
        }
    }

    /// <summary>Lets the link continue, if this promotion or an interrupted one has fenced it.</summary>
    public async Task UnfenceAsync(CancellationToken ct)
    {
        if (copy.IsPromoting || IsFenced)
        {
            await SetLinkSourceIdAsync(_linkSourceId, ct);
            IsFenced = false;
        }
    }

    private static async Task<long[]> OffsetsAsync(BrokerAdmin admin, TopicSnapshot topic, OffsetSpec spec, CancellationToken ct)
    {
        var offsets = await admin.OffsetsAsync(topic.Partitions, spec, ct: ct);
        return Array.ConvertAll(topic.Partitions, partition => offsets[partition].Offset.Value);
    }

    private static Task<long[]> StableEndsAsync(BrokerAdmin admin, TopicSnapshot topic, CancellationToken ct) =>
        OffsetsAsync(admin, topic, OffsetSpec.ConfirmedLatest with { IsolationLevel = IsolationLevel.ReadCommitted }, ct);

    private async Task SetLinkSourceIdAsync(string token, CancellationToken ct)
    {
        var configs = await target.DescribeConfigsAsync(Name, ct: ct);
        if (!configs.Any(entry => entry is { Name: LinkNames.Source, Value.Length: > 0 }))
        {
            IsFenced = false;
            throw new LinkException("another command has promoted it in the meantime");
        }

        await target.AlterConfigsAsync(Name, new Dictionary<string, string> { [LinkNames.Source] = token }, ct: ct);
    }

    private async Task<long[]> ForPartitionsAsync(Func<CopyTarget, int, Task<long>> step)
    {
        const int ConcurrencyMax = 32;
        List<long> ends = [];
        foreach (var some in copy.Partitions.Chunk(ConcurrencyMax))
        {
            ends.AddRange(await Task.WhenAll(some.Select(partition => step(
                new CopyTarget(target, partition, _linkSourceId + LinkNames.PromotingSuffix) { EpochMin = _epoch }, partition.Partition))));
        }

        return [.. ends];
    }
}
