using System.Buffers.Binary;
using System.Net;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Who gets a part of a shared limit.</summary>
/// <param name="Network">An IPv4 address, or the first eight bytes of an IPv6 address, because one client has all that begin so.</param>
/// <param name="WriteKey">Only a key that exists, or a client could be any number of senders.</param>
internal readonly record struct Sender(ulong Network, string? WriteKey)
{
    public static Sender Of(HttpContext http) => Of(http.Connection.RemoteIpAddress, http.Features.Get<WriteKey>()?.Name);

    public static Sender Of(IPAddress? client, string? writeKey = null)
    {
        Span<byte> address = stackalloc byte[16];
        address.Clear();
        (client is { IsIPv4MappedToIPv6: true } ? client.MapToIPv4() : client)?.TryWriteBytes(address, out _);
        return new(BinaryPrimitives.ReadUInt64LittleEndian(address), writeKey);
    }
}
