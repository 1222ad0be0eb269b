using System.Collections.Immutable;
using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Wire;
using ActorBroker.Log;
using Akka.Event;

namespace ActorBroker.Streams;

/// <summary>Keeps a stream's partitions, and its consumer, while the offsets of emitted records may still be committed.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ConsumerLease
{
    /// <summary>How long records that are in the stream may take, after their source has ended or their partition is revoked.</summary>
    public static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The same after a failure, when some of them may never arrive.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    /// <summary>Enough for a failover of the coordinator.</summary>
    private static readonly TimeSpan LastCommitTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly TimeProvider _clock;
    private readonly ConsumerSettings _settings;
    private readonly LeasedConsumer _consumer;
    private HashSet<Gap> _firstPending = [];
    private volatile bool _isEnding;
    private volatile bool _isClosed;
    private volatile bool _hasFailed;
    private volatile bool _hasLostOffsets;

    public ConsumerLease(BrokerClient client, ConsumerSettings settings, SourceKind kind, LeasedConsumer consumer)
    {
        (_clock, _settings, Kind, _consumer) = (client.Cluster.Clock, settings, kind, consumer);
        Log = client.System.NamedLog(settings.HasGroup ? $"stream of group {settings.GroupId}" : "stream");
        Sinks = new SourceSinks(RunningSinks.Of(client), kind.IsPartitioned);
        Committer = new StreamCommitter(client, settings.GroupId, consumer.Commit, OnRefused, Log);
    }

    public SourceKind Kind { get; }

    public ILoggingAdapter Log { get; }

    public SourceSinks Sinks { get; }

    public StreamCommitter Committer { get; }

    public bool IsClosed => _isClosed;

    /// <summary>Why the consumer cannot commit or read, or null.</summary>
    public string? Problem => Committer.Problem ?? _consumer.Shared.MissingTopics.Problem;

    /// <inheritdoc cref="StreamCommitter.FlushAsync"/>
    /// <remarks>The offsets of a failed source are dropped, because the stages behind a restart outlive it.</remarks>
    public async Task FlushAsync()
    {
        try
        {
            await Committer.FlushAsync().ConfigureAwait(false);
        }
        catch (BrokerException) when (_hasFailed)
        {
            // The source reports that itself.
        }
    }

    /// <summary>Finds a record that has held back the commits since the previous call.</summary>
    /// <param name="interval">The time between the calls.</param>
    /// <returns>A description, or null.</returns>
    public string? FindStuckRecord(TimeSpan interval)
    {
        var before = _firstPending;
        _firstPending =
            [.. Committer.Inspect(each => each is { FirstPending: { } first, Of.IsReleased: false } ? new Gap(each.Of, first) : null)];
        return _firstPending.FirstOrDefault(before.Contains) is (var of, var offset)
            ? $"Offset {offset} of {of.Partition} has been in the stream for more than {interval.TotalSeconds} s, and no commit of group "
                + $"{_settings.GroupId} can pass it. A stage is waiting, or has dropped the record without calling Skip on its offset."
            : null;
    }

    /// <summary>Delays a rebalance for the records that are in the stream, so that the next owner does not repeat them.</summary>
    public async Task OnRevokedAsync(PartitionsRevoked revoked)
    {
        if (_isClosed)
        {
            return;
        }

        if (!revoked.AreLost)
        {
            await WaitAsync(
                () => _isClosed || !Committer.Any(each => revoked.Partitions.Contains(each.Of.Partition) && IsBusy(each)),
                DrainTimeout < _settings.RebalanceTimeout / 2 ? DrainTimeout : _settings.RebalanceTimeout / 2).ConfigureAwait(false);

            // If that fails, the next owner repeats the records.
            await Committer.CommitOnceAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        _hasLostOffsets = revoked.AreLost && Committer.Any(each => each.HasUncommitted && !each.Of.IsReleased);
    }

    /// <summary>Called before the source ends its outlet.</summary>
    /// <param name="failure">What the stream has failed with, or null.</param>
    public void EndSource(Exception? failure)
    {
        _hasFailed |= failure is not null;
        if (!_isEnding)
        {
            _isEnding = true;
            Committer.ForgetReleased();
        }
    }

    /// <summary>Lets the stream drain, commits what it has processed, and closes the consumer.</summary>
    /// <exception cref="BrokerException">Records that the stream has processed may be uncommitted.</exception>
    public async Task ReleaseAsync()
    {
        var isDrained = await WaitAsync(() => Sinks.HaveEnded || !Committer.Any(IsBusy), _hasFailed ? Grace : DrainTimeout)
            .ConfigureAwait(false);
        var refusal = await WithinLimitAsync(Committer.CommitOnceAsync()).ConfigureAwait(false);
        var error = refusal ?? (_hasFailed ? null : FindUncommitted(isDrained));
        _isClosed = true;
        Committer.Close(error);

        // A broker that has just ignored a commit would ignore the leave too.
        var closing = _consumer.Close();
        if (refusal is not BrokerTimeoutException)
        {
            await WithinLimitAsync(closing).ConfigureAwait(false);
        }

        if (error is not null)
        {
            throw error;
        }
    }

    private static bool IsBusy(ProcessedOffsets partition) => !partition.Of.IsReleased && partition.Committable < partition.DeliveredEnd;

    private void OnRefused(Exception refusal)
    {
        if (!_hasFailed && !_isClosed)
        {
            Sinks.Refuse(refusal);
        }
    }

    /// <returns>Why the stream has not committed all that it has processed, or null.</returns>
    private BrokerException? FindUncommitted(bool isDrained)
    {
        if (!isDrained)
        {
            var waiting = Committer.Inspect(each => IsBusy(each) ? $"{each.Of.Partition} before {each.DeliveredEnd}" : null);
            return new BrokerTimeoutException($"The stream did not commit {string.Join(", ", waiting)} within {DrainTimeout} "
                + "of its source's end. Those records will be delivered again.");
        }

        var isMember = _consumer.Shared.Member != GroupIdentity.None;
        if (Committer.Any(each => each.HasUncommitted && each.Of.IsReleased) || (_hasLostOffsets && !isMember))
        {
            return new GroupException(SessionError.UnknownMember, $"Group {_settings.GroupId} took partitions from this member before "
                + "its last commit. The uncommitted records will be delivered again.");
        }

        return Committer.Inspect(each => each is { HasUncommitted: true, FirstPending: { } gap } ? $"{gap} of {each.Of.Partition}" : null)
            is [var first, ..]
            ? new BrokerException(SessionError.None, false, $"The stream has neither committed nor skipped offset {first}, so the "
                + "records from there on will be delivered again. A stage that drops a record must call Skip on its offset.")
            : null;
    }

    /// <returns>What the last request has failed with, or null.</returns>
    private async Task<BrokerException?> WithinLimitAsync(Task request)
    {
        try
        {
            await request.WaitAsync(LastCommitTimeout, _clock).ConfigureAwait(false);
            return null;
        }
        catch (TimeoutException)
        {
            return new BrokerTimeoutException($"Group {_settings.GroupId} did not confirm the stream's last commit within "
                + $"{LastCommitTimeout}. The uncommitted records will be delivered again.");
        }
        catch (BrokerException error)
        {
            return error;
        }
    }

    /// <summary>Polls, so that finishing a record has no signal to send.</summary>
    /// <returns>False if the condition still does not hold after the limit.</returns>
    private async Task<bool> WaitAsync(Func<bool> condition, TimeSpan limit)
    {
        for (var began = _clock.GetTimestamp(); !condition(); await Task.Delay(PollInterval, _clock).ConfigureAwait(false))
        {
            if (_clock.GetElapsedTime(began) >= limit)
            {
                return false;
            }
        }

        return true;
    }

    private sealed record Gap(AssignedPartition Of, Offset Offset);
}

/// <summary>A consumer without its key and value types.</summary>
internal sealed record LeasedConsumer(Func<ImmutableArray<GroupOffset>, Task> Commit, Func<Task> Close, ConsumerSharedState Shared);

/// <param name="Commits">Whether the stream commits. The consumer never does.</param>
internal readonly record struct SourceKind(bool Commits, bool IsPartitioned = false);
