using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Administration.Lineage;

/// <summary>Reads a topology's topics and rates from the reports that its members write to the topic NAME-members.</summary>
internal static class TopologyReader
{
    private const int ReportsMax = 400;

    /// <summary>Members report every ten seconds.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(35);

    private static readonly string[] InternalSuffixes =
        ["-changelog", "-repartition", "-asks", "-answers", InternalNames.MembersSuffix, InternalNames.TopologySuffix];

    /// <summary>A topology's group has the topology's name.</summary>
    public static bool IsTopology(string name, Func<string, bool> exists) =>
        exists(name + InternalNames.MembersSuffix) && exists(name + InternalNames.TopologySuffix);

    /// <summary>Whether only a topology reads the topic, judging by its name. Late events and dead letters are meant for the
    /// operator.</summary>
    public static bool IsInternal(string topic, Func<string, bool> exists) =>
        Array.Exists(InternalSuffixes, suffix => topic.EndsWith(suffix, StringComparison.Ordinal))
        && Enumerable.Range(1, topic.Length - 1).Any(at => topic[at] == '-' && IsTopology(topic[..at], exists));

    /// <returns>Null if no report describes the topology. A stopped topology is drawn from its newest report, with rates of 0.</returns>
    public static async Task<TopologyFacts?> ReadAsync(BrokerClient client, string name, CancellationToken ct)
    {
        var partition = new TopicPartition(name + InternalNames.MembersSuffix, 0);
        var end = (await client.Admin.OffsetsAsync([partition], OffsetSpec.Latest, ct: ct))[partition].Offset;
        var since = client.Admin.Options.Clock.GetUtcNow() - SilenceMax;
        var (newest, alive) = (default(Report), new Dictionary<string, Report?>());
        await using var consumer = client.CreateConsumer<string, byte[]>(new() { OffsetReset = OffsetReset.Earliest });
        consumer.Assign([new TopicPartitionStart(partition, Start.At(new Offset(Math.Max(0, end.Value - ReportsMax)))) { End = end }]);
        await foreach (var record in consumer.WithCancellation(ct))
        {
            var report = Parse(record.Value);
            newest = report ?? newest;
            alive[record.Key ?? ""] = record.Timestamp >= since ? report : null;
        }

        return newest is null ? null : new(RatesOf(part => part.Reads), RatesOf(part => part.Writes));

        Dictionary<string, double> RatesOf(Func<Part, Edge?[]?> side) =>
            alive.Values.SelectMany(report => EdgesOf(report, side)).Concat(EdgesOf(newest, side).Select(edge => edge with { Rate = 0 }))
                .GroupBy(edge => edge.Topic!).ToDictionary(same => same.Key, same => same.Sum(edge => Math.Clamp(edge.Rate, 0, 1e12)));
    }

    private static IEnumerable<Edge> EdgesOf(Report? report, Func<Part, Edge?[]?> side) =>
        (report?.Parts ?? []).OfType<Part>().SelectMany(part => side(part) ?? []).OfType<Edge>().Where(edge => edge.Topic is not null);

    /// <returns>Null if the member has left, or the value is not a report. Any client with Write permission may have produced it.</returns>
    private static Report? Parse(byte[]? json)
    {
        try
        {
            var report = json is [_, ..] ? JsonSerializer.Deserialize(json, LineageJson.Default.Report) : null;
            return report?.Parts is null ? null : report;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    internal sealed record Report(Part?[]? Parts);

    internal sealed record Part(Edge?[]? Reads, Edge?[]? Writes);

    internal sealed record Edge(string? Topic, [property: JsonNumberHandling(JsonNumberHandling.Strict)] double Rate);
}
