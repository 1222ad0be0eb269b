using System.ComponentModel;
using System.Text.Json;
using ActorBroker.Administration.Lineage;
using ActorBroker.Cluster;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Records;

namespace ActorBroker.WebConsole.Api;

/// <summary>An edge between a sub-topology and a topic.</summary>
internal sealed record StreamEdge(
    string Topic, [property: Description("Records per second over all members, as last reported.")] double Rate)
{
    [Description("For a source topic: the lag in records.")]
    public long? Lag { get; init; }
}

/// <summary>A sub-topology: operators that process a partition together.</summary>
internal sealed record StreamPart(string[] Operators, StreamEdge[] Reads, StreamEdge[] Writes);

internal sealed record StreamMember(string Name, string? Address, int Partitions, long? Lag, double ReadRate, double WriteRate);

internal sealed record StreamRow(
    string Name, [property: Description("Members that have reported recently.")] int Members, long? Lag, double ReadRate, double WriteRate);

internal sealed record StreamView(
    StreamRow Stream, [property: Description("Empty where no member has reported them.")] StreamPart[] Parts, StreamMember[] Members);

/// <summary>Stream topologies, from the reports that their members write to the topic NAME-members.</summary>
internal static class StreamsApi
{
    private const int ReportsMax = 400;
    private const int ReportBytesMax = 256 * ByteSizes.KiB;

    /// <summary>Members report every ten seconds.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(35);

    private static readonly JsonSerializerOptions Reading = new(
        JsonSerializerDefaults.Web)
    { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true };

    /// <inheritdoc cref="TopologyReader.IsInternal"/>
    public static bool IsInternalTopic(ClusterImage image, string topic) =>
        TopologyReader.IsInternal(topic, name => image.Topic(name) is not null);

    /// <summary>A topology's consumer group has the topology's name.</summary>
    public static async Task<Page<StreamRow>> ListAsync(ApiCall call)
    {
        var (sample, isWanted) = (await call.SampleAsync(), call.Filter());
        var groups = sample.Groups.Where(
            name => isWanted(name) && call.Image.Topic(name + InternalNames.MembersSuffix) is not null
                && call.Caller.MayRead(name + InternalNames.MembersSuffix));
        var page = call.PageOf(groups.Order(StringComparer.Ordinal), name => name);
        List<StreamRow> rows = [];
        foreach (var name in page.Items) rows.Add((await DescribeAsync(call, name)).Stream);
        return new(page.Total, page.Skip, rows);
    }

    public static Task<StreamView> DescribeAsync(ApiCall call) => DescribeAsync(call, call["name"]);

    private static async Task<StreamView> DescribeAsync(ApiCall call, string name)
    {
        var topic = call.Image.Topic(name + InternalNames.MembersSuffix)
            ?? throw Refusal.NotFound("There is no such topology: none has run in this cluster.");
        var (newest, alive) = await ReadAsync(call, topic);
        StreamMember[] members = [.. alive.OrderBy(each => each.Member, StringComparer.Ordinal).Select(each => new StreamMember(
            each.Member, each.Address, each.Partitions.Length, SumOf(each.Partitions.Select(partition => partition.Lag)), each.ReadRate,
            each.WriteRate))];
        var lags = alive.SelectMany(each => each.Partitions).ToLookup(each => each.Topic, each => each.Lag);
        var parts = (newest?.Parts ?? []).Select((part, index) => new StreamPart(
            part.Operators,
            [.. part.Reads.Select(edge => new StreamEdge(edge.Topic, RateOf(index, each => each.Reads, edge.Topic))
            {
                Lag = alive.Count == 0 ? null : SumOf(lags[edge.Topic]),
            })],
            [.. part.Writes.Select(edge => new StreamEdge(edge.Topic, RateOf(index, each => each.Writes, edge.Topic)))]));
        var lag = alive.Count == 0 ? null : SumOf(members.Select(each => each.Lag));
        var row = new StreamRow(name, members.Length, lag, members.Sum(each => each.ReadRate), members.Sum(each => each.WriteRate));
        return new StreamView(row, [.. parts], members);

        static long? SumOf(IEnumerable<long?> lags) => lags.Aggregate((long?)0, (sum, each) => sum + each);

        double RateOf(int part, Func<StreamPart, StreamEdge[]> edges, string of) =>
            alive.Select(each => each.Parts?.ElementAtOrDefault(part)).OfType<StreamPart>().SelectMany(edges)
                .Where(edge => edge.Topic == of).Sum(edge => edge.Rate);
    }

    /// <returns>The newest report, from which even a stopped topology is drawn, and the last report of each live member.</returns>
    private static async Task<(Report? Newest, List<Report> Alive)> ReadAsync(ApiCall call, TopicImage topic)
    {
        var host = call.Services.Host;
        var sinceMs = (host.Clock.GetUtcNow() - SilenceMax).ToUnixTimeMilliseconds();
        var search = await RecordSearch.BeginAsync(call, topic, new SearchQuery { Limit = ReportsMax }, ReportsMax);
        var (newest, alive, seen) = (default(Report), new List<Report>(), new HashSet<string>());
        await foreach (var record in search.RunAsync(call.Ct))
        {
            if (record is null) continue;
            if (record.TimestampMs < sinceMs && newest is not null) break;
            var isMembersLatest = seen.Add(Convert.ToBase64String(record.Key ?? []));
            if ((isMembersLatest || newest is null) && Parse(record.Value) is { } report)
            {
                newest ??= report;
                if (isMembersLatest && record.TimestampMs >= sinceMs) alive.Add(report);
            }
        }

        return (newest, alive);
    }

    /// <returns>Null if the member has left, or the value is not a valid report. Any client with Write permission may have produced
    /// it.</returns>
    private static Report? Parse(byte[]? json)
    {
        try
        {
            return json is { Length: > 0 and <= ReportBytesMax }
                && JsonSerializer.Deserialize<Report>(json, Reading) is { IsComplete: true } report ? report : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private sealed record Report(
        string Member, ReportedPartition[] Partitions, double ReadRate, double WriteRate, string? Address = null,
        StreamPart[]? Parts = null)
    {
        /// <summary>List items can be null despite their nullable annotations.</summary>
        public bool IsComplete => !Partitions.Contains(null)
            && Array.TrueForAll(
                Parts ?? [], part => part is not null && !part.Operators.Contains(null) && !part.Reads.Concat(part.Writes).Contains(null));
    }

    private sealed record ReportedPartition(string Topic, long? Lag = null);
}
