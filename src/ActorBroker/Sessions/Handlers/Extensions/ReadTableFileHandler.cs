using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Objects;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>Returns a range of a table's file. A missing file has the length -1.</summary>
internal sealed class ReadTableFileHandler() : RequestHandler<ReadTableFileRequest>(ApiKey.ReadTableFile)
{
    protected override void Handle(PendingRequest request, ReadTableFileRequest body)
    {
        if (!TableFiles.IsFileName(body.Name) || body.Position < 0 || body.Length is < 0 or > TableFiles.PartBytes)
        {
            request.Refuse(body, ErrorCode.InvalidRequest, "the name must be TABLE/data/FILE or TABLE/metadata/FILE, the position at "
                + $"least 0, and the length from 0 to {TableFiles.PartBytes}");
        }
        else if (TableOperation.RequireTopic(request, body, body.Topic, body.TopicId, ErrorCode.UnknownTopicId) is { } topic)
        {
            request.Reserve(body.Length);
            new TableOperation(request, new ReadTableFileResponse()).RespondWith(ReadAsync(TableOperation.FilesOf(request, topic), body));
        }
    }

    private static async Task<IResponseWithError> ReadAsync(TableFiles files, ReadTableFileRequest body) =>
        await files.ReadAsync(body.Name, body.Position, body.Length, default).ConfigureAwait(false) is var (length, content)
            ? new ReadTableFileResponse { FileLength = length, Content = content }
            : new ReadTableFileResponse();
}
