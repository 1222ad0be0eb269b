using System.ComponentModel;
using System.Globalization;
using ActorBroker.Client.Connectors;
using ActorBroker.Client.Links;
using ActorBroker.Messages.Connectors;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Metrics;

namespace ActorBroker.WebConsole.Api;

internal sealed record LinkedTopic(
    string Name,
    [property: Description("starting, copying, following, retrying, stopped, promoting or promoted.")] string State,
    [property: Description("Offsets left to copy at the last fetch; absent before the first one.")] long? Lag,
    [property: Description("The sum of the copy's end offsets; absent if unknown.")] long? Copied,
    string Detail);

internal sealed record LinkView(
    ConnectorView Connector,
    DateTimeOffset? Updated,
    [property: Description("The number of topics in each state.")] Dictionary<string, int> States,
    Page<LinkedTopic> Topics,
    [property: Description("The first 50 things that were not copied, and why.")] string[] Omissions);

/// <summary>Lists cluster links. It reads the same status as <c>actorbroker migrate status</c>, and requires the same
/// permissions.</summary>
internal static class LinksApi
{
    private const int OmissionsMax = 50;

    public static async Task<LinkView[]> ListAsync(ApiCall call)
    {
        List<LinkView> links = [];
        foreach (var connector in (await ConnectorsApi.ListAsync(call)).Where(each => each.Kind == "link"))
        {
            var catalog = new ConnectorCatalog(call.Client, connector.Workers);
            if ((await catalog.ListAsync(ct: call.Ct)).GetValueOrDefault(connector.Name) is { } link
                && call.Caller.MayRead(catalog.PositionsOf(link).Name))
            {
                links.Add(ViewOf(call, await call.SampleAsync(), connector, await catalog.ReadPositionsAsync(link, ct: call.Ct)));
            }
        }

        return [.. links];
    }

    private static LinkView ViewOf(ApiCall call, Sample sample, ConnectorView connector, IReadOnlyDictionary<string, string> status)
    {
        var isWanted = call.Filter();
        var topics = status.Select(entry => TopicOf(call, sample, entry.Key, entry.Value)).OfType<LinkedTopic>().ToList();
        var listed = topics.Where(each => isWanted(each.Name))
            .OrderBy(each => each.State is not ("stopped" or "retrying")).ThenBy(each => each.Name, StringComparer.Ordinal);
        var omissions = status.Where(entry => entry.Value.StartsWith(ClusterLink.NotCopied, StringComparison.Ordinal));
        return new(
            connector,
            DateTimeOffset.TryParse(new StateView(status)[LinkEntries.Updated], CultureInfo.InvariantCulture, out var at) ? at : null,
            topics.CountBy(each => each.State).ToDictionary(),
            call.PageOf(listed, each => each),
            [.. omissions.Select(entry => $"{entry.Key} is {entry.Value}").Order(StringComparer.Ordinal).Take(OmissionsMax)]);
    }

    private static LinkedTopic? TopicOf(ApiCall call, Sample sample, string key, string value)
    {
        if (key.Split(' ') is not ["topic", var name] || !call.Caller.CanDescribeTopic(name)
            || value.Split(' ', 3) is not [var state, var number, var detail]
            || !long.TryParse(number, CultureInfo.InvariantCulture, out var lag))
        {
            return null;
        }

        var copied =
            call.Image.Topic(name)?.Partitions.Aggregate(
                (long?)0, (sum, each) => sum + sample.LeaderMetricsOf(new(name, each.Number))?.HighWatermark);
        return new(name, state.ToLowerInvariant(), lag > 0 || state is "Following" or "Promoted" ? lag : null, copied, detail);
    }
}
