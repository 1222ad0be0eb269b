using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Sessions.Handlers;
using ActorBroker.Sessions.Rights;

namespace ActorBroker.Sessions;

/// <summary>What holds for requests of every kind, before their handlers see them.</summary>
internal static class RequestAdmission
{
    /// <summary>Kafka's records and older answers have room for 32,767 bytes. The rest is for what is made of a name: the id of a member, a message that
    /// tells what is wrong with it.</summary>
    private const int StringBytesMax = 30_000;

    private const short FirstMetadataWithReliableTopicIds = 12;

    /// <summary>Has the request handled, unless it is wrong whatever its kind.</summary>
    /// <param name="longestString">Bytes of the longest string in it.</param>
    public static void Admit(this PendingRequest request, RequestHandler handler, IRequest body, int longestString)
    {
        if (longestString <= StringBytesMax || RequestTable.IsForPeers(handler.Key))
        {
            NameTopicsOnce(body, request.Header.Version);
            RequestAccess.Handle(request, handler, body);
            return;
        }

        var why = $"it has a string of {longestString} bytes; the limit is {StringBytesMax}";
        request.TellRefusal(why);
        request.Refuse(body, ErrorCode.InvalidRequest, why);
    }

    /// <summary>Answers with the error for all that the request asks for. Nothing of it is carried out.</summary>
    /// <param name="why">For people; the client hears it where the answer has a place for it.</param>
    public static void Refuse(this PendingRequest request, IRequest body, ErrorCode error, string why)
    {
        if (body is ProduceRequest { Acks: 0 })
        {
            request.CloseConnection($"a produce request with acks=0 failed: {why}, with {error}");    // there is no answer that could say so
            return;
        }

        if (body is MetadataRequest { Topics: null } all)
        {
            all.Topics = [.. request.Node.Metadata.Current.Topics.Values.Where(topic => request.Login.Rights.Allows(AccessOperation.Describe, ResourceKind.Topic, topic.Name)).Select(topic => new MetadataRequest.MetadataRequestTopic { Name = topic.Name, TopicId = topic.Id })];
        }

        var response = MessageShape.Refuse(body, error, why);
        if (response is MetadataResponse metadata)
        {
            MetadataHandler.DescribeCluster(metadata, request.Node, request.Node.Metadata.Current);
        }

        request.Reply(response);
    }

    /// <summary>Two kinds of request have room for a topic's name and for its id, which may be of two topics. An id that does not count is taken away here, so that
    /// rights, audit log and handler all mean the same one: that of the id where there is one, else that of the name.</summary>
    private static void NameTopicsOnce(IRequest body, short version)
    {
        if (body is DeleteTopicsRequest deletion)
        {
            deletion.Topics.ForEach(static topic => topic.TopicId = topic.Name is null ? topic.TopicId : Guid.Empty);
        }
        else if (body is MetadataRequest question && version < FirstMetadataWithReliableTopicIds)
        {
            question.Topics?.ForEach(static topic => topic.TopicId = topic.Name is null ? topic.TopicId : Guid.Empty);
        }
    }
}
