using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Client.DeadLetters;

/// <summary>Writes dead letters to the target topic, and only then marks them as replayed (see <c>ReplayMarks</c>), so a marked one has
/// always been written. A <see cref="ReplayClaim"/> keeps other replays from sending the same ones.</summary>
/// <param name="common">The target of all dead letters; null if each returns to its own topic.</param>
internal sealed class DeadLetterReplay(BrokerAdmin admin, TopicDescription letters, TopicDescription? common, ProducerIdentity producer)
{
    private readonly ShareReplayTargets _origins = new(admin, letters.Name);
    private readonly RecordAppender _appender = new(admin, producer);

    /// <summary>The caller takes it before it sends, and disposes of it.</summary>
    public ReplayClaim Claim { get; } = new(admin, letters, producer);

    /// <summary>How many were sent, also after an exception.</summary>
    public long Count { get; private set; }

    /// <exception cref="ArgumentException">There is no topic to replay to.</exception>
    public static async Task<DeadLetterReplay> BeginAsync(BrokerAdmin admin, TopicDescription letters, string? to, CancellationToken ct)
    {
        to ??= DeadLetterAdmin.ReplayTopicOf(letters.Name);
        if (to is null && !await ShareReplayTargets.AppliesToAsync(admin, letters.Name, ct).ConfigureAwait(false))
        {
            throw new ArgumentException(
                $"The dead letters of '{letters.Name}' do not belong to a group, so they have no retry topic: name a target topic.",
                nameof(to));
        }

        if (to == letters.Name)
        {
            throw new ArgumentException(
                $"The dead letters of '{to}' cannot be replayed to the same topic: name another topic.", nameof(to));
        }

        var target = to is null ? null : await DeadLetterAdmin.DescribeAsync(admin, to, ct).ConfigureAwait(false);
        await admin.EnsureTopicAsync(ReplayMarks.TopicFor(letters.Name), ct).ConfigureAwait(false);
        return new DeadLetterReplay(admin, letters, target, await admin.NewProducerAsync(ct: ct).ConfigureAwait(false));
    }

    /// <summary>If it is cancelled or a target refuses a batch, exactly the dead letters that have arrived are marked.</summary>
    /// <param name="page">Consecutive dead letters of a partition. The matching ones are sent.</param>
    public async Task SendAsync(IReadOnlyList<(DeadLetter Letter, bool Fits)> page, CancellationToken ct)
    {
        var nowMs = admin.Options.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var places = new Dictionary<DeadLetterId, (TopicPartition Partition, long Index)>();
        await Claim.KeepAsync().ConfigureAwait(false);
        foreach (var (letter, _) in page.Where(each => each.Fits))
        {
            var target = common ?? await _origins.TargetOfAsync(letter, ct).ConfigureAwait(false);
            var whole = letter.IsReference ? await ResolveAsync(letter, target, ct).ConfigureAwait(false) : letter;
            var partition = new TopicPartition(target.Name, PartitionOf(whole, target));
            places[letter.Id] = (partition, Add(whole, partition, nowMs));
        }

        try
        {
            while (_appender.HasUnsent)
            {
                ct.ThrowIfCancellationRequested();
                await Claim.KeepAsync().ConfigureAwait(false);
                await SendNextBatchesAsync().ConfigureAwait(false);
            }
        }
        finally
        {
            Count += places.Keys.Count(HasArrived);
            await Claim.MarkAsync(RunsOf([.. page.Select(each => each.Letter.Id)], HasArrived)).ConfigureAwait(false);
        }

        bool HasArrived(DeadLetterId id) =>
            places.TryGetValue(id, out var place) && place.Index < _appender.AcknowledgedIn(place.Partition);
    }

    private static IEnumerable<(DeadLetterId First, DeadLetterId Last)> RunsOf(DeadLetterId[] consecutive, Func<DeadLetterId, bool> isIn)
    {
        for (var (first, at) = (0, 0); at < consecutive.Length; at++)
        {
            if (!isIn(consecutive[at])) first = at + 1;
            else if (at + 1 == consecutive.Length || !isIn(consecutive[at + 1])) yield return (consecutive[first], consecutive[at]);
        }
    }

    /// <summary>A write is never cancelled, because it would then be unknown whether it has arrived.</summary>
    private async Task SendNextBatchesAsync()
    {
        var writes = _appender.SendNextBatchesAsync(CancellationToken.None);
        try
        {
            await writes.ConfigureAwait(false);
        }
        catch (Exception) when (writes.Exception?.InnerExceptions.All(IsRefusal) != true)
        {
            Claim.IsInDoubt = true;
            throw;
        }

        static bool IsRefusal(Exception cause) =>
            cause is BrokerException { IsRetriable: false } and not (BrokerTimeoutException or ClientClosedException);
    }

    /// <summary>Reads the record that a dead letter refers to. Such a record may be replayed only to its original topic. Otherwise, users
    /// could make a service that replays on their behalf copy records out of a topic that they may not read.</summary>
    private async Task<DeadLetter> ResolveAsync(DeadLetter letter, TopicDescription target, CancellationToken ct)
    {
        var failure = $"Dead letter {letter.Id} has no copy of its record {letter.Origin}";
        if (letter.Source is not { } source || source.Topic != target.Name)
        {
            var remedy = letter.IsInputOfSource ? "correct it there" : $"replay it to that topic, not to {target.Name}";
            throw new BrokerException(SessionError.InvalidRequest, $"{failure}: {remedy}.");
        }

        var batches = new PartitionBatches(admin, source.TopicPartition);
        var (records, _) = await admin.ReadRecordsAsync(batches, source.Offset, ct).ConfigureAwait(false);
        var record = records.FirstOrDefault(each => each.Offset == source.Offset)
            ?? throw new OffsetOutOfRangeException($"{failure}, which has been deleted: leave it out of the replay.");
        var headers = record.Headers.Concat(letter.Headers);
        return letter with { Key = letter.Key ?? record.Key, Value = letter.Value ?? record.Value, Headers = [.. headers] };
    }

    private long Add(DeadLetter letter, TopicPartition partition, long nowMs)
    {
        var applicationHeaders = letter.Headers.Where(TextHeaders.IsApplicationHeader);
        if (RetryTopics.GroupOf(partition.Topic) is null)
        {
            // With the time of its failure, an old job could expire before a worker gets it.
            var timestampMs = letter.IsOfShareGroup || letter.TimestampMs < 0 ? nowMs : letter.TimestampMs;
            return _appender.Add(partition, timestampMs, letter.Key, letter.Value, [.. applicationHeaders]);
        }

        // Use the current time, because the original timestamp may already be past the retry topic's retention.
        RecordHeader[] origin = letter.Origin is { } text ? [TextHeaders.Of(RetryHeaders.Origin, text)] : [];
        return _appender.Add(
            partition, nowMs, letter.Key, letter.Value, [.. applicationHeaders, .. origin, TextHeaders.Of(DeliveryHeaders.After, 0)]);
    }

    /// <summary>In the original topic, reuses the original partition, because the producer may have had a custom partitioner.</summary>
    private static int PartitionOf(DeadLetter letter, TopicDescription target)
    {
        var count = target.Partitions.Length;
        return letter.Source?.TopicPartition is { } source && source.Topic == target.Name && source.Partition < count ? source.Partition
            : letter.Key is { } key ? Murmur2.PartitionOf(key, count)
            : (int)(letter.Id.Offset.Value % count);
    }
}
