using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Objects;
using Akka.Actor;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>A request for the files of a topic's table, which the node's object store serves.</summary>
internal sealed class TableOperation(PendingRequest request, IResponseWithError response) : ScatterGatherOperation(request)
{
    protected override IResponse Response => response;

    /// <summary>Refuses the request unless this node knows the topic by that ID. The ID is a part of the table's folder name, so an
    /// unchecked one could select the table of another topic.</summary>
    public static TopicImage? RequireTopic(PendingRequest request, IRequest body, string name, Guid id, ErrorCode otherwise)
    {
        if (request.Node.Metadata.Current.Topic(name) is { } topic && topic.Id == id) return topic;
        request.Refuse(body, otherwise, $"node {request.Node.Node} knows no topic of that name with the ID {id}");
        return null;
    }

    public static TableFiles FilesOf(PendingRequest request, TopicImage topic) =>
        new(request.Node.Storage.Bucket.Store, TableNames.ConnectorOf(topic.Name, topic.Id));

    /// <summary>Whether a table's writer has stored its progress in this topic's settings.</summary>
    public static bool HasHadTable(TopicImage topic) =>
        topic.Configs.GetValueOrDefault(TableNames.Offsets)?.StartsWith($"{topic.Id:N}/", StringComparison.Ordinal) == true;

    /// <param name="work">Its result replaces the response. It runs outside the session, so it must not touch the request.</param>
    public void RespondWith(Task<IResponseWithError> work)
    {
        var id = Request.SubRequestId(0);
        ExpectReply(0);
        work.PipeTo(Request.Session, Request.Session, result => new Served(id, result), cause => new Failed(id, cause));
        RespondWhenAllReplied();
    }

    protected override void ApplyReply(int subRequest, IReply reply)
    {
        if (reply is Served served)
        {
            response = served.Response;
        }
        else if (reply is Failed { Cause: var cause })
        {
            var isRetriable = cause is ObjectStoreException { Error: ObjectStoreError.Unavailable };
            response.Fail(isRetriable ? ErrorCode.KafkaStorageError : ErrorCode.InvalidRequest, cause.Message);
        }
    }

    protected override void ApplyTimeout(int subRequest) =>
        response.Fail(ErrorCode.RequestTimedOut, $"the object store of node {Request.Node.Node} has not responded in time");

    private sealed record Served(RequestId Id, IResponseWithError Response) : IReply;

    private sealed record Failed(RequestId Id, Exception Cause) : IReply;
}
