using System.ComponentModel;
using ActorBroker.Administration;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Metrics;

namespace ActorBroker.WebConsole.Api;

/// <summary>A time series.</summary>
internal sealed record Series(
    [property: Description("Milliseconds since 1970.")] long[] Times, [property: Description("Null where unknown.")] float?[] Values);

internal sealed record GroupRow(
    string Name,
    [property: Description("The Kafka group state; absent while a node is unresponsive.")] string? State,
    [property: Description("The first few topics with committed offsets.")] string[] Topics,
    int TopicCount,
    [property: Description("The distance from committed offsets to partition end offsets; absent if unknown.")] long? Lag,
    [property: Description("A leader or the coordinator is unavailable: the lag is the last known one.")] bool IsStale)
{
    public Series? Trend { get; init; }

    public bool IsShare { get; init; }

    [Description("The lag without deleted records, and with its topics' partitions in which it has no commit; absent if unknown.")]
    public long? Unread { get; init; }

    [Description("The count of unread records is the last known one.")]
    public bool IsUnreadStale { get; init; }

    public Series? UnreadTrend { get; init; }
}

internal sealed record MemberView(string Id, string? Instance, string Client, string Host,
    [property: Description("May be truncated.")] string[] Partitions, int PartitionCount);

internal sealed record GroupPartition(
    string Topic, int Partition, long? Committed, long? End, long? Lag,
    [property: Description("The ID of the assigned member.")] string? Member,
    Series Trend, [property: Description("The lag is the last known one.")] bool IsStale)
{
    [Description("From the committed offset or the log start, whichever is later, to the end; absent if unknown.")]
    public long? Unread { get; init; }

    [Description("The count of unread records is the last known one.")]
    public bool IsUnreadStale { get; init; }

    public Series? UnreadTrend { get; init; }
}

internal sealed record GroupView(
    GroupRow Group, string Assignor, int MemberCount, MemberView[] Members, Page<GroupPartition> Partitions,
    [property: Description("The caller's permissions on it.")] AccessOperation[] May,
    [property: Description("A share group: a partition has several members, and committed is its start offset.")] bool IsShare);

/// <summary>Consumer groups, without their assignments and offsets in topics that the caller may not describe.</summary>
internal static class GroupsApi
{
    private const int NamedMax = 100;
    private const int MembersMax = 500;
    private const int ListedTrendPoints = 60;

    public static readonly Parameter[] ListQuery =
    [
        .. ApiCall.Paging,
        new("topic", "Only this topic's groups, with their lag on it."),
        new("sort", "lag, unread, or name."),
        new("internal", "Include internal groups, as a topic's list always does.", "boolean"),
    ];

    public static async Task<Page<GroupRow>> ListAsync(ApiCall call)
    {
        var (sample, isWanted, topic) = (await call.SampleAsync(), call.Filter(), call.Query("topic"));
        var sort = call.Query("sort") ?? "lag";
        var withInternal = call.Query<bool>("internal") == true;
        var rows = Rows(call, sample, topic).Where(
            row => isWanted(row.Name) && (topic is null ? withInternal || !InternalNames.HasPrefix(row.Name) : row.TopicCount > 0));
        return call.PageOf(
            rows.OrderByDescending(row => sort switch { "lag" => row.Lag, "unread" => row.Unread ?? row.Lag, _ => 0 })
                .ThenBy(row => row.Name, StringComparer.Ordinal),
            row => WithTrend(call, sample, row, topic));
    }

    public static async Task<GroupView> DescribeAsync(ApiCall call)
    {
        var (name, sample, isWanted, sampler) = (call["group"], await call.SampleAsync(), call.Filter(), call.Services.Sampler);
        var group = await FindAsync(call)
            ?? (sample.Lags.Contains(name)
                ? new GroupDescription(name, "Empty", "", "", [])
                : throw Refusal.NotFound("There is no such group."));
        var members = group.Members.Select(
            member => member with { Partitions = member.Partitions.RemoveAll(each => !call.Caller.CanDescribeTopic(each.Topic)) })
                .ToArray();
        var memberOfPartition = members.SelectMany(member => member.Partitions, (member, partition) => (partition, member.MemberId))
            .DistinctBy(each => each.partition).ToDictionary();
        var lags = LagsOf(call, sample, name).ToDictionary(each => each.Partition, PartitionLag? (each) => each);
        var progress = ProgressOf(call, sample, name, topic: null, memberOfPartition.Keys).ToDictionary(each => each.Partition);
        var partitions = progress.Keys.Union(memberOfPartition.Keys).Where(each => isWanted(each.Topic))
            .OrderBy(each => each.Topic, StringComparer.Ordinal).ThenBy(each => each.Partition);
        var (lagWindow, unreadWindow) = (sampler.Lags.Now(ListedTrendPoints), sampler.Unread.Now(ListedTrendPoints));
        var isShare = group.ProtocolType == ShareGroupAdmin.ProtocolType;
        var starts = isShare ? await call.Admin.ShareGroupOffsetsAsync(name, ct: call.Ct) : null;
        var row = RowOf(call, sample, name, topic: null, memberOfPartition.Keys) with { State = group.State, IsShare = isShare };
        return new GroupView(
            WithTrend(call, sample, row, points: History<string>.PointsMax),
            group.ProtocolName,
            members.Length,
            [.. members.Take(MembersMax).Select(ViewOf)],
            call.PageOf(partitions, Show),
            call.Caller.OperationsOn(ResourceKind.Group, name), isShare);

        GroupPartition Show(TopicPartition partition)
        {
            var partitionLag = lags.GetValueOrDefault(partition);
            var (lag, trend) = (partitionLag?.Lag, TrendOf(lagWindow, name, partition));
            var (sampled, isUnreadStale) = progress.GetValueOrDefault(partition);
            var (offset, end) = (partitionLag?.Offset, sample.LeaderMetricsOf(partition)?.HighWatermark);
            if (starts?.TryGetValue(partition, out var current) == true)
            {
                // The start offset is newer than the sample, whose end and lag would contradict it.
                (offset, lag) = (current.Start.Value, current.Lag ?? lag);
                end = Math.Max(end ?? 0, current.Start.Value + (current.Lag ?? 0));
            }

            return new(partition.Topic, partition.Partition, offset, end, lag,
                memberOfPartition.GetValueOrDefault(partition), trend, partitionLag?.IsStale == true)
            {
                Unread = isShare ? lag : sampled.Unread,
                IsUnreadStale = isUnreadStale,
                UnreadTrend = TrendOf(unreadWindow, name, partition),
            };
        }
    }

    public static Task DeleteAsync(ApiCall call) => call.Admin.DeleteGroupAsync(call["group"], ct: call.Ct);

    /// <summary>The group that the path names, or null if it does not exist.</summary>
    public static async Task<GroupDescription?> FindAsync(ApiCall call)
    {
        try
        {
            return await call.Admin.DescribeGroupAsync(call["group"], ct: call.Ct) is { State: not "Dead" } group ? group : null;
        }
        catch (GroupException none) when (none.Error == SessionError.GroupNotFound)
        {
            return null;
        }
    }

    /// <param name="topic">Limits the lag to this topic; null for all.</param>
    public static IEnumerable<GroupRow> Rows(ApiCall call, Sample sample, string? topic = null) =>
        sample.Groups.Where(call.Caller.CanDescribeGroup).Select(name => RowOf(call, sample, name, topic));

    public static GroupRow WithTrend(ApiCall call, Sample sample, GroupRow row, string? topic = null, int points = ListedTrendPoints)
    {
        var (name, sampler) = (row.Name, call.Services.Sampler);
        return row with
        {
            Trend = TrendOf(sampler.Lags.Now(points), name, LagsOf(call, sample, name, topic).Select(each => each.Partition)),
            UnreadTrend = TrendOf(sampler.Unread.Now(points), name, ProgressOf(call, sample, name, topic).Select(each => each.Partition)),
        };
    }

    private static Series TrendOf(History<(string, TopicPartition)>.Window window, string group, params IEnumerable<TopicPartition> of) =>
        new(window.Times, window.SumOrUnknown(of.Select(partition => (group, partition))));

    private static IEnumerable<PartitionLag> LagsOf(ApiCall call, Sample sample, string group, string? topic = null) =>
        sample.Lags[group].Where(each => IsShown(call, each.Partition, topic));

    private static IEnumerable<SampledProgress> ProgressOf(
        ApiCall call, Sample sample, string group, string? topic, params IEnumerable<TopicPartition> assigned) =>
        sample.ProgressOf(group, assigned).Where(each => IsShown(call, each.Partition, topic));

    private static bool IsShown(ApiCall call, TopicPartition partition, string? topic) =>
        (topic is null || partition.Topic == topic) && call.Caller.CanDescribeTopic(partition.Topic);

    private static GroupRow RowOf(ApiCall call, Sample sample, string name, string? topic, params IEnumerable<TopicPartition> assigned)
    {
        SampledProgress[] progress = [.. ProgressOf(call, sample, name, topic, assigned)];
        PartitionLag[] lags = [.. LagsOf(call, sample, name, topic)];
        string[] topics = [.. lags.Select(each => each.Partition.Topic).Distinct().Order(StringComparer.Ordinal)];
        var isKnown = lags.Length == 0 ? sample.KnowsAllGroups : lags.All(each => each.Lag is not null);
        var (lag, isStale) = (isKnown ? lags.Sum(each => each.Lag) : null, !isKnown || lags.Any(each => each.IsStale));
        return new GroupRow(name, sample.States.GetValueOrDefault(name), [.. topics.Take(NamedMax)], topics.Length, lag, isStale)
        {
            IsShare = sample.ShareGroups.Contains(name),
            Unread = lags.Length > 0 || sample.KnowsAllGroups ? PartitionProgress.UnreadOf(progress.Select(each => each.Progress)) : null,
            IsUnreadStale = isStale || progress.Any(each => each.IsStale),
        };
    }

    private static MemberView ViewOf(GroupMember member) => new(
        member.MemberId,
        member.InstanceId.Length == 0 ? null : member.InstanceId,
        member.ClientId,
        member.ClientHost.TrimStart('/'),
        [.. member.Partitions.Take(NamedMax).Select(each => each.ToString())],
        member.Partitions.Length);
}
