using System.Globalization;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace ActorBroker.Tables;

/// <summary>The known differences between a table's columns and their source.</summary>
internal sealed partial class TableAlarms
{
    private const long NoticeMs = 24 * 3600 * 1000;
    private const string LossPrefix = "loss-";
    private readonly Dictionary<string, string> _unstamped = [];

    /// <summary>Describes the last cell that could not be stored. It lasts while a table in upsert mode has a row with such a
    /// cell.</summary>
    [JsonPropertyName("cells")]
    public string? Cells { get; set; }

    /// <summary>Lasts while rows have their value in a retired column: one that was replaced when its field changed its type.</summary>
    [JsonPropertyName("retired")]
    public string? Retired { get; set; }

    /// <summary>The alarms about rows that no later record can correct, each of which therefore ends after a day. The format has one text,
    /// which earlier releases print whole, so each cause is a line of it: <c>TEXT [CAUSE UNIX-MS]</c>.</summary>
    [JsonPropertyName("notice")]
    public string? Notices { get; set; }

    /// <summary>The time of the latest notice, in Unix milliseconds.</summary>
    [JsonPropertyName("notice-ms")]
    public long NoticedAtMs { get; set; }

    /// <returns>One line, so that quoted values cannot forge log lines; null without an alarm.</returns>
    public static string? Join(params IEnumerable<string?> alarms) =>
        string.Join(". Also, ", alarms.OfType<string>()) is [_, ..] all ? all.ReplaceLineEndings(" ") : null;

    /// <summary>Replaces the notice of one cause. The next <see cref="Stamp"/> stores it, and begins its day.</summary>
    /// <param name="cause">One word.</param>
    /// <param name="isLoss">Whether the notice repeats a known loss of the connector.</param>
    public void Notify(string cause, string text, bool isLoss = false) => _unstamped[isLoss ? LossPrefix + cause : cause] = text;

    public void Stamp(long nowMs)
    {
        if (_unstamped.Count == 0) return;
        var notices = NoticesAt(nowMs).Where(notice => !_unstamped.ContainsKey(notice.Cause))
            .Concat(_unstamped.Select(each => new Notice(each.Value, each.Key, nowMs)));
        Notices = string.Join('\n', notices.Select(notice => $"{notice.Text.ReplaceLineEndings(" ")} [{notice.Cause} {notice.AtMs}]"));
        NoticedAtMs = nowMs;
        _unstamped.Clear();
    }

    public IEnumerable<string?> At(long nowMs, bool withLosses) =>
    [
        Cells, Retired,
        .. NoticesAt(nowMs).Where(each => withLosses || !each.Cause.StartsWith(LossPrefix, StringComparison.Ordinal))
            .Select(each => each.Text),
    ];

    [GeneratedRegex(@"^(.*) \[([\w-]+) ([0-9]{1,18})\]$")]
    private static partial Regex NoticeLine();

    private IEnumerable<Notice> NoticesAt(long nowMs)
    {
        if (Notices is null) return [];
        var lines = Notices.Split('\n').Select(line => NoticeLine().Match(line).Groups).ToList();
        var notices = lines.All(line => line[0].Success)
            ? lines.Select(line => new Notice(line[1].Value, line[2].Value, long.Parse(line[3].Value, CultureInfo.InvariantCulture)))
            : [new Notice(Notices, "earlier-release", NoticedAtMs)];
        return notices.Where(notice => nowMs - notice.AtMs < NoticeMs);
    }

    private sealed record Notice(string Text, string Cause, long AtMs);
}
