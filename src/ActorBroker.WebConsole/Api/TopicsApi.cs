using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Topics;
using ActorBroker.WebConsole.Figures;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Api;

/// <summary>Topics, their partitions and their settings.</summary>
internal static class TopicsApi
{
    public static readonly Parameter[] ListQuery =
    [
        .. Call.Paging,
        new("sort", "name, or the largest first: partitions, size, in, out."),
        new("internal", "Include internal topics.", "boolean"),
    ];

    public static async Task<Page<TopicRow>> ListAsync(Call call)
    {
        var (sample, image, isWanted, withInternal) = (await call.SampleAsync(), call.Image, call.Filter(), call.Query<bool>("internal") == true);
        Func<Cluster.TopicImage, double> weight = call.Query("sort") switch
        {
            null or "name" => _ => 0,
            "partitions" => topic => topic.Partitions.Length,
            "size" => topic => sample.BytesOf(topic.Name),
            "in" => topic => sample.RatesOf(topic.Name).RecordsIn,
            "out" => topic => sample.RatesOf(topic.Name).RecordsOut,
            _ => throw Refusal.BadRequest("sort is one of name, partitions, size, in and out."),
        };
        var topics = image.Topics.Values.Where(topic => (withInternal || !Sample.IsInternal(topic.Name)) && isWanted(topic.Name) && call.Caller.SeesTopic(topic.Name));
        return call.PageOf(topics.OrderByDescending(weight).ThenBy(topic => topic.Name, StringComparer.Ordinal), topic => TopicRow.Of(topic, image, sample));
    }

    public static async Task<TopicView> DescribeAsync(Call call)
    {
        var (topic, sample) = (call.Topic(), await call.SampleAsync());
        return new TopicView(TopicRow.Of(topic, call.Image, sample), RateHistory.Of(call, [topic.Name]), call.Caller.OperationsOn(ResourceKind.Topic, topic.Name));
    }

    public static async Task<Page<PartitionView>> PartitionsAsync(Call call)
    {
        var (topic, sample, image) = (call.Topic(), await call.SampleAsync(), call.Image);
        var page = call.PageOf(topic.Partitions, partition => (Name: new TopicPartition(topic.Name, partition.Number), Image: partition));
        TopicPartition[] led = [.. page.Items.Where(each => image.LeaderOf(each.Image) != NodeId.None).Select(each => each.Name)];
        var starts = await call.Admin.OffsetsAsync(led, OffsetSpec.Earliest, ct: call.Ct);
        return new(page.Total, page.Skip, [.. page.Items.Select(each => new PartitionView(
            PartitionPlace.Of(each.Image, image),
            each.Image.Epoch.Value,
            starts.GetValueOrDefault(each.Name)?.Offset.Value,
            sample.Led(each.Name)?.HighWatermark,
            sample.Led(each.Name)?.Bytes))]);
    }

    public static async Task<SettingView[]> SettingsAsync(Call call) =>
        [.. (await call.Admin.DescribeConfigsAsync(call.Topic().Name, ct: call.Ct)).Select(entry => new SettingView(entry.Name, entry.Value, entry.Source))];

    public static async Task CreateAsync(Call call, TopicToCreate wanted)
    {
        var name = call["topic"];
        if (TopicNames.Validate(name) is { } problem) throw Refusal.BadRequest($"It is not created: {problem}.");
        call.Details = Told(wanted.Settings ?? []);
        await call.Admin.CreateTopicAsync(new NewTopic(name, wanted.Partitions ?? -1, wanted.Replicas ?? -1, wanted.Settings), ct: call.Ct);
        await call.Services.Host.Node.AwaitTopicAsync(name, call.Ct);    // the page of the topic comes next, and asks this node
    }

    public static Task DeleteAsync(Call call) => call.Admin.DeleteTopicAsync(call.Topic().Name, ct: call.Ct);

    public static Task AddPartitionsAsync(Call call, PartitionCount count)
    {
        call.Details = Words.Count(count.Total, "partition");
        return call.Admin.AddPartitionsAsync(call.Topic().Name, count.Total, ct: call.Ct);
    }

    public static Task ChangeAsync(Call call, Dictionary<string, string?> settings)
    {
        call.Details = Told(settings!);
        var set = settings.Where(each => each.Value is not null).ToDictionary(each => each.Key, each => each.Value!);
        return call.Admin.AlterConfigsAsync(call.Topic().Name, set, [.. settings.Keys.Except(set.Keys)], ct: call.Ct);
    }

    private static string Told(Dictionary<string, string> settings) => string.Join(", ", settings.Select(each => $"{each.Key}={each.Value ?? "(default)"}"));
}
