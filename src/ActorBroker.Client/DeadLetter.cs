using System.Globalization;
using System.Text;
using ActorBroker.Log;

namespace ActorBroker.Client;

/// <summary>The form of a record that could not be processed: its own key, value and headers, and four headers more, in UTF-8.</summary>
public static class DeadLetter
{
    /// <summary>The record's own headers, then where it failed and why.</summary>
    /// <param name="origin">Where the record is from: <c>orders-3@17</c> for one of a topic.</param>
    public static IReadOnlyList<RecordHeader> Headers(IEnumerable<RecordHeader> own, string reason, string origin, DateTimeOffset time) =>
    [
        .. own,
        new("dead-letter.reason", Encoding.UTF8.GetBytes(reason)),
        new("dead-letter.origin", Encoding.UTF8.GetBytes(origin)),
        new("dead-letter.attempt", "1"u8.ToArray()),
        new("dead-letter.time", Encoding.UTF8.GetBytes(time.ToString("O", CultureInfo.InvariantCulture))),
    ];
}
