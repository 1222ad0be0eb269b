using System.Text.Json;
using ActorBroker.Simulation.Applications;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Generators;

/// <summary>An application consumes and produces in one of the libraries' ways, through a few ordinary events.</summary>
internal static class ApplicationGenerator
{
    private const int EventsMin = 3, EventsMax = 6;

    /// <summary>Consecutive seeds take the ways to consume in turn, so that a few runs cover them all.</summary>
    public static Script Generate(int seed)
    {
        var random = Draws.From(seed);
        var ways = Enum.GetValues<WayToConsume>();
        var (consume, nodes) = (ways[(seed - 1) % ways.Length], random.OneOf(1, 1, 3));
        var produce = random.OneOf([.. Enum.GetValues<WayToProduce>().Except([WayToProduce.Journal])]);
        List<string> steps =
        [
            $"cluster {nodes}",
            $"application {random.OneOf(1, 3)} consume={NameOf(consume)} produce={NameOf(produce)} {random.OneOf("", "protocol=classic")}",
        ];
        for (var left = random.Next(EventsMin, EventsMax + 1); left > 0; left--)
        {
            steps.Add(Event(random, consume, nodes));
            steps.Add(random.OneOf("wait 0", "wait 0.3", "wait 3; check-commits", "wait 20; check-commits"));
        }

        steps.Add("feed 30");
        return Script.Of("applications", seed, steps);
    }

    private static string NameOf(Enum way) => JsonNamingPolicy.KebabCaseLower.ConvertName($"{way}");

    /// <summary>Most events come while records are on their way, because an idle application has nothing to lose.</summary>
    private static string Event(Random random, WayToConsume way, int nodes)
    {
        var (feed, calls) = ($"feed {random.OneOf(20, 300)}", $"after={random.OneOf(0, 5, 150)}");
        var busy = random.OneOf("wait 0", $"{feed}; wait 0.1", $"slow-handler {random.OneOf(2, 15)} {calls}; feed 300; wait 1");
        string[] events =
        [
            $"failing-handler {random.OneOf(0, 2)} {calls}; {feed}",
            $"slow-handler {random.OneOf(5, 70)} {calls}; {feed}",
            $"{busy}; outage * {random.OneOf(5, 45, 200)}; {random.OneOf(feed, "wait 0", "wait 2; stop-member")}",
            $"{busy}; outage {random.Next(nodes) + 1} 20",
            $"{busy}; recreate-input {random.OneOf(1, 3)} gap={random.OneOf(0, 0, 10)}; feed 400",
            $"{busy}; stop-member",
            $"{busy}; kill-member",
            .. way.IsAlone() ? (string[])[] : [$"{busy}; add-member", $"grow-input 2; {feed}"],
        ];
        return random.OneOf(events);
    }
}
