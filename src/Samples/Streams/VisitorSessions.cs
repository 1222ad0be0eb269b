using ActorBroker.Streams;

namespace ActorBroker.Samples.Streams;

/// <summary>Groups each visitor's page views into visits, which end after 30 minutes of inactivity.</summary>
public static class VisitorSessions
{
    public static Topology Build(TimeSpan? gap = null)
    {
        var topology = new Topology("visitor-sessions");
        return topology.Stream<string, PageView>("page-views")
            .Window(Sessions.Of(gap ?? TimeSpan.FromMinutes(30)))
            .Aggregate<string[]>("pages", [], (pages, view) => [.. pages, view.Page], (older, newer) => [.. older, .. newer])
            .Select(visit => new Visit(visit.Key.Key, visit.Key.Start, visit.Key.End - visit.Key.Start, visit.Value))
            .To("visits");
    }

    internal static IEnumerable<(string Topic, string Key, object Value)> Events(Random random)
    {
        yield return ("page-views", $"visitor-{random.Next(20)}", new PageView($"/page/{random.Next(10)}"));
    }
}

/// <summary>A page view. The record's key is the visitor.</summary>
public sealed record PageView(string Page);

/// <summary>The pages that a visitor viewed in one session.</summary>
public sealed record Visit(string Visitor, DateTimeOffset Start, TimeSpan Duration, IReadOnlyList<string> Pages);
