using System.Buffers.Binary;
using System.Security.Cryptography;

namespace ActorBroker.Replication;

/// <summary>A node's per-process secret. It derives a ticket for each other cluster member, with which that node authenticates its links.
/// Secret and tickets are never stored or logged, and a ticket is sent only to its node.</summary>
/// <remarks>Thread-safe. A proof is an HMAC over both sides' nonces, so it cannot be replayed.</remarks>
/// <param name="secret">32 cryptographically random bytes.</param>
internal sealed class PeerKey(byte[] secret)
{
    public const int Bytes = 32;

    private long _nonces;

    /// <summary>What the node needs to open a link to this one.</summary>
    public byte[] TicketFor(int node) => Derive(Purpose.Ticket, node);

    /// <summary>A unique, unpredictable nonce.</summary>
    public byte[] NewNonce() => Derive(Purpose.Nonce, Interlocked.Increment(ref _nonces));

    /// <summary>Proves that the listener issued the ticket.</summary>
    public static byte[] ProofOfListener(byte[] ticket, ReadOnlySpan<byte> openersNonce, ReadOnlySpan<byte> listenersNonce) =>
        Prove(ticket, Purpose.Listener, openersNonce, listenersNonce);

    /// <summary>Proves that the connecting node holds the ticket.</summary>
    public static byte[] ProofOfOpener(byte[] ticket, ReadOnlySpan<byte> openersNonce, ReadOnlySpan<byte> listenersNonce) =>
        Prove(ticket, Purpose.Opener, openersNonce, listenersNonce);

    /// <summary>Compares in constant time.</summary>
    public static bool AreEqual(ReadOnlySpan<byte> proof, ReadOnlySpan<byte> expected) =>
        CryptographicOperations.FixedTimeEquals(proof, expected);

    private static byte[] Prove(byte[] ticket, Purpose purpose, ReadOnlySpan<byte> openersNonce, ReadOnlySpan<byte> listenersNonce)
    {
        byte[] text = [(byte)purpose, .. openersNonce, .. listenersNonce];
        return HMACSHA256.HashData(ticket, text);
    }

    private byte[] Derive(Purpose purpose, long number)
    {
        var text = new byte[1 + sizeof(long)];
        text[0] = (byte)purpose;
        BinaryPrimitives.WriteInt64BigEndian(text.AsSpan(1), number);
        return HMACSHA256.HashData(secret, text);
    }

    private enum Purpose : byte
    {
        Ticket,
        Nonce,
        Listener,
        Opener,
    }
}
