using System.Runtime.CompilerServices;
using ActorBroker.Client.DeadLetters;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Client;

/// <summary>Dead-letter operations of <see cref="BrokerAdmin"/>, for groups (<c>GROUP.dead-letters</c>), share groups
/// (<c>dlq.GROUP</c>), streams and connectors (<c>NAME-dead-letters</c>).</summary>
/// <remarks>The options' timeout applies per request. A missing topic throws <see cref="UnknownTopicOrPartitionException"/>.</remarks>
public static class DeadLetterAdmin
{
    /// <summary>Maximum number of dead letters counted per topic.</summary>
    public const int CountedMax = 100_000;

    private const int TopicsAtOnce = 16;
    private const int ReasonLengthMax = 200;

    /// <summary>Whether the name is that of a dead-letter topic.</summary>
    public static bool IsDeadLetterTopic(string topic) =>
        ReplayTopicOf(topic) is not null || topic.EndsWith(InternalNames.DeadLettersSuffix, StringComparison.Ordinal);

    /// <summary>The default replay target: the group's retry topic, which other groups do not read.</summary>
    /// <returns>Null if the topic is not a group's dead-letter topic.</returns>
    public static string? ReplayTopicOf(string topic) =>
        topic.EndsWith(RetryTopics.DeadLettersSuffix, StringComparison.Ordinal)
            ? RetryTopics.RetryOf(topic[..^RetryTopics.DeadLettersSuffix.Length])
            : null;

    /// <summary>The topics with dead letters that the caller may read, by name, and how many each has.</summary>
    public static async Task<IReadOnlyList<DeadLetterTopic>> ListDeadLetterTopicsAsync(
        this BrokerAdmin admin, CancellationToken ct = default)
    {
        List<DeadLetterTopic?> found = [];
        var topics = await admin.ListTopicsAsync(ct: ct).ConfigureAwait(false);
        var ofShareGroups = await FindShareGroupDeadLetterTopicsAsync(admin, topics, ct).ConfigureAwait(false);
        foreach (var some in topics.Where(topic => IsDeadLetterTopic(topic.Name) || ofShareGroups.Contains(topic.Name)).Chunk(TopicsAtOnce))
        {
            found.AddRange(await Task.WhenAll(some.Select(topic => CountAsync(admin, topic, ct))).ConfigureAwait(false));
        }

        return [.. found.OfType<DeadLetterTopic>()];
    }

    /// <summary>Reads dead letters lazily, by partition and offset, up to the topic's current end.</summary>
    /// <param name="filter">Null: all that were not replayed.</param>
    public static async IAsyncEnumerable<DeadLetter> ReadDeadLettersAsync(
        this BrokerAdmin admin, string topic, DeadLetterFilter? filter = null, [EnumeratorCancellation] CancellationToken ct = default)
    {
        var described = await DescribeAsync(admin, topic, ct).ConfigureAwait(false);
        await foreach (var page in PagesAsync(admin, described, filter ?? new DeadLetterFilter(), marks: null, ct).ConfigureAwait(false))
        {
            foreach (var (letter, _) in page.Where(each => each.Fits)) yield return letter;
        }
    }

    /// <summary>Reads one dead letter, whether replayed or not.</summary>
    /// <returns>Null if there is none at that offset.</returns>
    public static async Task<DeadLetter?> FindDeadLetterAsync(
        this BrokerAdmin admin, string topic, DeadLetterId id, CancellationToken ct = default) =>
        await admin.ReadDeadLettersAsync(topic, new DeadLetterFilter { Ids = [id], WithReplayed = true }, ct)
            .FirstOrDefaultAsync(ct).ConfigureAwait(false);

    /// <summary>Whether a connector's dead letters begin with a change of a database. Its only target is the table's topic, where it would
    /// undo the later changes of its row.</summary>
    internal static async Task<bool> HasDatabaseChangesAsync(this BrokerAdmin admin, string topic, CancellationToken ct) =>
        topic.EndsWith(InternalNames.DeadLettersSuffix, StringComparison.Ordinal) && ReplayTopicOf(topic) is null
        && await admin.ReadDeadLettersAsync(topic, ct: ct).FirstOrDefaultAsync(ct).ConfigureAwait(false) is { } first
        && first.Headers.Any(header => header.Key == InternalNames.ChangeColumnsHeader);

    /// <summary>Counts the first <see cref="CountedMax"/> matching dead letters by reason, most frequent first.</summary>
    /// <param name="filter">Null: all that were not replayed.</param>
    public static async Task<IReadOnlyList<DeadLetterReason>> DeadLetterReasonsAsync(
        this BrokerAdmin admin, string topic, DeadLetterFilter? filter = null, CancellationToken ct = default)
    {
        Dictionary<string, DeadLetterReason> reasons = [];
        await foreach (var letter in admin.ReadDeadLettersAsync(topic, filter, ct).Take(CountedMax).ConfigureAwait(false))
        {
            var text = CountedReasonOf(letter);
            var before = reasons.GetValueOrDefault(text);
            reasons[text] = new DeadLetterReason(
                text, (before?.Count ?? 0) + 1, before?.Last > letter.Time ? before.Last : letter.Time ?? before?.Last);
        }

        return [.. reasons.Values.OrderByDescending(reason => reason.Count).ThenBy(reason => reason.Reason, StringComparer.Ordinal)];
    }

    /// <summary>Replays the existing dead letters and marks them as replayed; they stay in their topic. Repeating a cancelled or refused
    /// call resumes it, and sends nothing twice.</summary>
    /// <param name="filter">Null: all that were not replayed.</param>
    /// <param name="to">The target topic, all of whose consumers receive the records. Default: <see cref="ReplayTopicOf"/>, with the
    /// attempts reset. A share group's dead letters return to the topics that they came from, unless other groups read those too.</param>
    /// <param name="progress">Receives the number replayed so far.</param>
    /// <returns>How many were replayed.</returns>
    /// <exception cref="ArgumentException">The target is the dead-letter topic itself, or none is given and there is no
    /// default.</exception>
    /// <exception cref="BrokerException">Another replay of these dead letters is running, in any process. Or the last one was killed, and
    /// may have sent some without marking them; the next call sends those again.</exception>
    public static async Task<long> ReplayDeadLettersAsync(
        this BrokerAdmin admin, string topic, DeadLetterFilter? filter = null, string? to = null, IProgress<long>? progress = null,
        CancellationToken ct = default) =>
        (await admin.ReplaySomeAsync(topic, filter ?? new DeadLetterFilter(), to, long.MaxValue, progress, ct).ConfigureAwait(false)).Count;

    /// <summary>Replays the given dead letter. The caller may pass a modified copy, such as <c>letter with { Value = corrected }</c>; the
    /// stored dead letter stays unchanged. One that was replayed before is refused, unless its <see cref="DeadLetter.IsReplayed"/> shows
    /// that the caller knows that.</summary>
    /// <inheritdoc cref="ReplayDeadLettersAsync" path="/param[@name='to']|/exception"/>
    public static async Task ReplayDeadLetterAsync(
        this BrokerAdmin admin, DeadLetter letter, string? to = null, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(letter);
        var replay = await DeadLetterReplay.BeginAsync(
            admin, await DescribeAsync(admin, letter.Topic, ct).ConfigureAwait(false), to, ct).ConfigureAwait(false);
        await using var claim = replay.Claim.ConfigureAwait(false);
        if ((await replay.Claim.TakeAsync(letter.Id, ct).ConfigureAwait(false)).Has(letter.Id) && !letter.IsReplayed)
        {
            throw new BrokerException(SessionError.InvalidRequest,
                $"Dead letter {letter.Id} of {letter.Topic} has been replayed since it was read. To send it once more, read it again.");
        }

        await replay.SendAsync([(letter, true)], ct).ConfigureAwait(false);
    }

    /// <summary>As <see cref="ReplayDeadLettersAsync"/>, but sends no more than a user has confirmed.</summary>
    /// <returns>How many were replayed, and the last of them if the limit was reached.</returns>
    internal static async Task<(long Count, DeadLetterId? StoppedAt)> ReplaySomeAsync(
        this BrokerAdmin admin, string topic, DeadLetterFilter filter, string? to, long limit, IProgress<long>? progress,
        CancellationToken ct)
    {
        var described = await DescribeAsync(admin, topic, ct).ConfigureAwait(false);
        var replay = await DeadLetterReplay.BeginAsync(admin, described, to, ct).ConfigureAwait(false);
        await using var claim = replay.Claim.ConfigureAwait(false);
        var marks = await replay.Claim.TakeAsync(only: null, ct).ConfigureAwait(false);
        await foreach (var page in PagesAsync(admin, described, filter, marks, ct).ConfigureAwait(false))
        {
            var left = limit - replay.Count;
            (DeadLetter Letter, bool Fits)[] allowed = [.. page.TakeWhile(each => left > 0 && (!each.Fits || --left >= 0))];
            try
            {
                await replay.SendAsync(allowed, ct).ConfigureAwait(false);
            }
            finally
            {
                progress?.Report(replay.Count);    // also a part of a page
            }

            if (replay.Count == limit) return (limit, allowed.LastOrDefault().Letter?.Id);
        }

        return (replay.Count, null);
    }

    /// <summary>Counts the first matching dead letters by <see cref="DeadLetter.ReturnTopic"/>, most frequent first.</summary>
    internal static async Task<DeadLetterOrigin[]> DeadLetterOriginsAsync(
        this BrokerAdmin admin, string topic, DeadLetterFilter filter, int countedMax, CancellationToken ct) =>
        await admin.ReadDeadLettersAsync(topic, filter, ct).Take(countedMax).CountBy(letter => letter.ReturnTopic ?? "")
            .OrderByDescending(each => each.Value).ThenBy(each => each.Key, StringComparer.Ordinal)
            .Select(each => new DeadLetterOrigin(each.Key.Length > 0 ? each.Key : null, each.Value)).ToArrayAsync(ct).ConfigureAwait(false);

    /// <summary>The truncated reason by which dead letters are counted and filtered.</summary>
    internal static string CountedReasonOf(DeadLetter letter) =>
        letter.Reason is { Length: > ReasonLengthMax } much ? much[..ReasonLengthMax] : letter.Reason ?? "";

    internal static async Task<TopicDescription> DescribeAsync(BrokerAdmin admin, string topic, CancellationToken ct) =>
        (await admin.DescribeTopicsAsync([topic], ct: ct).ConfigureAwait(false))[0];

    /// <summary>Finds the dead-letter topics of share groups. An application's topic may also have Kafka's default prefix, <c>dlq.</c>, so
    /// only those whose settings accept dead letters count.</summary>
    private static async Task<HashSet<string>> FindShareGroupDeadLetterTopicsAsync(
        BrokerAdmin admin, IEnumerable<TopicDescription> all, CancellationToken ct)
    {
        const string Prefix = ShareDeadLetterTopics.Prefix;
        string[] names = [.. all.Select(topic => topic.Name).Where(name => name.StartsWith(Prefix, StringComparison.Ordinal))];
        return names.Length == 0 ? [] :
        [
            .. from topic in await admin.DescribeConfigsAsync(names, ct: ct).ConfigureAwait(false)
               from setting in topic.Value
               where setting.Name == ShareSettingNames.AcceptsDeadLetters && bool.TryParse(setting.Value, out var accepts) && accepts
               select topic.Key,
        ];
    }

    /// <returns>Null if the topic was deleted, or the caller may not read it.</returns>
    private static async Task<DeadLetterTopic?> CountAsync(BrokerAdmin admin, TopicDescription topic, CancellationToken ct)
    {
        var (open, replayed) = (0, 0);
        try
        {
            await foreach (var page in PagesAsync(admin, topic, new DeadLetterFilter(), marks: null, ct).ConfigureAwait(false))
            {
                if (open + replayed >= CountedMax) return new DeadLetterTopic(topic.Name, open, replayed, HasMore: true);
                open += page.Count(each => each.Fits);
                replayed += page.Count(each => !each.Fits);
            }
        }
        catch (BrokerException refused) when (refused.Error is SessionError.UnknownTopicOrPartition or SessionError.NotAllowed)
        {
            return null;
        }

        return new DeadLetterTopic(topic.Name, open, replayed, HasMore: false);
    }

    /// <summary>Yields runs of consecutive dead letters of a partition, each with whether it matches the filter.</summary>
    /// <param name="marks">Null: they are read when the first dead letter needs them.</param>
    private static async IAsyncEnumerable<IReadOnlyList<(DeadLetter Letter, bool Fits)>> PagesAsync(
        BrokerAdmin admin, TopicDescription topic, DeadLetterFilter filter, ReplayMarks? marks,
        [EnumeratorCancellation] CancellationToken ct)
    {
        TopicPartition[] partitions = [.. topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition.Number))];
        var ends = await admin.OffsetsAsync(
            partitions, OffsetSpec.CommittedEnd, ct: ct).ConfigureAwait(false);
        var ids = filter.Ids?.ToHashSet();
        foreach (var partition in partitions)
        {
            var (from, end) = RangeOf(filter, partition.Partition, ends[partition].Offset);
            await foreach (var records in admin.ReadRangesAsync(new PartitionBatches(admin, partition), from, end, ct).ConfigureAwait(
                false))
            {
                marks ??= await ReplayMarks.ReadAsync(admin, topic, ct).ConfigureAwait(false);
                yield return [.. records.Select(DeadLetter.Of).Select(letter => letter with { IsReplayed = marks.Has(letter.Id) })
                    .Select(letter => (letter, filter.Matches(letter) && ids?.Contains(letter.Id) != false))];
            }
        }
    }

    /// <summary>The offset range of a partition that can contain matches.</summary>
    private static (Offset From, Offset End) RangeOf(DeadLetterFilter filter, int partition, Offset end)
    {
        var from = Offset.Zero;
        if (filter.After is { } after && after.Partition >= partition)
        {
            from = after.Partition == partition && after.Offset < end ? after.Offset + 1 : end;
        }

        if (filter.Ids is null) return (from, end);
        Offset[] named = [.. filter.Ids.Where(id => id.Partition == partition && id.Offset < end).Select(id => id.Offset)];
        return named.Length == 0 ? (end, end) : (Offset.Max(from, named.Min()), named.Max() + 1);
    }
}
