using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Connectors;
using ActorBroker.Cli.Output;
using ActorBroker.Client.Connectors;
using ActorBroker.Client.Links;
using ActorBroker.Connect;
using ActorBroker.Connect.Mirror;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Cli.Migration;

/// <summary>The state of a link, the connector that copies another cluster's topics.</summary>
/// <param name="Entries">The status that the link stored last, as its connector offsets.</param>
internal sealed record LinkReport(ConnectorStatus? Worker, IReadOnlyDictionary<string, string> Entries)
{
    /// <summary>A refresh can take this much longer than the link's interval, while a request to either cluster times out.</summary>
    private static readonly TimeSpan RefreshMax = TimeSpan.FromSeconds(30);

    /// <summary>The link's settings.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    public string? Updated => new StateView(Entries)[LinkEntries.Updated];

    /// <summary>Why the link as a whole is not copying, or null.</summary>
    public string? Problem => Worker?.State switch
    {
        ConnectorState.Failing => $"the link is stopped, and is being retried: {Worker.Error}",
        ConnectorState.Paused => "the link is paused: see `actorbroker connect resume`",
        _ => null,
    };

    /// <summary>Why the status is stale, or null. The last status of a dead or hung worker stays in the topic.</summary>
    public string? WhyStale(DateTimeOffset now)
    {
        var ageMax = MirrorSettings.IntervalOf(new ConnectorSettings(Settings, new ConnectOptions())) + RefreshMax;
        return DateTimeOffset.TryParse(Updated, CultureInfo.InvariantCulture, out var time)
            && now - time > ageMax
            ? $"the link has not reported for {(now - time).TotalSeconds:0} s: see `actorbroker connect status`"
            : null;
    }

    /// <summary>The topics as they are shown. The lag is null unless the link is measuring it now.</summary>
    /// <param name="isRunning">False if the last status may be out of date.</param>
    public IEnumerable<(string Name, TopicProgress Progress, long? Lag)> Topics(bool isRunning) =>
        TopicProgress.ParseAll(Entries).Select(each =>
    {
        var topic = each.Value.State switch
        {
            < LinkState.Stopped when !isRunning =>
                each.Value with { State = LinkState.Stopped, Detail = "the link is not running, so the lag may have grown" },
            LinkState.Promoting => each.Value with { Detail = TopicProgress.Fenced.Detail },
            _ => each.Value,
        };
        return (each.Key, topic, topic.Lag > 0 || topic.State is LinkState.Following or LinkState.Promoted ? topic.Lag : (long?)null);
    });
}

/// <summary><c>migrate status</c></summary>
internal static class MigrateStatusCommand
{
    public static Command Create(CliIo io) => new Command("status", "Show the state and lag of a link's topics.")
        .WithAction(io, async context => Show(context, await ReadAsync(context, await ConnectorAdmin.OpenAsync(context))));

    public static async Task<LinkReport> ReadAsync(CommandContext context, ConnectorAdmin connectors, bool waitsForTransactions = false)
    {
        var link = await MigrateCommand.FindAsync(context, connectors)
            ?? throw new CliException($"there is no link '{context.Get(MigrateCommand.Name)}': `actorbroker migrate start` creates it");
        var worker = (await connectors.Catalog.ReadStatusesAsync(context.Cancellation)).GetValueOrDefault(link.Name);
        var entries = await connectors.Catalog.ReadPositionsAsync(link, waitsForTransactions, context.Cancellation);
        return new LinkReport(worker?.Revision == link.Revision ? worker : null, entries) { Settings = link.Settings };
    }

    public static void Show(CommandContext context, LinkReport report)
    {
        var failure = report.Problem ?? report.WhyStale(context.Io.Clock.GetUtcNow());
        var (topics, updated) = (report.Topics(isRunning: failure is null).ToArray(), report.Updated);
        var table = new TextTable("TOPIC", "STATE", "LAG", "DETAIL");
        foreach (var (name, topic, lag) in topics)
        {
            table.Add(name, MigrateCommand.WordFor(topic.State), lag, topic.Detail);
        }

        context.List(table, topics, topic => new()
        {
            ["topic"] = topic.Name,
            ["state"] = MigrateCommand.WordFor(topic.Progress.State),
            ["lag"] = topic.Lag,
            ["detail"] = topic.Progress.Detail,
            ["updated"] = updated,
        });
        context.Io.Error.WriteLine(updated is null ? "the link has not reported yet" : $"as of {updated}");
        foreach (var problem in ClusterLink.OmissionsIn(report.Entries).Append(failure).OfType<string>())
        {
            context.Io.Error.WriteLine($"warning: {TextTable.Printable(problem)}");
        }

        var isStopped = failure is not null || topics.Any(topic => topic.Progress.State is LinkState.Stopped or LinkState.Promoting);
        context.ExitCode = isStopped ? CommandLine.Failed : CommandLine.Ok;
    }
}
