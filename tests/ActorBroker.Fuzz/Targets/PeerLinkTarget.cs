using ActorBroker.Fuzz.Running;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Replication;

namespace ActorBroker.Fuzz.Targets;

/// <summary>Peer RPCs from a client without the cluster's key. None may authenticate it.</summary>
internal sealed class PeerLinkTarget : FuzzTarget
{
    private readonly PeerKey _key = new(new byte[PeerKey.Bytes]);

    public override string Name => "peer-links";

    public override IReadOnlyList<FuzzSeed> Seeds { get; } =
    [
        .. new IRequest[]
        {
            new PeerHelloRequest { From = 2, To = 1, Nonce = new byte[PeerKey.Bytes] },
            new PeerProofRequest { Proof = new byte[PeerKey.Bytes] },
            new PeerMessagesRequest
            {
                Messages = [new() { Kind = "raft", Body = new byte[8] }, new() { Kind = "leaving", Body = new byte[4] }],
            },
        }.Select(request => new FuzzSeed($"{request.Api}", Frame(request))),
    ];

    public override void Try(FuzzSeed seed, byte[] input)
    {
        var gate = new PeerAuthenticator(1, _key);
        gate.OnHello(new PeerHelloRequest { From = 2, To = 1, Nonce = new byte[PeerKey.Bytes] }, out _);
        var reader = new WireReader(input);
        if (!RequestHeader.TryRead(ref reader, out var header) || RequestDecoder.Decode(header, ref reader) is not { } request
            || reader.Error != WireError.None)
        {
            return;
        }

        if (request is PeerHelloRequest hello)
        {
            new PeerAuthenticator(1, _key).OnHello(hello, out _);
        }
        else if (request is PeerProofRequest proof && (gate.TryAuthenticate(proof) || gate.Peer is not null))
        {
            throw new FuzzFailure($"{nameof(ApiKey.PeerProof)}: a peer was authenticated without the key");
        }
    }

    private static byte[] Frame(IRequest request)
    {
        using var writer = new WireWriter();
        RequestEncoder.Encode(writer, 0, 1, "node-2", request);
        return writer.ToArray()[FrameReader.LengthBytes..];
    }
}
