using ActorBroker.Log;
using ActorBroker.Messages.Configuration;
using Akka.Actor;
using Akka.Configuration;

namespace ActorBroker.Client;

/// <summary>The <c>actorbroker.client.producer</c> settings merged with one producer's options. reference.conf documents each.</summary>
internal sealed record ProducerSettings(
    ProducerAcks Acks,
    bool IsIdempotent,
    TimeSpan Linger,
    int BatchBytes,
    long BufferBytes,
    int MaxWaiting,
    int ActorMaxPending,
    TimeSpan MaxBlock,
    int MaxInFlight,
    TimeSpan DeliveryTimeout,
    TimeSpan CloseTimeout,
    CompressionCodec Compression,
    TimeSpan TransactionTimeout)
{
    public const int BatchBytesMin = ByteSizes.KiB;

    /// <summary>To detect duplicates, the broker remembers only a producer's last five batches in each partition.</summary>
    public const int MaxInFlightMax = 5;

    private static readonly TimeSpan DurationMax = TimeSpan.FromDays(24);    // the limit of timers, 2^31 ms
    private static readonly Lazy<ProducerSettings> Defaults = new(() => Read(BrokerClient.DefaultConfig()));

    /// <summary>Null: the producer has no transactions.</summary>
    public string? TransactionalId { get; init; }

    /// <summary>Whether a send asks the broker to create its topic if that is missing.</summary>
    public bool CreatesTopics { get; init; } = true;

    /// <summary>Whether records outlast <see cref="DeliveryTimeout"/> while their partition exists.</summary>
    public bool WaitsThroughOutages { get; init; }

    /// <summary>Whether a batch that is too large, or has an invalid record, is halved until only the records at fault fail.</summary>
    public bool SplitsRefusedBatches { get; init; }

    /// <exception cref="SettingsException">A setting cannot be used.</exception>
    public static ProducerSettings Read(ActorSystem system) => Read(system.Settings.Config);

    /// <summary>A stream holds back its input while it waits, so only a timeout that the application has chosen ends the wait.</summary>
    public ProducerSettings ForStream<TKey, TValue>(ProducerOptions<TKey, TValue> options) => this with
    {
        WaitsThroughOutages = options.DeliveryTimeout is null && DeliveryTimeout == Defaults.Value.DeliveryTimeout,
        SplitsRefusedBatches = true,
        MaxBlock = options.MaxBlock is null && MaxBlock == Defaults.Value.MaxBlock ? DurationMax : MaxBlock,
    };

    private static ProducerSettings Read(Config config)
    {
        var at = new SettingsReader(config, ClientSettings.Path).At("producer");
        return new ProducerSettings(
            at.Choice<ProducerAcks>("acks"),
            at.Flag("idempotence"),
            at.Duration("linger", TimeSpan.Zero, TimeSpan.FromHours(1)),
            (int)at.Bytes("batch-bytes", BatchBytesMin, ByteSizes.GiB),
            at.Bytes("buffer-bytes", BatchBytesMin, long.MaxValue),
            at.Count("max-waiting", 0, int.MaxValue),
            at.Count("actor-max-pending", 1, int.MaxValue),
            at.Duration("max-block", TimeSpan.Zero, DurationMax),
            at.Count("max-in-flight", 1, MaxInFlightMax),
            at.Duration("delivery-timeout", TimeSpan.FromMilliseconds(1), DurationMax),
            at.Duration("close-timeout", TimeSpan.Zero, DurationMax),
            at.Choice<CompressionCodec>("compression"),
            at.Duration("transaction-timeout", TimeSpan.FromMilliseconds(1), DurationMax));
    }

    /// <exception cref="ArgumentOutOfRangeException">An option is out of bounds.</exception>
    public ProducerSettings With<TKey, TValue>(ProducerOptions<TKey, TValue> options)
    {
        var settings = new ProducerSettings(
            options.Acks ?? Acks,
            options.IsIdempotent ?? IsIdempotent,
            options.Linger ?? Linger,
            options.BatchBytes ?? BatchBytes,
            options.BufferBytes ?? BufferBytes,
            options.MaxWaiting ?? MaxWaiting,
            options.ActorMaxPending ?? ActorMaxPending,
            options.MaxBlock ?? MaxBlock,
            options.MaxInFlight ?? MaxInFlight,
            options.DeliveryTimeout ?? DeliveryTimeout,
            options.CloseTimeout ?? CloseTimeout,
            options.Compression ?? Compression,
            options.TransactionTimeout ?? TransactionTimeout)
        {
            TransactionalId = options.TransactionalId,
            CreatesTopics = options.CreatesTopics,
            SplitsRefusedBatches = options.SplitsRefusedBatches,
        };
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.Linger, TimeSpan.Zero, nameof(options.Linger));
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.BatchBytes, BatchBytesMin, nameof(options.BatchBytes));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(settings.BatchBytes, ByteSizes.GiB, nameof(options.BatchBytes));
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.BufferBytes, BatchBytesMin, nameof(options.BufferBytes));
        ArgumentOutOfRangeException.ThrowIfNegative(settings.MaxWaiting, nameof(options.MaxWaiting));
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.ActorMaxPending, 1, nameof(options.ActorMaxPending));
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.MaxBlock, TimeSpan.Zero, nameof(options.MaxBlock));
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.MaxInFlight, 1, nameof(options.MaxInFlight));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(settings.MaxInFlight, MaxInFlightMax, nameof(options.MaxInFlight));
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(settings.DeliveryTimeout, TimeSpan.Zero, nameof(options.DeliveryTimeout));
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.CloseTimeout, TimeSpan.Zero, nameof(options.CloseTimeout));
        ArgumentOutOfRangeException.ThrowIfLessThan(
            settings.TransactionTimeout, TimeSpan.FromMilliseconds(1), nameof(options.TransactionTimeout));
        if (settings.TransactionalId is { } id && (id.Length == 0 || settings is not { IsIdempotent: true, Acks: ProducerAcks.All }))
        {
            throw new ArgumentException(
                id.Length == 0
                    ? "TransactionalId is empty: null is for a producer without transactions."
                    : $"Transactions of '{id}' need acks = all and idempotence = on.", nameof(options));
        }

        return settings;
    }
}
