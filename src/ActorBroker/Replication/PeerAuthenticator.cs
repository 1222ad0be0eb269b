using ActorBroker.Kafka.Messages;

namespace ActorBroker.Replication;

/// <summary>The accepting end of a peer link's handshake: authenticates the connecting node. The other end is
/// <see cref="PeerHandshake"/>.</summary>
/// <remarks>Owner: the connection's session.</remarks>
/// <param name="self">This node's ID.</param>
internal sealed class PeerAuthenticator(int self, PeerKey key)
{
    private int _claimed;
    private byte[]? _expected;

    /// <summary>The node at the other end; null until it is authenticated.</summary>
    public int? Peer { get; private set; }

    /// <returns>Null: refused, for <paramref name="refusal"/>.</returns>
    public PeerHelloResponse? OnHello(PeerHelloRequest hello, out string refusal)
    {
        refusal = hello.To != self ? $"a link to node {hello.To}, and this is node {self}"
            : hello.From == self ? "a link from this node to itself"
            : hello.Nonce.Length != PeerKey.Bytes ? $"a peer's nonce of {hello.Nonce.Length} bytes; it has {PeerKey.Bytes}"
            : Peer is not null || _expected is not null ? "a peer's second hello"
            : "";
        if (refusal.Length > 0)
        {
            return null;
        }

        var ticket = key.TicketFor(hello.From);
        var nonce = key.NewNonce();
        _claimed = hello.From;
        _expected = PeerKey.ProofOfOpener(ticket, hello.Nonce.Span, nonce);
        return new PeerHelloResponse
        {
            Nonce = nonce,
            Proof = PeerKey.ProofOfListener(ticket, hello.Nonce.Span, nonce),
            MessagesVersionMax = PeerHandshake.MessagesVersion,
        };
    }

    /// <summary>Verifies the peer's proof. Only one attempt is allowed.</summary>
    public bool TryAuthenticate(PeerProofRequest proof)
    {
        var isRight = _expected is { } expected && PeerKey.AreEqual(proof.Proof.Span, expected);
        _expected = null;
        if (isRight)
        {
            Peer = _claimed;
        }

        return isRight;
    }
}
