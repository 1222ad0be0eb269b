using System.Buffers.Binary;
using System.Text;
using ActorBroker.Log;

namespace ActorBroker.Tests.Migration;

/// <summary>Writes what an earlier version kept beside each log: <c>events.state</c>, see
/// <see cref="ActorBroker.Migration.LegacyStateFile"/>.</summary>
internal static class LegacyStateWriter
{
    public static byte[] File(long deletedTo, params (long Number, string Manifest, byte[] Payload)[] events)
    {
        var file = new List<byte>("ABSTATE1"u8.ToArray());
        file.AddRange(BitConverter.GetBytes(deletedTo));
        foreach (var (number, manifest, payload) in events)
        {
            file.AddRange(Frame(number, manifest, payload));
        }

        return [.. file];
    }

    private static byte[] Frame(long number, string manifest, byte[] payload)
    {
        const int BeforeBody = 8;
        const int BeforeManifest = 14;
        var name = Encoding.UTF8.GetBytes(manifest);
        var frame = new byte[BeforeBody + BeforeManifest + name.Length + payload.Length];
        var body = frame.AsSpan(BeforeBody);
        BinaryPrimitives.WriteInt64LittleEndian(body, number);
        BinaryPrimitives.WriteInt32LittleEndian(body[8..], 4711);
        BinaryPrimitives.WriteUInt16LittleEndian(body[12..], (ushort)name.Length);
        name.CopyTo(body[BeforeManifest..]);
        payload.CopyTo(body[(BeforeManifest + name.Length)..]);
        BinaryPrimitives.WriteInt32LittleEndian(frame, body.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(frame.AsSpan(4), Crc32C.Of(body));
        return frame;
    }
}
