using System.Globalization;
using ActorBroker.Log;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Client;

/// <summary>
/// A record that could not be processed. Groups, streams and connectors write the same form: the record's own key, value, timestamp and headers, and
/// behind those the <see cref="DeadLetterHeaders"/>, in UTF-8. Any record of a dead-letter topic can be read as one; what it does not say is null.
/// </summary>
/// <param name="Topic">The dead-letter topic.</param>
/// <param name="Id">Where it lies there.</param>
/// <param name="TimestampMs">Of the record that failed: milliseconds since 1970, UTC; −1 for none.</param>
/// <param name="Headers">The record's own.</param>
public sealed record DeadLetter(string Topic, DeadLetterId Id, long TimestampMs, byte[]? Key, byte[]? Value, IReadOnlyList<RecordHeader> Headers)
{
    /// <summary>Why, in a line.</summary>
    public string? Reason { get; init; }

    /// <summary>Type, message and stack of the exception, if there was one.</summary>
    public string? Exception { get; init; }

    /// <summary>Where the record is from: <c>orders-3@17</c>, or what a connector says, such as a file and a byte.</summary>
    public string? Origin { get; init; }

    /// <summary><see cref="Origin"/>, where that is a place in a topic.</summary>
    public RecordOrigin? Source => RecordOrigin.Parse(Origin);

    /// <summary>The group that failed to process it.</summary>
    public string? Group { get; init; }

    /// <summary>How often it was tried.</summary>
    public int? Attempts { get; init; }

    /// <summary>When it became a dead letter.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>Whether it was replayed. A replay that fails creates another dead letter.</summary>
    public bool IsReplayed { get; init; }

    /// <summary>It has no copy of the record.</summary>
    internal bool IsReference { get; init; }

    /// <summary>The headers of a letter that is written after one attempt: the record's own, then where it failed and why.</summary>
    /// <param name="origin">See <see cref="Origin"/>.</param>
    /// <param name="exception">Null: there was none. Of a long one the beginning is kept.</param>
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
        return new DeadLetter(record.Topic, id, record.TimestampMs, record.Key, record.Value, [.. headers.Where(header => !IsOfLetter(header))])
        {
            IsReference = headers.Text(DeadLetterHeaders.Reference) is not null,
            Reason = headers.Text(DeadLetterHeaders.Reason),
            Exception = headers.Text(DeadLetterHeaders.Exception),
            Origin = headers.Text(DeadLetterHeaders.Origin),
            Group = headers.Text(DeadLetterHeaders.Group),
            Attempts = headers.Count(DeadLetterHeaders.Attempt),
            Time = DateTimeOffset.TryParse(headers.Text(DeadLetterHeaders.Time), CultureInfo.InvariantCulture, out var time) ? time : null,
        };
    }

    private static bool IsOfLetter(RecordHeader header) => header.Key.StartsWith(DeadLetterHeaders.Prefix, StringComparison.Ordinal)
        || header.Key.StartsWith(OwnNames.Prefix + "dlq.errors.", StringComparison.Ordinal);
}
