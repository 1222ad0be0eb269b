using ActorBroker.Messages;

namespace ActorBroker.Client.Links;

/// <summary>The promotion of one topic: its steps, and what they found.</summary>
/// <param name="original">Null if the source does not have the topic that was copied, or is unreachable.</param>
internal sealed class TopicPromotion(BrokerAdmin source, BrokerAdmin target, TopicSnapshot? original, TopicSnapshot copy)
{
    /// <summary>An unreachable source may have held elections that the link has not seen.</summary>
    private const int UnseenEpochs = 1000;

    private readonly string _token = TokenOf(copy);
    private long[] _ends = [];
    private int _epoch;

    public string Name => copy.Name;

    /// <summary>Why the topic was not promoted, or null.</summary>
    public string? Failure { get; set; }

    public List<string> Notes { get; } = [];

    /// <summary>The source's end offsets; null if they are unknown.</summary>
    public long[]? SourceEnds { get; private set; }

    /// <summary>The end offsets of the copy when the link was fenced.</summary>
    public Dictionary<TopicPartition, long> CopiedEnds { get; } = [];

    public long AbortedTransactions => _ends.Sum() - CopiedEnds.Values.Sum();

    private TopicSnapshot Original => original ?? throw new LinkException(
        "the source no longer has the topic that was copied: add --force to promote the copy as it is");

    /// <summary>The token of the link, also after an interrupted promotion has fenced it.</summary>
    public static string TokenOf(TopicSnapshot copy) => copy.IsPromoting ? copy.Token[..^LinkNames.PromotingSuffix.Length] : copy.Token;

    public async Task ReadSourceEndsAsync(CancellationToken ct) =>
        SourceEnds = await OffsetsAsync(source, Original, OffsetSpec.ConfirmedLatest, ct);

    public async Task<bool> HasOpenTransactionsAsync(CancellationToken ct)
    {
        await ReadSourceEndsAsync(ct);
        return (await StableEndsAsync(source, Original, ct)).Zip(SourceEnds!).Any(ends => ends.First < ends.Second);
    }

    public async Task RequireQuietAsync(CancellationToken ct)
    {
        var written = (await OffsetsAsync(source, Original, OffsetSpec.ConfirmedLatest, ct)).Sum() - SourceEnds!.Sum();
        if (written != 0)
        {
            await UnfenceAsync(ct);
            throw new LinkException(
                $"producers are still writing to it at the source ({Words.Count(written, "new offset")}): stop them first");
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
    public async Task VerifyAsync(long count, CancellationToken ct)
    {
        const string Remedy = "delete the topic here to copy it again, or add --force";
        if (copy.Partitions.Length < Original.Partitions.Length)
        {
            throw new LinkException("the link has not added the source's new partitions yet: repeat the command");
        }

        var ends = await OffsetsAsync(target, copy, OffsetSpec.ConfirmedLatest, ct);
        var (stableHere, stableThere) = (await StableEndsAsync(target, copy, ct), await StableEndsAsync(source, Original, ct));
        await RequireQuietAsync(ct);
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
            if (await new LogComparison(source, target, partition).FindDifferenceAsync(end, count, missing, ct) is { } offset)
            {
                throw new LinkException($"the record at offset {offset} of {partition} differs from the source's: {Remedy}");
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
        var sourceEpoch = SourceEnds is null ? copy.EpochMax + UnseenEpochs
            : (await source.DescribeTopicsAsync([Name], ct: ct))[0].Partitions.Max(partition => partition.Epoch.Value);
        _epoch = Math.Max(sourceEpoch, copy.EpochMax) + 1;
        await SetTokenAsync(_token + LinkNames.PromotingSuffix, ct);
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

        var sourceId = Guid.TryParse(_token.Split('/')[^1], out var id) ? id : Guid.Empty;
        var promotion = new LinkPromotion(copy.Description.Id, sourceId, _epoch, _ends);
        await target.AlterConfigsAsync(
            Name, new Dictionary<string, string> { [LinkNames.Promotion] = $"{promotion}" }, [LinkNames.Source], ct: ct);
    }

    private static async Task<long[]> OffsetsAsync(BrokerAdmin admin, TopicSnapshot topic, OffsetSpec spec, CancellationToken ct)
    {
        var offsets = await admin.OffsetsAsync(topic.Partitions, spec, ct: ct);
        return Array.ConvertAll(topic.Partitions, partition => offsets[partition].Offset.Value);
    }

    private static Task<long[]> StableEndsAsync(BrokerAdmin admin, TopicSnapshot topic, CancellationToken ct) =>
        OffsetsAsync(admin, topic, OffsetSpec.ConfirmedLatest with { IsolationLevel = IsolationLevel.ReadCommitted }, ct);

    /// <summary>Lets the link continue, if this promotion or an interrupted one has fenced it.</summary>
    private Task UnfenceAsync(CancellationToken ct) =>
        copy.IsPromoting || CopiedEnds.Count > 0 ? SetTokenAsync(_token, ct) : Task.CompletedTask;

    private async Task SetTokenAsync(string token, CancellationToken ct)
    {
        var configs = await target.DescribeConfigsAsync(Name, ct: ct);
        if (!configs.Any(entry => entry is { Name: LinkNames.Source, Value.Length: > 0 }))
        {
            throw new LinkException("another command has promoted it in the meantime");
        }

        await target.AlterConfigsAsync(Name, new Dictionary<string, string> { [LinkNames.Source] = token }, ct: ct);
    }

    private async Task<long[]> ForPartitionsAsync(Func<CopyTarget, int, Task<long>> step)
    {
        const int AtOnce = 32;
        List<long> ends = [];
        foreach (var some in copy.Partitions.Chunk(AtOnce))
        {
            ends.AddRange(await Task.WhenAll(some.Select(partition => step(
                new CopyTarget(target, partition, _token + LinkNames.PromotingSuffix) { EpochMin = _epoch }, partition.Partition))));
        }

        return [.. ends];
    }
}
