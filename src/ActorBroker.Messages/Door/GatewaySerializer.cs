using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using Akka.Serialization;

namespace ActorBroker.Messages.Door;

/// <summary>Serializes the messages of the Akka gateway (<see cref="IGatewayMessage"/>). A manifest is a character for the type and a digit
/// for the version. Later releases may append fields, which earlier ones ignore; any other change needs a new version.</summary>
/// <remarks>Thread-safe. Numbers are little-endian. Strings and byte arrays are length-prefixed, with −1 for null.</remarks>
internal sealed class GatewaySerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <summary>Part of the protocol: it never changes.</summary>
    public override int Identifier => 4712;

    public override string Manifest(object o) => o switch
    {
        Produce => "P1",
        Produced => "D1",
        ProduceFailed => "F1",
        Read => "R1",
        Records => "S1",
        ReadFailed => "E1",
        PassedOn => "N1",
        _ => throw new ArgumentException($"[{o?.GetType()}] is not a message of the Akka gateway."),
    };

    public override byte[] ToBinary(object obj)
    {
        using var stream = new MemoryStream();
        using var to = new BinaryWriter(stream, Encoding.UTF8);
        Write(to, obj);
        to.Flush();
        return stream.ToArray();
    }

    /// <summary>Blocks of bytes in the message are slices of <paramref name="bytes"/>.</summary>
    /// <exception cref="SerializationException">The manifest is unknown or does not match the bytes.</exception>
    public override object FromBinary(byte[] bytes, string manifest)
    {
        ArgumentNullException.ThrowIfNull(bytes);
        var from = new GatewayReader(bytes);
        return manifest switch
        {
            "P1" => ReadProduce(from),
            "D1" => new Produced(from.Text(), from.Int32(), from.Int64(), from.Int64()),
            "F1" => new ProduceFailed(from.Text(), from.Text(), from.Flag(), from.Int64()),
            "R1" =>
                new Read(
                    from.Text(), from.Int32(), from.Int64(), from.Int32())
                {
                    WaitMax = TimeSpan.FromMilliseconds(from.Int32()),
                    Correlation = from.Int64(),
                },
            "S1" => new Records(from.Text(), from.Int32(), from.Int64(), from.Int64(), from.List(ReadRecord), from.Int64()),
            "E1" => new ReadFailed(from.Text(), from.Int32(), from.Text(), from.Flag(), from.Int64()),
            "N1" => new PassedOn(from.Text() is var inner && inner is "P1" or "R1"
                ? (IGatewayMessage)FromBinary(from.ReadRemaining(), inner)
                : throw new SerializationException($"a message [{inner}] is not passed on")),
            _ => throw new SerializationException(
                $"The manifest [{manifest}] is not known to this version of the Akka gateway. Is the other side newer?"),
        };
    }

    private void Write(BinaryWriter to, object message)
    {
        switch (message)
        {
            case Produce m:
                to.Write(m.Topic, m.Key, m.Value);
                to.Write(m.Correlation);
                to.Write(m.Partition ?? -1);
                to.Write(m.TimestampMs ?? -1);
                to.Write(m.Headers);
                break;
            case Produced m:
                to.WriteText(m.Topic);
                to.Write(m.Partition);
                to.Write(m.Offset);
                to.Write(m.Correlation);
                break;
            case ProduceFailed m:
                to.WriteText(m.Topic);
                to.WriteText(m.Reason);
                to.Write(m.IsRetriable);
                to.Write(m.Correlation);
                break;
            case Read m:
                to.WriteText(m.Topic);
                to.Write(m.Partition);
                to.Write(m.Offset);
                to.Write(m.BytesMax);
                to.Write((int)Math.Clamp(m.WaitMax.TotalMilliseconds, 0, int.MaxValue));
                to.Write(m.Correlation);
                break;
            case Records m:
                Write(to, m);
                break;
            case ReadFailed m:
                to.WriteText(m.Topic);
                to.Write(m.Partition);
                to.WriteText(m.Reason);
                to.Write(m.IsRetriable);
                to.Write(m.Correlation);
                break;
            case PassedOn m:
                to.WriteText(Manifest(m.Message));
                Write(to, m.Message);
                break;
            default:
                throw new ArgumentException($"[{message?.GetType()}] is not a message of the Akka gateway.");
        }
    }

    private static void Write(BinaryWriter to, Records m)
    {
        to.WriteText(m.Topic);
        to.Write(m.Partition);
        to.Write(m.Next);
        to.Write(m.End);
        to.Write(m.Items.Count);
        foreach (var record in m.Items)
        {
            to.Write(record.Offset);
            to.Write(record.TimestampMs);
            to.WriteBytes(record.Key);
            to.WriteBytes(record.Value);
            to.Write(record.Headers);
        }

        to.Write(m.Correlation);
    }

    private static Produce ReadProduce(GatewayReader from)
    {
        var read = new Produce(from.Text(), from.Bytes(), from.Bytes(), from.Int64());
        var (partition, timestamp) = (from.Int32(), from.Int64());
        return read with
        {
            Partition = partition < 0 ? null : partition,
            TimestampMs = timestamp < 0 ? null : timestamp,
            Headers = from.List(ReadHeader),
        };
    }

    private static GatewayRecord ReadRecord(GatewayReader from) =>
        new(from.Int64(), from.Int64(), from.Bytes(), from.Bytes(), from.List(ReadHeader));

    private static GatewayHeader ReadHeader(GatewayReader from) => new(from.Text(), from.Bytes());
}

/// <summary>Field encodings that several messages share.</summary>
internal static class GatewayWriter
{
    public static void Write(this BinaryWriter to, string topic, ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte>? value)
    {
        to.WriteText(topic);
        to.WriteBytes(key);
        to.WriteBytes(value);
    }

    public static void Write(this BinaryWriter to, IReadOnlyList<GatewayHeader> headers)
    {
        to.Write(headers.Count);
        foreach (var header in headers)
        {
            to.WriteText(header.Name);
            to.WriteBytes(header.Value);
        }
    }

    public static void WriteText(this BinaryWriter to, string text) => to.WriteBytes(Encoding.UTF8.GetBytes(text));

    public static void WriteBytes(this BinaryWriter to, ReadOnlyMemory<byte>? bytes)
    {
        to.Write(bytes?.Length ?? -1);
        to.Write((bytes ?? default).Span);
    }
}
