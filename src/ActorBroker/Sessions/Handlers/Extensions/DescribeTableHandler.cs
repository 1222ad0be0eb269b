using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Objects;
using ActorBroker.Storage;
using ActorBroker.Topics;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>Names the newest metadata file of a topic's table, and says whether its writer has yet to continue it after a
/// restore.</summary>
internal sealed class DescribeTableHandler() : RequestHandler<DescribeTableRequest>(ApiKey.DescribeTable)
{
    protected override void Handle(PendingRequest request, DescribeTableRequest body)
    {
        if (TableOperation.RequireTopic(request, body, body.Topic, body.TopicId, ErrorCode.UnknownTopicId) is not { } topic) return;
        new TableOperation(request, new DescribeTableResponse())
            .RespondWith(DescribeAsync(request.Node.Storage.Bucket, TableOperation.FilesOf(request, topic), topic));
    }

    private static async Task<IResponseWithError> DescribeAsync(NodeBucket bucket, TableFiles files, TopicImage topic)
    {
        var response = new DescribeTableResponse
        {
            AwaitsWriter = await files.LengthOfAsync(StoredTables.Restores, default).ConfigureAwait(false) is not null,
            MetadataName = await files.FindMetadataAsync(default).ConfigureAwait(false),
        };
        if (response.MetadataName is not null || !TableOperation.HasHadTable(topic)) return response;

        // A backup drops its copy of a table that was dropped, so a store that is missing must not look like that.
        if (TableSettings.IsEnabledIn(topic.Configs))
        {
            response.Fail(ErrorCode.InvalidRequest, $"it is not in {bucket.Store.Location}: mount that store, or give the nodes and "
                + "the workers the same broker.object-store.url");
        }
        else if (bucket.Ownership is { } ownership)
        {
            await ownership.RequireClaimedAsync(default).ConfigureAwait(false);
        }

        return response;
    }
}
