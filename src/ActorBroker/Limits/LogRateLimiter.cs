using System.Runtime.InteropServices;

namespace ActorBroker.Limits;

/// <summary>Rate-limits one kind of log line, and counts the suppressed lines.</summary>
/// <remarks>Any thread.</remarks>
/// <param name="linesMax">The limit per period.</param>
/// <param name="sourceLinesMax">The limit per source, such as an address or a user.</param>
/// <param name="clientLinesMax">The limit per client ID of a source.</param>
internal sealed class LogRateLimiter(
    TimeProvider clock, TimeSpan period, int linesMax = 1, int sourceLinesMax = int.MaxValue, int clientLinesMax = int.MaxValue)
{
    private readonly Lock _lock = new();
    private readonly HashSet<object> _subjects = [];

    /// <summary>Lines of each client in this period, and, without a name, of each source.</summary>
    private readonly Dictionary<(string Source, string? Client), int> _linesOf = [];
    private long? _began;
    private int _lines;
    private long _held;

    /// <param name="held">The number of lines suppressed since the last one.</param>
    /// <param name="source">The address or user that caused the line, if any.</param>
    /// <param name="client">The source's client ID.</param>
    /// <param name="subject">A deduplication key: equal subjects pass once per period. Null disables this.</param>
    public bool TryPass(out long held, string? source = null, string client = "", object? subject = null)
    {
        var now = clock.GetTimestamp();
        lock (_lock)
        {
            if (_began is not { } began || clock.GetElapsedTime(began, now) >= period)
            {
                (_began, _lines) = (now, 0);
                _subjects.Clear();
                _linesOf.Clear();
            }

            var isFull = _lines == linesMax
                || (source is not null
                    && (_linesOf.GetValueOrDefault((source, null)) == sourceLinesMax
                        || _linesOf.GetValueOrDefault((source, client)) == clientLinesMax));
            if (isFull || (subject is not null && !_subjects.Add(subject)))
            {
                held = ++_held;
                return false;
            }

            _lines++;
            if (source is not null)
            {
                CollectionsMarshal.GetValueRefOrAddDefault(_linesOf, (source, null), out _)++;
                CollectionsMarshal.GetValueRefOrAddDefault(_linesOf, (source, client), out _)++;
            }

            (held, _held) = (_held, 0);
            return true;
        }
    }

    /// <summary>" (and N more)", or nothing.</summary>
    public static string More(long held) =>
        held == 0 ? "" : string.Create(System.Globalization.CultureInfo.InvariantCulture, $" (and {held} more since the last such line)");
}
