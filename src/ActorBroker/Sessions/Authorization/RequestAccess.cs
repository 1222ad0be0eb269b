using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Sessions.Handlers.ClusterInfo;

namespace ActorBroker.Sessions.Authorization;

/// <summary>Authorizes a request before its handler runs.</summary>
/// <remarks>Owner: the request.</remarks>
internal sealed class RequestAccess
{
    private readonly RequestRule _rule;
    private readonly List<(Need Lack, IResponse Answer)> _lacks = [];

    private readonly IRequest _body;

    private RequestAccess(RequestRule rule, IRequest body) => (_rule, _body) = (rule, body);

    /// <summary>Passes the authorized parts of a request to its handler.</summary>
    public static void Handle(PendingRequest request, RequestHandler handler, IRequest body)
    {
        var rights = request.Login.Rights;
        if ((!rights.IsBound && !WritesToAuditLog(request.Node, body)) || RequestTable.IsForPeers(handler.Key))
        {
            HandleAllowed(request, handler, body);
            return;
        }

        var access = new RequestAccess(RequestRules.Of(handler.Key), body);
        if (access._rule.FindLack(request.Node, rights, body) is { } lack)
        {
            Refuse(request, body, lack);
            return;
        }

        var isLeft = access._rule.TakeForbidden(request.Node, rights, body, access._lacks);
        if (access._lacks.Count > 0 && body is ProduceRequest { Acks: 0 })
        {
            Refuse(request, body, access._lacks[0].Lack);
            return;
        }

        foreach (var (need, _) in access._lacks)
        {
            Tell(request, need);
        }

        request.Access = access;
        if (isLeft)
        {
            HandleAllowed(request, handler, body);
        }
        else
        {
            var (_, answer) = access._lacks[^1];
            access._lacks.RemoveAt(access._lacks.Count - 1);
            if (answer is MetadataResponse metadata)
            {
                MetadataHandler.DescribeCluster(metadata, request.Node, request.Node.Metadata.Current);
            }

            request.Reply(answer);
        }
    }

    private static bool WritesToAuditLog(NodeServices node, IRequest body)
    {
        if (body is ProduceRequest produce && node.Security.Access.CurrentAuditTopic is { } audit)
        {
            foreach (var topic in produce.TopicData)
            {
                if (topic.Name == audit)
                {
                    return true;
                }
            }
        }

        return false;
    }

    private static void HandleAllowed(PendingRequest request, RequestHandler handler, IRequest body)
    {
        if (!MutationQuota.Admit(request, body))
        {
            return;
        }

        if (request.Node.Security.Audit is { } audit && AuditedChanges.Of(body, request.Node.Metadata.Current, request.Node.AutoCreate) is { } changes)
        {
            // A change that cannot be audited is rejected.
            var room = audit.RoomForChanges;
            string[] all = [.. changes.Take(room + 1)];
            if (all.Length > room)
            {
                var why = $"the audit log can record {room} changes now, and the request has more: send fewer at a time";
                request.Audit(handler.Key.ToString(), all[0], why);
                request.Refuse(body, ErrorCode.PolicyViolation, why);
                return;
            }

            foreach (var change in all)
            {
                request.Audit(handler.Key.ToString(), change);
            }
        }

        handler.Handle(request, body);
    }

    /// <summary>Adds the denied parts to the response, and removes what the client may not see.</summary>
    public void Complete(PendingRequest request, IResponse answer)
    {
        _rule.Hide(request.Node, request.Login.Rights, _body, answer);
        foreach (var (_, refusal) in _lacks)
        {
            MessageShape.Add(answer, refusal);
        }
    }

    private static void Refuse(PendingRequest request, IRequest body, Need lack)
    {
        Tell(request, lack);
        request.Refuse(body, lack.Error, lack.Refusal);
    }

    /// <summary>Writes a denial to the node's log and the audit log.</summary>
    public static void Tell(PendingRequest request, Need lack)
    {
        var why = $"{request.Login.Rights.User} is not allowed to: {lack}";
        request.TellRefusal(why);
        request.Audit(request.Header.Key.ToString(), lack.ToString(), why);
    }
}
