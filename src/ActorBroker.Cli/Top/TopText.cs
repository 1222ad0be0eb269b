using System.Text.Json.Nodes;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Cli.Top;

/// <summary>A <see cref="TopView"/> as lines, or as JSON.</summary>
/// <param name="width">The line width. Names are shortened so that the numbers after them fit.</param>
internal sealed class TopText(Palette palette, int width)
{
    /// <summary>The width of a topic's or group's numeric columns, with spacing.</summary>
    private const int NumbersWidth = 56;

    /// <summary>The heading of each table, and the empty line before it.</summary>
    private const int TableLines = 2;

    public static JsonObject ToJson(TopView view, DateTimeOffset time) => new()
    {
        ["timestamp"] = time.ToUnixTimeMilliseconds(),
        ["offline"] = view.State.Offline.Count(),
        ["underReplicated"] = view.State.UnderReplicated.Count(),
        ["nodes"] = view.Nodes.ToJson(row => AddTraffic(row.Traffic, new()
        {
            ["node"] = row.Node.Id.Value,
            ["status"] = row.Status,
            ["leads"] = row.Leads,
            ["connections"] = row.Connections,
            ["diskFreeBytes"] = row.Disk?.FreeBytes,
        })),
        ["topics"] = view.Topics.ToJson(
            row => AddTraffic(row.Traffic, new() { ["topic"] = row.Name, ["partitions"] = row.Partitions, ["bytes"] = row.Bytes })),
        ["groups"] = view.Groups.ToJson(row => new JsonObject
        {
            ["group"] = row.Group,
            ["topic"] = row.Topic,
            ["state"] = row.State,
            ["lag"] = row.Lag,
            ["unread"] = row.Unread,
            ["recordsPerSecond"] = Rounded(row.Rate),
            ["lagChangePerSecond"] = Rounded(row.LagChange),
        }),
    };

    /// <param name="history">Incoming records per second, the newest last.</param>
    /// <param name="height">The maximum number of lines. The tables share them, and report how many rows they omit.</param>
    public IEnumerable<string> Lines(TopView view, IReadOnlyCollection<double> history, int height)
    {
        string[] head = [Health(view), Totals(view.Total, history)];
        var rows = DivideLines(height - head.Length - (3 * TableLines), [view.Nodes.Count, view.Topics.Count, view.Groups.Count]);
        var nameWidth = Math.Max(20, width - NumbersWidth);
        return
        [
            .. head,
            .. Table(
                new("NODE", "STATUS", "LEADS", "IN/S", "BYTES/S", "OUT/S", "BYTES/S", "CONNS", "DISK FREE"), view.Nodes, rows[0], row =>
                [row.Node.Id, ColouredCell.State(row.Status), row.Leads, .. Cells(row.Traffic), row.Connections, Disk(row.Disk)]),
            .. Table(new("TOPIC", "PARTS", "IN/S", "BYTES/S", "OUT/S", "BYTES/S", "SIZE"), view.Topics, rows[1], row =>
                [Short(row.Name, nameWidth), row.Partitions, .. Cells(row.Traffic), Size(row.Bytes)]),
            .. Table(new("GROUP", "TOPIC", "STATE", "LAG", "DONE/S", "TREND"), view.Groups, rows[2], row =>
            [
                Short(row.Group, (nameWidth / 2) + 4), Short(row.Topic, (nameWidth / 2) + 4),
                ColouredCell.State(row.State), Count(row.Unread), Count(row.Rate), Trend(row),
            ]),
        ];
    }

    /// <summary>Divides the lines equally, and gives what one table does not need to the others.</summary>
    private static int[] DivideLines(int lines, int[] wanted)
    {
        var given = new int[wanted.Length];
        var left = wanted.Length;
        foreach (var (index, count) in wanted.Index().OrderBy(each => each.Item))
        {
            given[index] = Math.Min(count, Math.Max(1, lines / left--));
            lines -= given[index];
        }

        return given;
    }

    /// <summary>Shortens in the middle, because similar names differ at their ends.</summary>
    private static string Short(string name, int lengthMax) =>
        name.Length <= lengthMax ? name : $"{name.AsSpan(0, lengthMax / 2)}…{name.AsSpan(name.Length - ((lengthMax - 1) / 2))}";

    private static double? Rounded(double? rate) => rate is { } some ? Math.Round(some, 1) : null;

    private static JsonObject AddTraffic(Traffic traffic, JsonObject json)
    {
        (json["recordsInPerSecond"], json["bytesInPerSecond"]) = (Rounded(traffic.RecordsIn), Rounded(traffic.BytesIn));
        (json["recordsOutPerSecond"], json["bytesOutPerSecond"]) = (Rounded(traffic.RecordsOut), Rounded(traffic.BytesOut));
        return json;
    }

    private static object?[] Cells(Traffic traffic) =>
        [Count(traffic.RecordsIn), Size(traffic.BytesIn), Count(traffic.RecordsOut), Size(traffic.BytesOut)];

    private static ColouredCell Count(double? count) => new(CountText(count), count > 0 ? TextStyle.Plain : TextStyle.Faint);

    private static string? CountText(double? count) => count switch
    {
        null => null,
        < 10 => $"{count:0.#}",
        < 1e4 => $"{count:0}",
        < 1e6 => $"{count / 1e3:0.0}k",
        < 1e9 => $"{count / 1e6:0.0}M",
        _ => $"{count / 1e9:0.0}G",
    };

    private static ColouredCell Size(double? bytes) =>
        new(bytes is { } some ? MessageFormat.Size(Math.Round(some)) : null, bytes > 0 ? TextStyle.Plain : TextStyle.Faint);

    private static ColouredCell Disk(DiskMetrics? disk) => disk is null ? default
        : new(
            MessageFormat.Size(disk.FreeBytes), disk.IsFull ? TextStyle.Bad : disk.FreeBytes < disk.Bytes / 10 ? TextStyle.Warning
                : TextStyle.Plain);

    /// <summary>A group keeps up if its lag is at most ten seconds' throughput, because committing at intervals alone causes such a
    /// lag.</summary>
    private static ColouredCell Trend(GroupRow row) => row switch
    {
        { Unread: 0 } => new("up to date", TextStyle.Good),
        { Unread: null } or { Rate: null } or { LagChange: null } => default,
        _ when row.Unread <= row.Rate * 10 => new("keeps up", TextStyle.Good),

        // Only partitions without a commit are behind. Their consumer may have begun at the end, so this is no warning.
        _ when row.Lag <= row.Rate * 10 => new("no commit", TextStyle.Faint),
        _ when RetryTopics.GroupOf(row.Topic) is not null => new("retries wait", TextStyle.Faint),
        { LagChange: > 0 } => new("falls behind", TextStyle.Warning),
        { LagChange: < 0 } => new($"done in {TimeText(row.Unread.Value / -row.LagChange.Value)}", TextStyle.Plain),
        { Rate: > 0 } => new("steady", TextStyle.Plain),
        _ => new("stalled", TextStyle.Warning),
    };

    private static string TimeText(double seconds) =>
        seconds < 120 ? $"{seconds:0} s" : seconds < 7200 ? $"{seconds / 60:0} min" : $"{seconds / 3600:0} h";

    private string Health(TopView view)
    {
        var state = view.State;
        string?[] problems =
        [
            state.Cluster.Controller == NodeId.None ? palette.Paint("no metadata leader", TextStyle.Bad) : null,
            view.Nodes.Count(row => row.Status is "offline" or "silent") is > 0 and var down
                ? palette.Paint($"{MessageFormat.Count(down, "node")} down", TextStyle.Bad)
                : null,
            state.Offline.Count() is > 0 and var offline ? palette.Paint($"{offline} offline", TextStyle.Bad) : null,
            state.UnderReplicated.Count() is > 0 and var lagging ? palette.Paint($"{lagging} under-replicated", TextStyle.Warning) : null,
        ];
        var size = $"{MessageFormat.Count(view.Nodes.Count, "node")}, {MessageFormat.Count(view.Topics.Count, "topic")}, "
            + $"{MessageFormat.Count(view.Topics.Sum(topic => topic.Partitions), "partition")}";
        return $"{palette.Paint(size, TextStyle.Head)}: "
            + $"{string.Join(", ", problems.OfType<string>().DefaultIfEmpty(palette.Paint("all in sync", TextStyle.Good)))}";
    }

    private string Totals(Traffic total, IReadOnlyCollection<double> history)
    {
        var text = $"in {Rate(total.RecordsIn, total.BytesIn)}   out {Rate(total.RecordsOut, total.BytesOut)}";
        var room = width - Math.Max(text.Length, NumbersWidth) - 2;
        return history.Count < 2 || room < 2
            ? text
            : $"{text.PadRight(NumbersWidth)}  {palette.Paint(Bar.Sparkline([.. history.TakeLast(room)]), TextStyle.Command)}";

        static string Rate(double? records, double? bytes) =>
            records is null ? "-" : $"{CountText(records)}/s{(bytes is { } some ? $", {MessageFormat.Size(Math.Round(some))}/s" : "")}";
    }

    private IEnumerable<string> Table<T>(TextTable table, IReadOnlyList<T> rows, int linesMax, Func<T, object?[]> cellsOf)
    {
        var shown = rows.Count > linesMax ? linesMax - 1 : rows.Count;
        foreach (var row in rows.Take(shown)) table.Add(cellsOf(row));
        return ["", .. table.Lines(palette),
            .. shown < rows.Count ? [palette.Paint($"… and {rows.Count - shown} more", TextStyle.Faint)] : Array.Empty<string>()];
    }
}
