using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Configuration;
using ActorBroker.Messages.Delivery;
using Akka.Configuration;

namespace ActorBroker.Client.Consuming;

/// <summary>The <c>actorbroker.client.consumer</c> settings merged with one consumer's options. reference.conf documents each.</summary>
/// <param name="GroupId">"" for none.</param>
/// <param name="InstanceId">"" for none.</param>
/// <param name="CommitInterval">Null for manual commits.</param>
/// <param name="Assignors">Kafka's names, the preferred first.</param>
internal sealed record ConsumerSettings(
    string GroupId,
    string InstanceId,
    string ClientId,
    Delivery Delivery,
    TimeSpan? CommitInterval,
    OffsetReset OffsetReset,
    int BufferBytes,
    TimeSpan SessionTimeout,
    TimeSpan HeartbeatInterval,
    TimeSpan RebalanceTimeout,
    ImmutableArray<string> Assignors)
{
    public const int BufferBytesMin = 64 * ByteSizes.KiB;

    /// <summary>Bounds each partition's share of the prefetch buffer: smaller fetches are inefficient, and larger ones gain
    /// nothing.</summary>
    public const int StreamBufferBytesMin = 64 * ByteSizes.KiB;

    /// <inheritdoc cref="StreamBufferBytesMin"/>
    public const int StreamBufferBytesMax = 4 * ByteSizes.MiB;

    private static readonly TimeSpan DurationMin = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan DurationMax = TimeSpan.FromDays(1);

    public IsolationLevel IsolationLevel { get; init; }

    public GroupProtocol GroupProtocol { get; init; }

    /// <summary>The server-side assignor to request (KIP-848); null for the broker's default.</summary>
    public string? ServerAssignor { get; init; }

    public Func<ImmutableArray<TopicPartition>, Task>? OnAssigned { get; init; }

    public Func<PartitionsRevoked, Task>? OnRevoked { get; init; }

    /// <summary>Whether a rebalance waits for the current record to be processed. False if <see cref="OnRevoked"/> does the
    /// waiting.</summary>
    public bool WaitsForApplication { get; init; } = true;

    /// <summary>Null if the consumer has no retries.</summary>
    public string? RetryTopic { get; init; }

    /// <summary>Whether a failed record waits for its retries in its own topic, and not in <see cref="RetryTopic"/>.</summary>
    public bool RetriesInPlace { get; init; }

    /// <summary>Called in the <c>ConsumerEngineActor</c> when a partition's start offset is first resolved, before its first record.
    /// Returns the offset to read from.</summary>
    public Func<AssignedPartition, Offset>? OnCommitFound { get; init; }

    /// <summary>Where a partition without a committed offset begins, if not by <see cref="ResetOf"/>.</summary>
    public OffsetReset? FirstReset { get; init; }

    public bool HasGroup => GroupId.Length > 0;

    /// <summary>Whether offsets are committed automatically.</summary>
    public bool AutoCommits => HasGroup && (CommitInterval is not null || Delivery == Delivery.AtMostOnce);

    /// <summary>The retry topic always resets to earliest: all its records are for this group, even those written before its first
    /// commit.</summary>
    public OffsetReset ResetOf(TopicPartition partition) => partition.Topic == RetryTopic ? OffsetReset.Earliest : OffsetReset;

    public int StreamBufferBytes(int partitions) =>
        Math.Clamp(BufferBytes / Math.Max(1, partitions), StreamBufferBytesMin, StreamBufferBytesMax);

    /// <exception cref="SettingsException">A setting cannot be used; the message names key and value.</exception>
    /// <exception cref="ArgumentException">An option cannot be used.</exception>
    public static ConsumerSettings Read<TKey, TValue>(Config config, string clientId, ConsumerOptions<TKey, TValue> options)
    {
        var at = new SettingsReader(config, ClientSettings.Path).At("consumer");
        var preferred = options.Assignor ?? at.Choice<GroupAssignor>("assignor");
        var settings = new ConsumerSettings(
            options.GroupId ?? "",
            options.InstanceId ?? "",
            options.ClientId ?? clientId,
            options.Delivery,
            options.CommitMode is { } mode ? mode.Interval : at.Duration("commit-interval", DurationMin, DurationMax),
            options.OffsetReset ?? at.Choice<OffsetReset>("offset-reset"),
            options.BufferBytes ?? (int)at.Bytes("buffer-bytes", BufferBytesMin, int.MaxValue),
            options.SessionTimeout ?? at.Duration("session-timeout", DurationMin, DurationMax),
            options.HeartbeatInterval ?? at.Duration("heartbeat-interval", DurationMin, DurationMax),
            options.RebalanceTimeout ?? at.Duration("rebalance-timeout", DurationMin, DurationMax),
            [.. new[] { preferred, GroupAssignor.Range, GroupAssignor.RoundRobin }.Select(Consuming.Assignors.NameOf)
                .Distinct(StringComparer.Ordinal)])
        {
            GroupProtocol = options.GroupProtocol ?? at.Choice<GroupProtocol>("group-protocol"),
            ServerAssignor = Consuming.Assignors.ServerNameOf(preferred),
            IsolationLevel = options.IsolationLevel ?? at.Choice<IsolationLevel>("isolation-level"),
            OnAssigned = options.OnAssigned,
            OnRevoked = options.OnRevoked,
            RetryTopic = options.Retry is null ? null : RetryTopics.RetryOf(options.GroupId ?? ""),
        };
        settings.Verify();
        return settings;
    }

    private void Verify()
    {
        if (BufferBytes < BufferBytesMin)
        {
            throw new ArgumentException($"BufferBytes is {BufferBytes}; it must be at least {BufferBytesMin}.");
        }

        if (HeartbeatInterval < DurationMin || HeartbeatInterval >= SessionTimeout)
        {
            throw new ArgumentException(
                $"HeartbeatInterval is {HeartbeatInterval}; it must be shorter than SessionTimeout, {SessionTimeout}.");
        }

        if (RebalanceTimeout < DurationMin)
        {
            throw new ArgumentException($"RebalanceTimeout is {RebalanceTimeout}; it must be at least {DurationMin}.");
        }

        if (!HasGroup && (Delivery == Delivery.AtMostOnce || InstanceId.Length > 0))
        {
            throw new ArgumentException("AtMostOnce and InstanceId need a GroupId.");
        }

        if (RetryTopic is not null && (!HasGroup || Delivery == Delivery.AtMostOnce))
        {
            throw new ArgumentException("Retry needs a GroupId, and delivery at least once.");
        }
    }
}
