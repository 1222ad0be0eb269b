using System.ComponentModel;
using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Metrics;

namespace ActorBroker.WebConsole.Api;

internal sealed record UploadView(
    [property: Description("In the object store.")] long RemoteBytes,
    [property: Description("Not uploaded yet.")] long PendingBytes,
    [property: Description("How long the oldest upload that is due has waited.")] long LagMs)
{
    public static UploadView? Of(ReplicaMetrics? leader) =>
        leader is { } known ? new(known.RemoteBytes, known.UploadPendingBytes, (long)known.UploadLag.TotalMilliseconds) : null;
}

/// <summary>A topic's tiered storage, as its leaders report it.</summary>
internal sealed record TieringView(
    [property: Description("Of all partitions; absent unless all leaders have reported.")] UploadView? Uploads,
    [property: Description("remote.log.copy.disable is set.")] bool IsPaused,
    [property: Description("One for each leader that cannot update the object store.")] string[] Problems)
{
    /// <returns>Null if the topic is not tiered.</returns>
    public static TieringView? Of(ApiCall call, TopicImage topic, Sample sample)
    {
        var settings = TopicsApi.SettingsOf(call, topic).Tiering;
        if (!settings.IsEnabled || Topics.TopicNames.IsInternal(topic.Name)) return null;
        var all = topic.Partitions.Select(each => UploadView.Of(sample.LeaderMetricsOf(new(topic.Name, each.Number)))).OfType<UploadView>()
            .ToList();
        var total = all.Count < topic.Partitions.Length
            ? null
            : new UploadView(all.Sum(each => each.RemoteBytes), all.Sum(each => each.PendingBytes), all.Max(each => each.LagMs));
        var problems =
            from leader in topic.Partitions.Select(call.Image.LeaderOf).Distinct()
            let problem = sample.Node(leader)?.Metrics.ObjectStoreProblem
            where problem is not null
            select $"Node {leader} cannot update the object store{(call.Caller.CanDescribeCluster ? $": {problem}" : ".")}";
        return new(total, !settings.Uploads, [.. problems]);
    }
}
