using ActorBroker.Administration;
using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Controller.Commands;
using ActorBroker.Messages;
using ActorBroker.Topics;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Metrics;

namespace ActorBroker.WebConsole.Api;

/// <summary>Topics, their partitions and their settings.</summary>
internal static class TopicsApi
{
    private static readonly TimeSpan OffsetsTimeout = TimeSpan.FromSeconds(4);

    public static readonly Parameter[] ListQuery =
    [
        .. ApiCall.Paging,
        new("sort", "name, or the largest first: partitions, size, in, out."),
        new("internal", "Include internal topics.", "boolean"),
    ];

    public static async Task<Page<TopicRow>> ListAsync(ApiCall call)
    {
        var (sample, image, isWanted, withInternal) =
            (await call.SampleAsync(), call.Image, call.Filter(), call.Query<bool>("internal") == true);
        Func<TopicImage, double?> weight = call.Query("sort") switch
        {
            null or "name" => _ => 0,
            "partitions" => topic => topic.Partitions.Length,
            "size" => topic => sample.BytesOf(topic),
            "in" => topic => sample.RatesOf(topic)?.RecordsIn,
            "out" => topic => sample.RatesOf(topic)?.RecordsOut,
            _ => throw Refusal.BadRequest("sort is one of name, partitions, size, in and out."),
        };
        var topics = image.Topics.Values.Where(
            topic => (withInternal || !(Sample.IsInternal(topic.Name) || StreamsApi.IsInternalTopic(image, topic.Name)))
                && isWanted(topic.Name) && call.Caller.CanDescribeTopic(topic.Name));
        var page = call.PageOf(topics.OrderByDescending(weight).ThenBy(topic => topic.Name, StringComparer.Ordinal), topic => topic);
        return new(page.Total, page.Skip, await RowsAsync(call, sample, page.Items));
    }

    public static async Task<TopicView> DescribeAsync(ApiCall call)
    {
        var (topic, sample) = (call.Topic(), await call.SampleAsync());
        var rows = await RowsAsync(call, sample, [topic]);
        return new TopicView(
            rows[0], RateHistory.Of(call, [topic.Name]), call.Caller.OperationsOn(ResourceKind.Topic, topic.Name),
            TieringView.Of(call, topic, sample), ValidationView.Of(SettingsOf(call, topic).Validation),
            (long)TrashRetentionOf(call, topic).TotalMilliseconds, topic.Id);
    }

    public static async Task<Page<PartitionView>> PartitionsAsync(ApiCall call)
    {
        var (topic, sample, image) = (call.Topic(), await call.SampleAsync(), call.Image);
        var page = call.PageOf(topic.Partitions, partition => (Name: new TopicPartition(topic.Name, partition.Number), Image: partition));
        var starts = await StartsAsync(call, sample, page.Items.Select(each => each.Name));
        return new(page.Total, page.Skip, [.. page.Items.Select(each => new PartitionView(
            PartitionPlace.Of(each.Image, image),
            each.Image.Epoch.Value,
            starts?.GetValueOrDefault(each.Name)?.Offset.Value,
            sample.LeaderMetricsOf(each.Name)?.HighWatermark,
            sample.LeaderMetricsOf(each.Name)?.Bytes,
            UploadView.Of(sample.LeaderMetricsOf(each.Name))))]);
    }

    public static async Task<SettingView[]> SettingsAsync(ApiCall call) =>
    [
        .. from entry in await call.Admin.DescribeConfigsAsync(call.Topic().Name, ct: call.Ct)
           let setting = TopicSetting.All.GetValueOrDefault(entry.Name)
           select new SettingView(entry.Name, entry.Value, entry.Source, setting?.Documentation, setting?.IsIdle == true),
    ];

    public static async Task CreateAsync(ApiCall call, TopicToCreate wanted)
    {
        var name = call["topic"];
        if (TopicNames.Validate(name) is { } problem) throw Refusal.BadRequest($"It is not created: {problem}.");
        call.Details = Format(wanted.Settings ?? []);
        var settings = PlainValuesOf(wanted.Settings ?? []);
        await call.Admin.CreateTopicAsync(new NewTopic(name, wanted.Partitions ?? -1, wanted.Replicas ?? -1, settings), ct: call.Ct);
        await call.Services.Host.Node.AwaitTopicAsync(name, call.Ct);    // the topic's page loads next, from this node
    }

    public static Task DeleteAsync(ApiCall call) => call.Admin.DeleteTopicAsync(call.Topic().Name, ct: call.Ct);

    public static Task AddPartitionsAsync(ApiCall call, PartitionCount count)
    {
        call.Details = MessageFormat.Count(count.Total, "partition");
        return call.Admin.AddPartitionsAsync(call.Topic().Name, count.Total, ct: call.Ct);
    }

    public static Task ChangeAsync(ApiCall call, Dictionary<string, string?> settings)
    {
        call.Details = Format(settings!);
        var (set, reset) = Split(settings);
        return call.Admin.AlterConfigsAsync(call.Topic().Name, set, reset, ct: call.Ct);
    }

    public static Task<SettingsEffect> PlanChangeAsync(ApiCall call, Dictionary<string, string?> settings)
    {
        var (topic, (set, reset)) = (call.Topic(), Split(settings));
        return SettingsEffect.OfAsync(
            call.Admin, topic.Name, set, reset, () => Task.FromResult<TimeSpan?>(TrashRetentionOf(call, topic)), call.Ct);
    }

    public static TopicSettings SettingsOf(ApiCall call, TopicImage topic) =>
        call.Services.Host.Node.Settings.TopicDefaults.With(call.Image.ConfigsOf(topic));

    private static TimeSpan TrashRetentionOf(ApiCall call, TopicImage topic) => TrashManager.BypassesTrash(topic, call.Image)
        ? TimeSpan.Zero
        : call.Image.Agreed.DurationOf(AgreedSettings.TrashRetention, call.Services.Host.Node.Settings.Cluster.TrashRetention);

    private static (Dictionary<string, string> Set, string[] Reset) Split(Dictionary<string, string?> settings)
    {
        var set = PlainValuesOf(settings.Where(each => each.Value is not null)!);
        return (set, [.. settings.Keys.Except(set.Keys)]);
    }

    private static Dictionary<string, string> PlainValuesOf(IEnumerable<KeyValuePair<string, string>> settings)
    {
        try
        {
            return Quantities.SettingValuesOf(settings);
        }
        catch (AdministrationException unusable)
        {
            throw Refusal.BadRequest($"{unusable.Message}.");
        }
    }

    private static async Task<TopicRow[]> RowsAsync(ApiCall call, Sample sample, IReadOnlyList<TopicImage> topics)
    {
        var image = call.Image;
        var starts = await StartsAsync(call, sample, topics.SelectMany(PartitionsOf));
        return
        [
            .. topics.Select(topic => TopicRow.Of(topic, image, sample) with
            {
                Records = PartitionsOf(topic).Aggregate((long?)0, (sum, partition) => sum + RecordsIn(partition)),
                CleanupPolicy = TopicSetting.All["cleanup.policy"].Show(SettingsOf(call, topic)),
            }),
        ];

        long? RecordsIn(TopicPartition partition) =>
            sample.LeaderMetricsOf(partition)?.HighWatermark - starts?.GetValueOrDefault(partition)?.Offset.Value is { } span
                ? Math.Max(0, span)
                : null;

        static IEnumerable<TopicPartition> PartitionsOf(TopicImage topic) =>
            topic.Partitions.Select(each => new TopicPartition(topic.Name, each.Number));
    }

    /// <summary>Queries only leaders that have just reported, so that a failed node does not delay the page.</summary>
    private static Task<IReadOnlyDictionary<TopicPartition, FoundOffset>?> StartsAsync(
        ApiCall call, Sample sample, IEnumerable<TopicPartition> partitions) => call.Admin
            .OffsetsAsync(
                [.. partitions.Where(each => sample.LeaderMetricsOf(each) is not null)], OffsetSpec.Earliest, OffsetsTimeout, call.Ct)
            .OrNullAsync();

    private static string Format(Dictionary<string, string> settings) =>
        string.Join(", ", settings.Select(each => $"{each.Key}={each.Value ?? "(default)"}"));
}
