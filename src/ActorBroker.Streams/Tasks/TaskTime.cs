using System.Globalization;

namespace ActorBroker.Streams.Tasks;

/// <summary>How far a task has come in event time. It is committed as the metadata of the task's offsets, from which the tasks that wait
/// for it learn its time even if it sends them nothing.</summary>
/// <param name="TimeMs">Its stream time, up to which it has emitted its output.</param>
/// <param name="NewestMs">The time up to which it has read its input.</param>
/// <param name="HasTimedResults">Whether it holds back results until its stream time advances.</param>
internal readonly record struct TaskTime(long TimeMs, long NewestMs, bool HasTimedResults)
{
    private const string Prefix = "time";

    /// <summary>Whether its stream time still waits for other tasks.</summary>
    public bool IsCatchingUp => TimeMs < NewestMs;

    /// <returns>Null for any other metadata.</returns>
    public static TaskTime? Parse(string metadata) =>
        metadata.Split(' ') is [Prefix, var time, var newest, var timed]
        && long.TryParse(time, CultureInfo.InvariantCulture, out var timeMs)
        && long.TryParse(newest, CultureInfo.InvariantCulture, out var newestMs)
            ? new TaskTime(timeMs, newestMs, timed == "1")
            : null;

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix} {TimeMs} {NewestMs} {(HasTimedResults ? 1 : 0)}");
}
