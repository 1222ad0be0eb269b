using System.Text.RegularExpressions;

namespace ActorBroker.Connect.Running;

/// <summary>The offsets that say why a copy may differ from its source. Unlike an alarm about a server's state, a loss outlasts its cause:
/// only a truncate event, a <see cref="SinkReset"/> over an empty target, or <c>connect accept</c> deletes it.</summary>
internal static partial class KnownLosses
{
    public const string Prefix = "alarm ";

    /// <summary>The loss of a source's position, which concerns all its tables. See <see cref="LostChangesException"/>.</summary>
    public const string Stop = $"{Prefix}stopped *";

    /// <summary>The cause of the alarm about a scan's mass delete. Accepting it publishes the deletes, so it is never accepted together
    /// with another loss, and its text has its own advice.</summary>
    public const string HeldDeletes = "deletes";

    /// <summary>The unit of a lag that could not be measured, and is reported only for its alarm.</summary>
    public const string UnknownLag = "unknown";

    private const int ListedMax = 5;

    /// <param name="cause">One word.</param>
    /// <param name="subject">A table or a topic.</param>
    public static string NameOf(string cause, string subject) => $"{Prefix}{cause} {subject}";

    public static bool IsLoss(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    public static bool IsHeld(string name) => name.StartsWith(NameOf(HeldDeletes, ""), StringComparison.Ordinal);

    public static string SubjectOf(string name) => name.Split(' ', 3)[^1];

    /// <returns>Null without a loss.</returns>
    public static string? AlarmOf(string connector, IReadOnlyDictionary<string, string> offsets)
    {
        if (offsets.TryGetValue(Stop, out var stop)) return stop;
        var byHeld = offsets.Where(each => IsLoss(each.Key)).OrderBy(each => each.Key, StringComparer.Ordinal)
            .ToLookup(each => IsHeld(each.Key));
        var alarms = byHeld[true].Take(ListedMax).Select(each => each.Value).ToList();
        var losses = byHeld[false].Select(each => each.Value).Distinct().ToList();
        if (losses.Count > 0)
        {
            alarms.Add(string.Join("; ", GroupByRemedy(losses.Take(ListedMax)))
                + (losses.Count > ListedMax ? $"; `actorbroker connect offsets {connector}` shows {losses.Count - ListedMax} more" : "")
                + $". {AcceptAdvice(connector, byHeld[false].Select(each => SubjectOf(each.Key)))}");
        }

        return alarms.Count == 0 ? null : string.Join("; ", alarms);
    }

    /// <summary>The command that reads a table again, quoted for a shell.</summary>
    public static string SnapshotCommand(string connector, string table) => $"`actorbroker connect snapshot {connector} {Quote(table)}`";

    public static string SnapshotCommands(List<(string Connector, string Table)> tables) =>
        string.Join(", ", tables.Take(ListedMax).Select(each => SnapshotCommand(each.Connector, each.Table)))
        + (tables.Count > ListedMax ? $", and the same for {tables.Count - ListedMax} more tables" : "");

    public static string ResetCommand(string connector) => $"`actorbroker connect offsets {connector} --reset`";

    public static string AcceptCommand(string connector, string subject) => $"`actorbroker connect accept {connector} {Quote(subject)}`";

    /// <summary>The command names one subject, because without any it would also accept the losses of the others.</summary>
    public static string AcceptAdvice(string connector, IEnumerable<string> subjects)
    {
        string[] all = [.. subjects.Distinct()];
        var command = AcceptCommand(connector, all[0]);
        var others = string.Join(", ", all[1..].Take(ListedMax)) + (all.Length > ListedMax + 1 ? " and others" : "");
        return all is [_] ? $"To keep the copy as it is, run {command}"
            : $"To keep a copy as it is, run {command}, or the same for {others}";
    }

    private static string Quote(string word) => word.All(each => char.IsLetterOrDigit(each) || each is '.' or '_' or '-') ? word
        : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    private static IEnumerable<string> GroupByRemedy(IEnumerable<string> losses) =>
        from loss in losses
        let cause = loss[..RemedyStart().Match(loss).Index]
        let sentences = Sentence().Matches(loss[cause.Length..]).Select(match => match.Value)
        group (cause, sentences) by sentences.FirstOrDefault() into alike
        select string.Join("; ", alike.Select(each => each.cause)) + string.Concat(alike.SelectMany(each => each.sentences).Distinct());

    [GeneratedRegex(@": `actorbroker |\. To start over|$")]
    private static partial Regex RemedyStart();

    [GeneratedRegex(@".+?(?=\. [A-Z]|$)", RegexOptions.Singleline)]
    private static partial Regex Sentence();
}
