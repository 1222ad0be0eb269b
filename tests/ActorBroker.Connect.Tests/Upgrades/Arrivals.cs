using System.Text.Json.Nodes;
using ActorBroker.Client;

namespace ActorBroker.Connect.Tests.Upgrades;

/// <summary>Compares what has arrived in a topic or a target with what is expected, in any order.</summary>
internal static class Arrivals
{
    /// <summary>For a place that only grows: a repetition fails at once.</summary>
    public static async Task AwaitEachOnceAsync<T>(string place, IEnumerable<T> expected, Func<Task<IEnumerable<T>>> read)
    {
        var wanted = Sorted(expected);
        var found = await Eventually.GetAsync(
            async () => Sorted(await read()), all => all.Length >= wanted.Length, UpgradedNode.TimeLimit, place, Text(wanted));
        Assert.True(wanted.SequenceEqual(found), $"{place} has\n{Text(found)}\ninstead of\n{Text(wanted)}");
    }

    /// <param name="read">Returns the rows in the form of <see cref="Item.ToString"/>.</param>
    public static Task AwaitRowsAsync(string place, IEnumerable<Item> expected, Func<Task<IEnumerable<string>>> read)
    {
        var wanted = Sorted(expected);
        return Eventually.GetAsync(
            async () => Sorted(await read()), found => found.SequenceEqual(wanted), UpgradedNode.TimeLimit, place, Text(wanted));
    }

    public static Task AwaitEventsAsync(this UpgradedNode node, string topic, IEnumerable<ChangeEvent> expected) =>
        AwaitEachOnceAsync(topic, expected, () => node.EventsAsync(topic));

    public static async Task<IEnumerable<ChangeEvent>> EventsAsync(this UpgradedNode node, string topic) =>
        (await node.ValuesAsync(topic)).Select(ChangeEvent.Of);

    /// <summary>The committed values of all partitions, without tombstones.</summary>
    public static async Task<IEnumerable<JsonNode>> ValuesAsync(this UpgradedNode node, string topic) =>
        (await node.RecordsAsync(topic)).Select(json => JsonNode.Parse(json)).OfType<JsonNode>();

    /// <summary>The committed values of all partitions, as text.</summary>
    public static async Task<IEnumerable<string>> RecordsAsync(this UpgradedNode node, string topic)
    {
        List<string> values = [];
        if (await node.Harness.Client.Admin.FindTopicAsync(topic) is not { } found) return values;
        foreach (var partition in found.Partitions)
        {
            values.AddRange((await DecodedTopic.ReadAsync(node.Harness.Client, topic, partition.Number)).Select(each => each.Json));
        }

        return values;
    }

    /// <summary>A row's JSON in the form of <see cref="Item.ToString"/>.</summary>
    public static string RowOf(JsonNode row) => $"{row["id"]}|{row["name"]}";

    private static string[] Sorted<T>(IEnumerable<T> all) => [.. all.Select(each => $"{each}").Order(StringComparer.Ordinal)];

    private static string Text(string[] all) => $"[{string.Join(", ", all)}]";
}
