using System.Globalization;
using ActorBroker.Log;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Client;

/// <summary>
/// A record that could not be processed. Groups, streams and connectors write the same format: the original key, value, timestamp and
/// headers, followed by the <see cref="DeadLetterHeaders"/> in UTF-8. Any record of a dead-letter topic can be read as one; missing
/// fields are null.
/// </summary>
/// <param name="Topic">The dead-letter topic.</param>
/// <param name="Id">Its partition and offset in that topic.</param>
/// <param name="TimestampMs">The original record's timestamp in Unix milliseconds; −1 for none.</param>
/// <param name="Headers">The original record's headers.</param>
public sealed record DeadLetter(
    string Topic, DeadLetterId Id, long TimestampMs, byte[]? Key, byte[]? Value, IReadOnlyList<RecordHeader> Headers)
{
    private const string SharePrefix = InternalNames.Prefix + "dlq.errors.";

    /// <summary>A one-line reason for the failure.</summary>
    public string? Reason { get; init; }

    /// <summary>Type, message and stack of the exception, if there was one.</summary>
    public string? Exception { get; init; }

    /// <summary>The original location: <c>orders-3@17</c>, or a connector's own form, such as a file and byte position.</summary>
    public string? Origin { get; init; }

    /// <summary>The parsed <see cref="Origin"/>, if it is a topic offset.</summary>
    public RecordOrigin? Source => RecordOrigin.Parse(Origin);

    /// <summary>The group that failed to process it.</summary>
    public string? Group { get; init; }

    /// <summary>How often it was tried.</summary>
    public int? Attempts { get; init; }

    /// <summary>When it became a dead letter.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>Whether it was replayed. A replay that fails creates another dead letter.</summary>
    public bool IsReplayed { get; init; }

    /// <summary>Whether it only refers to the original record, without a copy.</summary>
    internal bool IsReference { get; init; }

    /// <summary>Whether it is a source's input, such as a line of a file, and so comes from no topic.</summary>
    internal bool IsInputOfSource => this is { Origin: not null, Source: null, Group: null };

    /// <summary>The topic to which it can return, if any. A writer of dead letters can forge the origin, so a user must confirm it, and
    /// it is never an internal topic.</summary>
    internal string? ReturnTopic =>
        Source?.Topic is { } topic && topic != Topic && !InternalNames.HasPrefix(topic) ? topic : null;

    /// <summary>Whether it has the headers that the broker adds for a share group.</summary>
    internal bool IsOfShareGroup { get; init; }

    /// <summary>Builds the headers of a dead letter after one attempt: the original headers, then the origin and reason.</summary>
    /// <param name="origin">See <see cref="Origin"/>.</param>
    /// <param name="exception">The exception, or null. Long text is truncated.</param>
    public static IReadOnlyList<RecordHeader> HeadersFor(
        IEnumerable<RecordHeader> own, string reason, string origin, DateTimeOffset time, Exception? exception = null) =>
    [
        .. own,
        TextHeaders.Of(DeadLetterHeaders.Reason, reason),
        TextHeaders.Of(DeadLetterHeaders.Origin, origin),
        TextHeaders.Of(DeadLetterHeaders.Attempt, "1"),
        TextHeaders.Of(DeadLetterHeaders.Time, time.ToString("O", CultureInfo.InvariantCulture)),
        .. exception is null ? [] : new[] { TextHeaders.Of(DeadLetterHeaders.Exception, TextHeaders.TextOf(exception)) },
    ];

    /// <summary>A record that a consumer has read from a dead-letter topic.</summary>
    public static DeadLetter Of(ConsumeResult<byte[]?, byte[]?> record)
    {
        ArgumentNullException.ThrowIfNull(record);
        var headers = record.Headers;
        var id = new DeadLetterId(record.Partition, record.Offset);
        return new DeadLetter(
            record.Topic, id, record.TimestampMs, record.Key, record.Value, [.. headers.Where(header => !IsDeadLetterHeader(header))])
        {
            IsReference = headers.Text(DeadLetterHeaders.Reference) is not null,
            IsOfShareGroup = headers.Text(SharePrefix + "group") is not null,
            Reason = headers.Text(DeadLetterHeaders.Reason),
            Exception = headers.Text(DeadLetterHeaders.Exception),
            Origin = headers.Text(DeadLetterHeaders.Origin),
            Group = headers.Text(DeadLetterHeaders.Group),
            Attempts = headers.Count(DeadLetterHeaders.Attempt),
            Time = DateTimeOffset.TryParse(headers.Text(DeadLetterHeaders.Time), CultureInfo.InvariantCulture, out var time) ? time : null,
        };
    }

    private static bool IsDeadLetterHeader(RecordHeader header) => header.Key.StartsWith(DeadLetterHeaders.Prefix, StringComparison.Ordinal)
        || header.Key.StartsWith(SharePrefix, StringComparison.Ordinal);
}
