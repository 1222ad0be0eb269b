using System.Text.RegularExpressions;

namespace ActorBroker.Connect.Running;

/// <summary>The entries that say why a copy may differ from its source. Unlike an alarm about a server's state, a loss outlasts its cause:
/// only a truncate event, a <see cref="SinkReset"/> over an empty target, or <c>connect accept</c> deletes it.</summary>
internal static partial class KnownLosses
{
    /// <summary>The description of each loss, with its remedy.</summary>
    public static readonly StateFamily<Loss, string?> All =
        new("alarm ", KeyFormat.Of<Loss>(text => Loss.Parse(text), loss => $"{loss}"), StateFormat.Text);

    public static readonly StateEntry<string?> Stop = All[Loss.Stop];

    /// <summary>By table, whether the operator has accepted the deletes that a scan holds back. Null if none are held.</summary>
    public static readonly StateFamily<bool?> AcceptedDeletes = new("accepted deletes ", StateFormat.OptionalFlag);

    /// <summary>The unit of a lag that could not be measured, and is reported only for its alarm.</summary>
    public const string UnknownLag = "unknown";

    private const int ListedMax = 5;

    /// <param name="subject">A table or a topic.</param>
    public static StateEntry<string?> Of(LossCause cause, string subject) => All[new(cause, subject)];

    /// <returns>Null without a loss.</returns>
    public static string? AlarmOf(string connector, StateView state)
    {
        if (state[Stop] is { } stop) return stop;
        var all = state.EntriesOf(All);
        var (held, others) = (all.FindAll(each => each.Key.HoldsDeletes), all.FindAll(each => !each.Key.HoldsDeletes));
        var alarms = held.Take(ListedMax).Select(each => each.Value!).ToList();
        var losses = others.Select(each => each.Value!).Distinct().ToList();
        if (losses.Count > 0)
        {
            alarms.Add(string.Join("; ", GroupByRemedy(losses.Take(ListedMax)))
                + (losses.Count > ListedMax ? $"; `actorbroker connect offsets {connector}` shows {losses.Count - ListedMax} more" : "")
                + $". {AcceptAdvice(connector, others.Select(each => each.Key.Subject))}");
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
