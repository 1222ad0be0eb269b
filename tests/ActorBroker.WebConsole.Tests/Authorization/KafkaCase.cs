using System.Collections;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.WebConsole.Tests.Authorization;

/// <param name="Returns">The extension fields of the response that this request asks for.</param>
internal sealed record KafkaCase(IRequest Request, short Version, Access Access, params string[] Returns) : AccessCase(Access)
{
    /// <summary>A field counts only if it arrives with another value than its default.</summary>
    public override IEnumerable<string> Covers()
    {
        using var frame = new WireWriter();
        RequestEncoder.Encode(frame, Version, 1, "", Request);
        var reader = new WireReader(frame.ToArray().AsMemory(FrameReader.LengthBytes));
        Assert.True(RequestHeader.TryRead(ref reader, out var header));
        var fields = TaggedFieldsOf(RequestDecoder.Decode(header, ref reader)!);
        return [$"{Request.Api}", .. fields, .. Returns.Select(field => $"{Request.Api}Response.{field}")];
    }

    public override async Task<(Verdict Verdict, string Response)> SendAsync(TestCluster cluster, string? token)
    {
        using var client = await KafkaClient.ConnectAsync(cluster.Nodes[0]);
        if (token is not null)
        {
            await client.AskAsync<IResponse>(new SaslHandshakeRequest { Mechanism = "OAUTHBEARER" }, 1);
            var authenticate = new SaslAuthenticateRequest { AuthBytes = TokenIssuer.SaslMessage(token) };
            Assert.Null((await client.AskAsync<SaslAuthenticateResponse>(authenticate, 1)).ErrorMessage);
        }

        try
        {
            var response = await client.AskAsync<IResponse>(Request, Version);
            var isForbidden = FieldsOf(response).Any(field => field is ("ErrorCode" or "PartitionErrorCode", short code)
                && $"{(ErrorCode)code}".EndsWith("AuthorizationFailed", StringComparison.Ordinal));
            if (isForbidden) Assert.Empty(TaggedFieldsOf(response));
            return (isForbidden ? Verdict.Forbidden : Verdict.Served, string.Join(' ', FieldsOf(response)));
        }
        catch (EndOfStreamException closed)
        {
            return (Verdict.Unauthenticated, closed.Message);
        }
    }

    private static IEnumerable<string> TaggedFieldsOf(object message) =>
        FieldsOf(message).Select(field => $"{message.GetType().Name}.{field.Name}").Intersect(Surface.TaggedFields);

    /// <summary>The fields, at any depth, that differ from their defaults.</summary>
    private static IEnumerable<(string Name, object Value)> FieldsOf(object message) => message switch
    {
        string or ValueType => [],
        IEnumerable items => items.Cast<object>().SelectMany(FieldsOf),
        _ => from property in message.GetType().GetProperties()
             let value = property.GetValue(message)
             where value is not (null or ICollection { Count: 0 })
                 && !value.Equals(property.GetValue(Activator.CreateInstance(message.GetType())))
             from field in FieldsOf(value).Prepend((property.Name, value))
             select field,
    };
}
