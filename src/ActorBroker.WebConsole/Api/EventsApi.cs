using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Sessions.Authorization;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Api;

internal sealed record EventView(
    DateTimeOffset Time, string Kind, string Sentence, string Cause, int? Epoch, string? Group, string? Client, string[] Topics,
    int[] Nodes);

internal sealed record EventsView(EventView[] Events, bool HasOlder, string[] Kinds);

/// <summary>The event history, limited to the groups and topics that the caller may describe.</summary>
internal static class EventsApi
{
    private const int EventsMax = 1000;
    private const int TopicsMax = 5;

    public static readonly Parameter[] Query =
    [
        new("topic", "Only events about this topic."),
        new("partition", "Only events about this partition of the topic.", "integer"),
        new("group", "Only events about this group."),
        new("client", "A client id, a member id, a user, an address or a transactional id."),
        new("node", "Only events about this node.", "integer"),
        new("kind", $"One of: {string.Join(", ", EventKinds.All)}."),
        new("since", "At this time or later; ISO 8601."),
        new("until", "Before this time; ISO 8601."),
        new("internal", "Include internal groups and topics; true by default.", "boolean"),
        new("take", $"Maximum results: 1 to {EventsMax}; 100 by default.", "integer"),
    ];

    public static async Task<EventsView> ListAsync(ApiCall call)
    {
        var take = call.Query<int>("take") ?? 100;
        if (take is < 1 or > EventsMax) throw Refusal.BadRequest($"take={take}: use 1 to {EventsMax}.");
        using var permit = call.Services.Searches.Take(call.Caller.RateLimitedUser);
        var withInternal = call.Query<bool>("internal") != false;
        var filter = new EventFilter
        {
            Topic = call.Query("topic"),
            Partition = call.Query<int>("partition"),
            Group = call.Query("group"),
            Client = call.Query("client"),
            Node = call.Query<int>("node"),
            Kinds = call.Query("kind") is { } kind ? [kind] : [],
            Since = call.QueryTime("since"),
            Until = call.QueryTime("until"),
            Limit = take + 1,
            MayDescribe = (resource, name) =>
                (withInternal || !InternalNames.HasPrefix(name))
                    && call.Caller.HasPermission(new RequiredPermission(AccessOperation.Describe, resource, name)),
        };
        TimeInterval.Check(filter.Since, filter.Until);
        var events = await call.Admin.ReadEventsAsync(filter, ct: call.Ct);
        return new EventsView([.. events.Reverse().Take(take).Select(ViewOf)], events.Count > take, [.. EventKinds.All]);
    }

    private static EventView ViewOf(CausalEvent entry) => new(
        entry.Time, entry.Kind, entry.Sentence, entry.Cause, entry.Epoch, entry.Group, entry.Client,
        [.. entry.Partitions.Select(each => each.Topic).Distinct().Take(TopicsMax)], [.. entry.Nodes]);
}
