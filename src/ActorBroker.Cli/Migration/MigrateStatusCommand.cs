using System.CommandLine;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Connectors;
using ActorBroker.Cli.Output;
using ActorBroker.Client.Connectors;
using ActorBroker.Client.Links;

namespace ActorBroker.Cli.Migration;

/// <param name="Entries">The status that the link stored last.</param>
internal sealed record LinkReport(ConnectorStatus? Worker, IReadOnlyDictionary<string, string> Entries)
{
    /// <summary>Why the link as a whole is not copying, or null.</summary>
    public string? Problem => Worker?.State switch
    {
        ConnectorState.Failing => $"the link is stopped, and is being retried: {Worker.Error}",
        ConnectorState.Paused => "the link is paused: see `actorbroker connect resume`",
        _ => null,
    };
}

/// <summary><c>migrate status</c></summary>
internal static class MigrateStatusCommand
{
    public static Command Create(CliIo io) => new Command("status", "Show the state and lag of a link's topics.")
        .Does(io, async context => Show(context, await ReadAsync(context, await ConnectorDesk.OpenAsync(context))));

    public static async Task<LinkReport> ReadAsync(CommandContext context, ConnectorDesk desk, bool waitsForTransactions = false)
    {
        var link = await MigrateCommand.FindAsync(context, desk)
            ?? throw new CliException($"there is no link '{context.Get(MigrateCommand.Name)}': `actorbroker migrate start` creates it");
        var worker = (await desk.Catalog.ReadStatusesAsync(context.Cancellation)).GetValueOrDefault(link.Name);
        var entries = await desk.Catalog.ReadPositionsAsync(link, waitsForTransactions, context.Cancellation);
        return new LinkReport(worker?.Revision == link.Revision ? worker : null, entries);
    }

    public static void Show(CommandContext context, LinkReport report)
    {
        var (topics, updated) = (TopicProgress.AllIn(report.Entries), report.Entries.GetValueOrDefault("updated"));
        foreach (var (name, last) in topics.Where(topic => report.Problem is not null && topic.Value.State < LinkState.Stopped).ToList())
        {
            topics[name] = last with { State = LinkState.Stopped, Detail = "the link is not running, so the lag may have grown" };
        }

        var table = new TextTable("TOPIC", "STATE", "LAG", "DETAIL");
        foreach (var (name, topic) in topics)
        {
            table.Add(name, MigrateCommand.WordFor(topic.State), topic.Lag, topic.Detail);
        }

        context.List(table, topics, topic => new()
        {
            ["topic"] = topic.Key,
            ["state"] = MigrateCommand.WordFor(topic.Value.State),
            ["lag"] = topic.Value.Lag,
            ["detail"] = topic.Value.Detail,
            ["updated"] = updated,
        });
        context.Io.Error.WriteLine(updated is null ? "the link has not reported yet" : $"as of {updated}");
        foreach (var problem in ClusterLink.OmissionsIn(report.Entries).Append(report.Problem).OfType<string>())
        {
            context.Io.Error.WriteLine($"warning: {TextTable.Printable(problem)}");
        }

        var isStopped = report.Problem is not null || topics.Values.Any(topic => topic.State == LinkState.Stopped);
        context.ExitCode = isStopped ? CommandLine.Failed : CommandLine.Ok;
    }
}
