using System.Buffers.Binary;
using System.Net.Sockets;
using Akka.Actor;
using Google.Protobuf;

namespace ActorBroker.Sessions.Transport;

#pragma warning disable RS0030 // runs before there is a node, and speaks to Akka ports, which are not simulated

/// <summary>Finds nodes of the first release, whose own actor runtime cannot be in a cluster with Akka.NET.</summary>
/// <remarks>Both runtimes answer Akka.Remote's handshake (WireFormats.proto). Only the old one returns the cookie.</remarks>
internal static class LegacyNodeProbe
{
    private const int ResponseBytesMax = 4 * ByteSizes.KiB;
    private const int Associate = 1;
    private const string Cookie = "ab1";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <returns>Those of <paramref name="nodes"/> that run the first release. A node that does not answer is not among them.</returns>
    public static async Task<Address[]> FindAsync(IEnumerable<Address> nodes, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Timeout);
        var probes = nodes.Where(node => node.Protocol == "akka.tcp").Select(node => ProbeAsync(node, limit.Token));
        return [.. (await Task.WhenAll(probes).ConfigureAwait(false)).OfType<Address>()];
    }

    private static async Task<Address?> ProbeAsync(Address node, CancellationToken limit)
    {
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(node.Host!, node.Port!.Value, limit).ConfigureAwait(false);
            var (stream, length, handshake) = (client.GetStream(), new byte[sizeof(int)], Handshake());
            BinaryPrimitives.WriteInt32LittleEndian(length, handshake.Length);
            await stream.WriteAsync((byte[])[.. length, .. handshake], limit).ConfigureAwait(false);
            await stream.ReadExactlyAsync(length, limit).ConfigureAwait(false);
            var response = new byte[Math.Clamp(BinaryPrimitives.ReadInt32LittleEndian(length), 0, ResponseBytesMax)];
            await stream.ReadExactlyAsync(response, limit).ConfigureAwait(false);
            return response.AsSpan().EndsWith(Text(3, Cookie)) ? node : null;    // the cookie is the last field of the whole frame
        }
        catch (Exception cause) when (cause is IOException or SocketException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>AkkaProtocolMessage { instruction { commandType, handshakeInfo { origin, cookie } } }. No node has this origin.</summary>
    private static byte[] Handshake()
    {
        byte[] origin = [.. Text(1, "version-probe"), .. Text(2, "probe.invalid"), .. Number(3, 1), .. Text(4, "tcp")];
        return Field(2, [.. Number(1, Associate), .. Field(2, [.. Field(1, origin), .. Text(3, Cookie)])]);
    }

    // Every tag, length and number here is below 128, and so one byte.
    private static byte[] Number(int field, byte value) => [(byte)WireFormat.MakeTag(field, WireFormat.WireType.Varint), value];

    private static byte[] Text(int field, string text) => Field(field, System.Text.Encoding.ASCII.GetBytes(text));

    private static byte[] Field(int field, byte[] content) =>
        [(byte)WireFormat.MakeTag(field, WireFormat.WireType.LengthDelimited), checked((byte)(sbyte)content.Length), .. content];
}
