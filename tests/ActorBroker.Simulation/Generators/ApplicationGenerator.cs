using System.Text.Json;
using ActorBroker.Simulation.Applications;
using ActorBroker.Simulation.Applications.Recipes;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Generators;

/// <summary>An application consumes and produces in one of the libraries' ways, through a few ordinary events.</summary>
internal static class ApplicationGenerator
{
    private const int EventsMin = 3, EventsMax = 6;

    /// <summary>Retention is the product's default. The other settings only spare the hour for which a single node distrusts a jump of its
    /// clock, and the minutes between two checks for expired offsets.</summary>
    private const string DaysSettings =
        "broker.log.retention-age=7d broker.clock.jump-delay=0s broker.groups.offsets-retention-check-interval=5s";

    /// <summary>What happens to a recipe.</summary>
    private enum Incident
    {
        EightDays,
        OverAYear,
        ProducerPause,
        AbortedTransaction,
        DependencyOutage,
        Librdkafka,
        Backlog,
    }

    /// <summary>The first this many seeds of <see cref="WithDefaults"/> give each recipe each incident, and no other.</summary>
    public static int RecipeSeeds => Enum.GetValues<Recipe>().Length * Enum.GetValues<Incident>().Length;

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

    /// <summary>A recipe that sets no option meets an incident, among deployments and crashes. Later seeds mix the incidents.</summary>
    public static Script WithDefaults(int seed)
    {
        var (random, recipes, incidents) = (Draws.From(seed), Enum.GetValues<Recipe>(), Enum.GetValues<Incident>());
        var (recipe, first) = (recipes[(seed - 1) % recipes.Length], incidents[(seed - 1) / recipes.Length % incidents.Length]);
        Incident[] all = [first, .. random.Shuffled(incidents).Take(seed <= RecipeSeeds ? 0 : random.Next(1, 4))];
        var nodes = random.OneIn(seed <= RecipeSeeds ? 8 : 3) ? 3 : 1;
        var keepsInput = first == Incident.EightDays || random.OneIn(2);
        List<string> steps =
        [
            $"cluster {nodes} {DaysSettings}",
            $"recipe {random.OneOf(3, 4)} program={NameOf(recipe)} {(keepsInput ? "retention.ms=-1" : "")}",
            first == Incident.Librdkafka && (recipe.IsJoin() || seed > RecipeSeeds) ? UseLibrdkafka(random, recipe) : "",
            first == Incident.Backlog ? "send 30; wait 5; start-instance" : "start-instance; wait 3",
        ];
        foreach (var incident in all)
        {
            steps.Add($"send 20; {random.OneOf("", "wait 1; start-instance", "wait 1; kill-instance; start-instance")}");
            steps.Add(StepsOf(incident, random, recipe));
        }

        steps.Add("send 20");
        return Script.Of("defaults", seed, steps);
    }

    private static string StepsOf(Incident incident, Random random, Recipe recipe) => incident switch
    {
        Incident.EightDays => Days(8, random, recipe),
        Incident.OverAYear => Days(400, random, recipe),
        Incident.ProducerPause => "send 30 pause=45",
        Incident.AbortedTransaction => "send-aborted 10",
        Incident.DependencyOutage => "fail-call; send 20; await-sent; fail-dependency 60; send 20; wait 55; send 40",
        Incident.Librdkafka => $"await-sent; {UseLibrdkafka(random, recipe)}; send 20",
        Incident.Backlog => "stop-instances; send 30; await-sent; start-instance",
    };

    private static string UseLibrdkafka(Random random, Recipe recipe) =>
        $"use-librdkafka {(recipe.IsJoin() ? random.OneOf(Shop.Orders, Shop.Users) : Shop.Orders)}";

    /// <summary>The application is stopped meanwhile, with or without the nodes. Through the longer time, it may be idle instead.</summary>
    private static string Days(int days, Random random, Recipe recipe) => $"{(recipe.HasDeadLetters() ? "send-poison" : "")}; compare; "
        + (days > 8 && random.OneIn(2) ? $"pass-days {days}"
            : $"stop-instances; pass-days {days} {random.OneOf("", "nodes=stopped")}; start-instance");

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
