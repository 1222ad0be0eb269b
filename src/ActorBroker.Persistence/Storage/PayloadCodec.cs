using System.Globalization;
using System.Text;
using ActorBroker.Client;
using Akka.Actor;
using Akka.Serialization;

namespace ActorBroker.Persistence.Storage;

/// <summary>Turns an event or a snapshot into a record's value, and into the headers that name its Akka serializer.</summary>
/// <param name="defaultSerializer">The serializer for types that are bound to none; null for the actor system's.</param>
internal sealed class PayloadCodec(ExtendedActorSystem system, string? defaultSerializer)
{
    public static KeyHeader Header(string name, string text) => new(name, Encoding.UTF8.GetBytes(text));

    public static KeyHeader Header(string name, long number) => Header(name, number.ToString(CultureInfo.InvariantCulture));

    public static IEnumerable<string> Texts(IReadOnlyList<KeyHeader> headers, string name) =>
        headers.Where(header => header.Name == name).Select(header => Encoding.UTF8.GetString(header.Value.GetValueOrDefault().Span));

    public static string? Text(IReadOnlyList<KeyHeader> headers, string name)
    {
        for (var i = 0; i < headers.Count; i++)
        {
            if (headers[i].Name == name)
            {
                return Encoding.UTF8.GetString(headers[i].Value.GetValueOrDefault().Span);
            }
        }

        return null;
    }

    public static long? Number(IReadOnlyList<KeyHeader> headers, string name) =>
        long.TryParse(Text(headers, name), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <param name="headers">Receives the serializer's headers.</param>
    public byte[] Serialize(object payload, List<KeyHeader> headers)
    {
        var serializer = system.Serialization.FindSerializerFor(payload, defaultSerializer);

        // With the transport's address, an actor reference in the payload can be resolved on another node.
        var bytes = Serialization.WithTransport(system, (serializer, payload), static state => state.serializer.ToBinary(state.payload));
        headers.Add(Header(EventHeaders.Serializer, serializer.Identifier));
        if (Serialization.ManifestFor(serializer, payload) is { Length: > 0 } manifest)
        {
            headers.Add(Header(EventHeaders.Manifest, manifest));
        }

        return bytes;
    }

    public object Deserialize(ReadOnlyMemory<byte> value, IReadOnlyList<KeyHeader> headers) => system.Serialization.Deserialize(
        value.ToArray(),
        (int)(Number(headers, EventHeaders.Serializer) ?? throw new FormatException($"The header {EventHeaders.Serializer} is missing.")),
        Text(headers, EventHeaders.Manifest) ?? "");
}
