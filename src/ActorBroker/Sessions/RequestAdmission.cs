using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Sessions.Authorization;
using ActorBroker.Sessions.Handlers.ClusterInfo;

namespace ActorBroker.Sessions;

/// <summary>The checks that apply to every request before its handler runs.</summary>
internal static class RequestAdmission
{
    /// <summary>Kafka's records and older responses allow 32,767 bytes. The margin is for strings derived from a name, such as member IDs
    /// and error messages.</summary>
    private const int StringBytesMax = 30_000;

    private const short FirstMetadataWithReliableTopicIds = 12;

    /// <summary>Passes the request on to authorization and its handler, unless a string is too long.</summary>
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
        request.LogRejection(why);
        request.Refuse(body, ErrorCode.InvalidRequest, why);
    }

    /// <summary>Rejects the whole request, with the error on every item.</summary>
    /// <param name="why">The error message, sent where the response has a field for it.</param>
    public static void Refuse(this PendingRequest request, IRequest body, ErrorCode error, string why)
    {
        if (body is ProduceRequest { Acks: 0 })
        {
            // acks=0 has no response that could carry the error.
            request.CloseConnection($"a produce request with acks=0 failed: {why}, with {error}");
            return;
        }

        if (body is MetadataRequest { Topics: null } all)
        {
            var visible = request.Node.Metadata.Current.Topics.Values
                .Where(topic => request.Authentication.Permissions.Allows(AccessOperation.Describe, ResourceKind.Topic, topic.Name));
            all.Topics = [.. visible.Select(topic => new MetadataRequest.MetadataRequestTopic { Name = topic.Name, TopicId = topic.Id })];
        }

        var response = MessageShape.Refuse(body, error, why);
        if (response is MetadataResponse metadata)
        {
            MetadataHandler.DescribeCluster(metadata, request.Node, request.Node.Metadata.Current);
        }

        request.Reply(response);
    }

    /// <summary>DeleteTopics and Metadata can carry a topic name and an ID that refer to different topics. This clears the ID where the
    /// name takes precedence, so that authorization, the audit log and the handler agree on the topic.</summary>
    private static void NameTopicsOnce(IRequest body, short version)
    {
        if (body is DeleteTopicsRequest deletion)
        {
            deletion.Topics.ForEach(static topic => topic.TopicId = topic.Name is null ? topic.TopicId : Guid.Empty);
        }
        else if (body is MetadataRequest metadataRequest && version < FirstMetadataWithReliableTopicIds)
        {
            metadataRequest.Topics?.ForEach(static topic => topic.TopicId = topic.Name is null ? topic.TopicId : Guid.Empty);
        }
    }
}
