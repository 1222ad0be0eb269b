using System.Globalization;
using System.Text;
using ActorBroker.Log;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Client;

/// <summary>Headers whose values are text, as those of delays, retries and dead letters. Of a repeated one the last counts.</summary>
internal static class TextHeaders
{
    /// <summary>Characters of an exception that are kept: enough for a stack, and small beside what a topic takes.</summary>
    private const int ExceptionLengthMax = 8_000;

    public static RecordHeader Of(string name, string text) => new(name, Encoding.UTF8.GetBytes(text));

    public static RecordHeader Of(string name, long number) => Of(name, number.ToString(CultureInfo.InvariantCulture));

    /// <summary>It is the application's: not one that says when the record comes, or what has become of it.</summary>
    public static bool IsOwn(RecordHeader header) => header.Key is not (DeliveryHeaders.At or DeliveryHeaders.After or DeliveryHeaders.Cancel)
        && !header.Key.StartsWith(RetryHeaders.Prefix, StringComparison.Ordinal) && !header.Key.StartsWith(DeadLetterHeaders.Prefix, StringComparison.Ordinal);

    /// <returns>Null: the text is no duration.</returns>
    public static TimeSpan? Duration(string? text) =>
        DeliveryTimes.TryParseDuration(text, out var ms) && ms < TimeSpan.MaxValue.TotalMilliseconds - 1 ? TimeSpan.FromMilliseconds(ms) : null;

    public static string TextOf(Exception exception) => Shortened(exception.ToString(), ExceptionLengthMax);

    /// <param name="lengthMax">With the mark of the cut.</param>
    public static string Shortened(string text, int lengthMax) => text.Length <= lengthMax ? text : Words.Cut(text, lengthMax - 1);

    /// <returns>Null: there is no such header, or it has no value.</returns>
    public static string? Text(this IReadOnlyList<RecordHeader> headers, string name)
    {
        for (var i = headers.Count - 1; i >= 0; i--)
        {
            if (headers[i].Key == name) return headers[i].Value is { } bytes ? Encoding.UTF8.GetString(bytes) : null;
        }

        return null;
    }

    /// <returns>Null: there is no such header, or it is no number from 0 on.</returns>
    public static int? Count(this IReadOnlyList<RecordHeader> headers, string name) =>
        int.TryParse(headers.Text(name), NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : null;
}
