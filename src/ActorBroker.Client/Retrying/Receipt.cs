using ActorBroker.Messages.Delivery;

namespace ActorBroker.Client.Retrying;

/// <summary>Why a record was not processed, and what is to become of it.</summary>
/// <param name="Exception">As text; null: there was none.</param>
/// <param name="Delay">Instead of the one that the settings have for this attempt.</param>
/// <param name="IsFinal">Another attempt would not help.</param>
internal sealed record RecordFailure(string Reason, string? Exception = null, TimeSpan? Delay = null, bool IsFinal = false)
{
    public static RecordFailure Of(Exception exception) => new(exception.Message, TextHeaders.TextOf(exception));

    /// <param name="what">"key" or "value".</param>
    public static RecordFailure OfUnreadable(string what, Exception cause) => new($"the {what} cannot be read: {cause.Message}", TextHeaders.TextOf(cause), IsFinal: true);
}

/// <summary>Goes with a record that can be handed back: its bytes as they came, and what the application says of it while it has it in hand.</summary>
/// <remarks>Any thread.</remarks>
/// <param name="retries">How often it has come again.</param>
internal sealed class Receipt(RawRecord record, RecordOrigin origin, int retries)
{
    private static readonly RecordFailure None = new("");
    private RecordFailure? _failure;
    private volatile bool _isHandedBack;

    public RawRecord Record => record;

    public RecordOrigin Origin => origin;

    public int Retries => retries;

    /// <summary>The application has said that it has failed, or never gets to see it.</summary>
    public bool HasFailed => Volatile.Read(ref _failure) is { } failure && !ReferenceEquals(failure, None);

    /// <summary>The broker has it.</summary>
    public bool IsHandedBack
    {
        get => _isHandedBack;
        set => _isHandedBack = value;
    }

    /// <summary>Only in the group's own retry topic do headers say where a record is from: elsewhere they are what somebody has passed on.</summary>
    /// <param name="failures">Attempts that have failed since it was read.</param>
    public static Receipt Of(RawRecord record, string retryTopic, int failures = 0)
    {
        var here = new RecordOrigin(record.TopicPartition, record.Offset);
        if (record.Topic != retryTopic) return new Receipt(record, here, failures);
        var before = Math.Min(record.Headers.Count(RetryHeaders.Attempt) ?? 0, short.MaxValue);
        return new Receipt(record, RecordOrigin.Parse(record.Headers.Text(RetryHeaders.Origin)) ?? here, before + failures);
    }

    /// <summary>The first word counts.</summary>
    /// <returns>False: it comes too late, the record counts as processed.</returns>
    public bool Fail(RecordFailure failure) => !ReferenceEquals(Interlocked.CompareExchange(ref _failure, failure, null), None);

    /// <summary>The application is through with the record.</summary>
    /// <returns>Null: it is processed.</returns>
    public RecordFailure? Close() => Interlocked.CompareExchange(ref _failure, None, null) is { } failure && !ReferenceEquals(failure, None) ? failure : null;
}
