using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Scheduling;

namespace ActorBroker.Sessions;

/// <summary>Decodes one connection's frames and passes the requests to their handlers. An invalid frame closes the connection.</summary>
internal sealed class RequestDispatcher(
    ClientSessionActor session, RequestTable table, ReplyQueue requests, RequestMemory memory, ClientLog log)
{
    /// <summary>A client's request of this size has enough work for a pool thread.</summary>
    private const int OffloadBytes = 8 * ByteSizes.KiB;

    /// <summary>Closes the connection if a request is too large for its API or client. The request need not have arrived.</summary>
    public bool RefuseTooLarge(ApiKey? key, int bytes)
    {
        if (session.Authentication.WhyTooLarge(key, bytes) is { } why)
        {
            session.Close(why);
            return true;
        }

        return false;
    }

    public void Dispatch(ReadOnlyMemory<byte> frame)
    {
        if (session.Authentication.ExpectsToken)
        {
            ServeToken(frame);
            return;
        }

        var reader = new WireReader(frame);
        if (!RequestHeader.TryRead(ref reader, out var header, log.ClientId))
        {
            session.Close($"a request header that cannot be read ({frame.Length} bytes)");
            return;
        }

        log.ClientId = header.ClientId;
        if (RefuseTooLarge(header.Key, frame.Length))
        {
            return;
        }

        if (session.Authentication.Admit(header.Key, header.ClientId) is { } refusal)
        {
            session.Refuse(refusal);
            return;
        }

        if (HungDisk.WouldMislead(session.Node, header))
        {
            session.Close(HungDisk.Reason);
            return;
        }

        var request = new PendingRequest(session, header, requests.NextRequestNumber, frame.Length);
        if (table.Find(header.Key) is not { } handler)
        {
            session.Close($"request {(short)header.Key} ({header.Key}) v{header.Version} is not served here");
            return;
        }

        if (header.Version < handler.Min || header.Version > handler.Max)
        {
            ServeUnknownVersion(request, handler);
            return;
        }

        var body = RequestDecoder.Decode(header, ref reader);
        if (body is null || reader.Error != WireError.None)
        {
            session.Close($"a {header.Key} v{header.Version} request that cannot be read: {reader.Error}");
            return;
        }

        if (!RequestTable.IsForPeers(header.Key))
        {
            session.Quotas.Resolve(header.ClientId, session.Authentication.Permissions.User);
            if (frame.Length >= OffloadBytes)
            {
                EventLoop.Offload();
            }
        }

        Serve(request, handler, body, reader.LongestString);
    }

    private void Serve(PendingRequest request, RequestHandler handler, IRequest body, int longestString)
    {
        // The previous release's form of an extension request gets the ACLs, the audit entry and the handler of that request.
        if (body is DescribeClusterRequest wrapper && PreviousReleaseRequests.Unwrap(wrapper) is { } unwrapped)
        {
            (handler, body) = (table.Find(unwrapped.Api)!, unwrapped);
            var header = request.Header with { Key = body.Api, Version = 0 };
            request = new(session, header, request.RequestNumber, request.FrameBytes) { Wrapper = request.Header };
        }

        Add(request);
        request.Admit(handler, body, longestString);
        session.Quotas.Pause(request.Header.Key);    // throttle now, or pipelined requests would be served before the response
        requests.Count(request);
    }

    /// <summary>A SASL token without a request header.</summary>
    private void ServeToken(ReadOnlyMemory<byte> frame)
    {
        var header = new RequestHeader(ApiKey.SaslAuthenticate, 0, 0, log.ClientId);
        var request = new PendingRequest(session, header, requests.NextRequestNumber, frame.Length) { IsRawSaslToken = true };
        Add(request);
        table.Find(header.Key)!.Handle(request, new SaslAuthenticateRequest { AuthBytes = frame });
        requests.Count(request);
    }

    private void ServeUnknownVersion(PendingRequest request, RequestHandler handler)
    {
        var header = request.Header;
        if (header.Key == ApiKey.ApiVersions)
        {
            Add(request);
            request.ReplyUnsupportedApiVersions(table);
            requests.Count(request);
        }
        else
        {
            session.Close($"{header.Key} v{header.Version}: versions {handler.Min} to {handler.Max} are served");
        }
    }

    private void Add(PendingRequest request)
    {
        requests.Add(request);
        memory.Limit.ForceAcquire(ReplyQueue.CountedBytesOf(request));
    }
}
