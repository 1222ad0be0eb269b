using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Objects;
using ActorBroker.Storage;
using ActorBroker.Topics;
using ActorBroker.Versions;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>Stores a part of a file of a restored table, for a topic that has no table yet.</summary>
internal sealed class WriteTableFileHandler() : RequestHandler<WriteTableFileRequest>(ApiKey.WriteTableFile)
{
    protected override void Handle(PendingRequest request, WriteTableFileRequest body)
    {
        // The topic has just been created, and this node may not know it yet. The client retries after this error.
        if (TableOperation.RequireTopic(request, body, body.Topic, body.TopicId, ErrorCode.LeaderNotAvailable) is not { } topic) return;
        if ((ProblemWith(body) ?? ProblemWith(request.Node, topic)) is { } problem)
        {
            request.Refuse(body, ErrorCode.InvalidRequest, problem);
            return;
        }

        new TableOperation(request, new WriteTableFileResponse())
            .RespondWith(WriteAsync(TableOperation.FilesOf(request, topic), body, body.Content.ToArray()));
    }

    private static string? ProblemWith(WriteTableFileRequest body) =>
        (TableFiles.IsFileName(body.Name) || body.Name == StoredTables.Restores)
        && body.Part is >= 0 and < TableFiles.PartsMax && body.Content.Length <= TableFiles.PartBytes
            ? null
            : $"the name must be TABLE/data/FILE, TABLE/metadata/FILE or {StoredTables.Restores}, and a file has at most "
                + $"{TableFiles.PartsMax} parts of {TableFiles.PartBytes} bytes";

    private static string? ProblemWith(NodeServices node, TopicImage topic)
    {
        var image = node.Metadata.Current;
        if (!image.Supports(ClusterFeature.RestoredTables)) return ClusterFeature.RestoredTables.Refusal;
        if (!node.Storage.Bucket.IsShared && image.Nodes.Count > 1) return NodeBucket.NotShared;
        return TableSettings.IsEnabledIn(topic.Configs) || TableOperation.HasHadTable(topic)
            ? $"topic {topic.Name} has a table already: restore into a new topic"
            : null;
    }

    private static async Task<IResponseWithError> WriteAsync(TableFiles files, WriteTableFileRequest body, byte[] content)
    {
        await files.WriteAsync(body.Name, body.Part, body.IsLast, content, default).ConfigureAwait(false);
        return new WriteTableFileResponse();
    }
}
