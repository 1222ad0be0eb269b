using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Frozen;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Ingest.Otlp.Messages;
using ActorBroker.Registry.Codecs;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorBroker.Ingest.Otlp;

/// <summary>Converts OTLP's JSON to Protobuf. The library's own parser would read the hexadecimal IDs as base64, build all objects of a
/// request at once, and lose them all to one invalid item.</summary>
internal sealed class OtlpJson(RequestMemory memory, RecordSet records)
{
    /// <summary>A level of a map takes three messages, and a request nests eight around an exemplar's attributes.</summary>
    private const int MessageDepthMax = (3 * RecordSet.DepthMax) + 8;

    private static readonly MessageDescriptor[] Items =
    [
        LogRecord.Descriptor, TraceSpan.Descriptor, NumberPoint.Descriptor, HistogramPoint.Descriptor, ExponentialPoint.Descriptor,
        SummaryPoint.Descriptor, Metric.Descriptor,
    ];

    /// <summary>The messages around the items, whose field 2 has the next level.</summary>
    private static readonly MessageDescriptor[] Envelopes =
    [
        ResourceLogs.Descriptor, ScopeLogs.Descriptor, ResourceSpans.Descriptor, ScopeSpans.Descriptor, ResourceMetrics.Descriptor,
        ScopeMetrics.Descriptor,
    ];

    private static readonly FrozenDictionary<MessageDescriptor, (byte[] Name, FieldDescriptor Field)[]> Fields =
        OtlpReflection.Descriptor.MessageTypes.ToFrozenDictionary(message => message, NamesOf);

    private static readonly FieldDescriptor IntValue = AnyValue.Descriptor.Fields[AnyValue.IntValueFieldNumber];
    private static readonly FieldDescriptor DoubleValue = AnyValue.Descriptor.Fields[AnyValue.DoubleValueFieldNumber];

    private readonly WireOutput _output = new();
    private int _reserved;

    /// <summary>Invalid items are left out, and rejected in <paramref name="records"/>.</summary>
    /// <exception cref="HttpRefusal">The request is malformed outside its items, or too large.</exception>
    public static ArraySegment<byte> ToProtobuf(MessageDescriptor request, ArraySegment<byte> json, RequestMemory memory, RecordSet records)
    {
        var converter = new OtlpJson(memory, records);
        var reader = new Utf8JsonReader(JsonRepair.Apply(json), new JsonReaderOptions { MaxDepth = int.MaxValue });
        try
        {
            reader.Read();
            var hasUnknownMembers = converter.WriteMembers(ref reader, request, depth: 0);
            reader.Read();    // throws if anything follows

            // Otherwise an export to another signal's route would be acknowledged and lost.
            return converter._output.Length > 0 || !hasUnknownMembers
                ? converter._output.Segment
                : throw new FormatException($"it has no {request.Fields[1].JsonName}");
        }
        catch (JsonException cause)
        {
            throw HttpRefusal.BadRequest(
                $"The body is not valid JSON at byte {cause.BytePositionInLine}. For Protobuf, send Content-Type: application/x-protobuf.");
        }
        catch (FormatException cause)
        {
            throw HttpRefusal.BadRequest($"The body is not an OTLP export for this route, because {cause.Message}.");
        }
    }

    private static (byte[], FieldDescriptor)[] NamesOf(MessageDescriptor message) =>
    [
        .. from field in message.Fields.InDeclarationOrder()
           from name in new[] { field.JsonName, field.Name }.Distinct()
           select (Encoding.UTF8.GetBytes(name), field),
    ];

    private static FieldDescriptor? FindField(ref Utf8JsonReader reader, MessageDescriptor message)
    {
        foreach (var (name, field) in Fields[message])
        {
            if (reader.ValueTextEquals(name)) return field;
        }

        return null;
    }

    /// <param name="reader">A copy, at the name of an unknown member.</param>
    /// <returns>That name, if the member has the shape of the next level: a metric's object of points, or an envelope's array.</returns>
    private static string? NameIfContent(Utf8JsonReader reader, MessageDescriptor message)
    {
        if (message != Metric.Descriptor && !Envelopes.Contains(message)) return null;

        var name = reader;
        var start = message == Metric.Descriptor ? JsonTokenType.StartObject : JsonTokenType.StartArray;
        return reader.Read() && reader.TokenType == start && reader.Read()
            && reader.TokenType is JsonTokenType.PropertyName or JsonTokenType.StartObject
                ? Encoding.UTF8.GetString(name.ValueSpan)
                : null;
    }

    private static FormatException Wrong(FieldDescriptor field, string kind) => new($"its {field.JsonName} must be {kind}");

    /// <summary>Numbers may be in quotes, as 64-bit integers and NaN usually are.</summary>
    private static T NumberOf<T>(ref Utf8JsonReader reader, FieldDescriptor field)
        where T : INumberBase<T> =>
        reader.TokenType is JsonTokenType.Number or JsonTokenType.String
        && T.TryParse(reader.ValueSpan, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw Wrong(field, typeof(T) == typeof(double) ? "a number" : "a whole number within its range");

    /// <returns>Whether it has ignored a member, which the protocol demands for unknown ones.</returns>
    private bool WriteMembers(ref Utf8JsonReader reader, MessageDescriptor message, int depth)
    {
        if (reader.TokenType != JsonTokenType.StartObject) throw new FormatException($"each {message.Name} must be an object");
        if (depth > MessageDepthMax) throw OtlpRow.TooDeep();

        var (hasIgnored, hasContent) = (false, false);
        string? otherContent = null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var field = FindField(ref reader, message);
            if (field is null) otherContent ??= NameIfContent(reader, message);
            reader.Read();
            hasIgnored |= field is null;
            if (field is null || reader.TokenType == JsonTokenType.Null)
            {
                reader.Skip();
            }
            else if (field.IsRepeated)
            {
                hasContent |= WriteElements(ref reader, field, depth);
            }
            else
            {
                hasContent |= message == Metric.Descriptor && field.FieldType == FieldType.Message;
                WriteField(ref reader, field, depth);
            }
        }

        if (otherContent is null || hasContent) return hasIgnored;

        // Early versions of OTLP had other names, whose items would be acknowledged and lost.
        var expected = message == Metric.Descriptor ? MetricEncoder.KindNames : message.Fields[2].JsonName;
        throw new FormatException($"it has {MessageFormat.Shorten(otherContent, 100)} instead of {expected}");
    }

    /// <returns>Whether there were any.</returns>
    private bool WriteElements(ref Utf8JsonReader reader, FieldDescriptor field, int depth)
    {
        if (reader.TokenType != JsonTokenType.StartArray) throw Wrong(field, "an array");

        var areItems = field.FieldType == FieldType.Message && Items.Contains(field.MessageType);
        var hasElements = false;
        for (; reader.Read() && reader.TokenType != JsonTokenType.EndArray; hasElements = true)
        {
            var (elementStart, outputStart) = (reader.TokenStartIndex, _output.Length);
            var elementDepth = reader.CurrentDepth;
            try
            {
                WriteField(ref reader, field, depth);
            }
            catch (FormatException cause) when (areItems)
            {
                if (reader.TokenStartIndex == elementStart) reader.Skip();
                while (reader.CurrentDepth > elementDepth) reader.Read();
                _output.Length = outputStart;
                records.Reject(cause.Message);
            }
        }

        return hasElements;
    }

    private void WriteField(ref Utf8JsonReader reader, FieldDescriptor field, int depth)
    {
        ReserveFor(reader.ValueSpan.Length);
        if (field.FieldType is not (FieldType.Message or FieldType.String or FieldType.Bytes))
        {
            WriteScalar(ref reader, field);
            return;
        }

        WriteTag(field, WireFormat.WireType.LengthDelimited);
        var start = _output.Length;
        if (field.FieldType == FieldType.Message)
        {
            WriteMembers(ref reader, field.MessageType, depth + 1);
        }
        else
        {
            WriteText(ref reader, field);
        }

        _output.PrefixLength(start);
    }

    private void WriteText(ref Utf8JsonReader reader, FieldDescriptor field)
    {
        if (reader.TokenType != JsonTokenType.String) throw Wrong(field, "a string");
        if (!Utf8.IsValid(reader.ValueSpan)) throw Wrong(field, "valid UTF-8");

        var room = _output.GetSpan(reader.ValueSpan.Length);
        if (field.FieldType == FieldType.String)
        {
            _output.Advance(reader.CopyString(room));
        }
        else if (field.Name.EndsWith("_id", StringComparison.Ordinal))
        {
            var isHex = Convert.FromHexString(reader.ValueSpan, room, out _, out var length) == OperationStatus.Done;
            _output.Advance(isHex ? length : throw Wrong(field, "hexadecimal"));
        }
        else
        {
            _output.Bytes(reader.TryGetBytesFromBase64(out var bytes) ? bytes : throw Wrong(field, "base64"));
        }
    }

    private void WriteScalar(ref Utf8JsonReader reader, FieldDescriptor field)
    {
        // JavaScript's exporter calls any whole number an integer, even 1e300.
        if (field == IntValue && reader.TokenType == JsonTokenType.Number && !reader.TryGetInt64(out _)) field = DoubleValue;

        WriteTag(field, field.FieldType switch
        {
            FieldType.Double or FieldType.Fixed64 or FieldType.SFixed64 => WireFormat.WireType.Fixed64,
            FieldType.Fixed32 => WireFormat.WireType.Fixed32,
            _ => WireFormat.WireType.Varint,
        });
        switch (field.FieldType)
        {
            case FieldType.Double:
                _output.Double(NumberOf<double>(ref reader, field));
                break;
            case FieldType.Fixed64:
                BinaryPrimitives.WriteUInt64LittleEndian(_output.Next(sizeof(ulong)), NumberOf<ulong>(ref reader, field));
                break;
            case FieldType.SFixed64:
                BinaryPrimitives.WriteInt64LittleEndian(_output.Next(sizeof(long)), NumberOf<long>(ref reader, field));
                break;
            case FieldType.Fixed32:
                BinaryPrimitives.WriteUInt32LittleEndian(_output.Next(sizeof(uint)), NumberOf<uint>(ref reader, field));
                break;
            case FieldType.SInt32:
                _output.ZigZag(NumberOf<int>(ref reader, field));
                break;
            case FieldType.Bool:
                if (reader.TokenType is not (JsonTokenType.True or JsonTokenType.False)) throw Wrong(field, "true or false");
                _output.Varint(reader.GetBoolean() ? 1u : 0u);
                break;
            case FieldType.UInt64:
                _output.Varint(NumberOf<ulong>(ref reader, field));
                break;
            case FieldType.Int32
                when reader.TokenType == JsonTokenType.String && Utf8.IsValid(reader.ValueSpan)
                    && EnumNames.TryFind(field, reader.GetString()!, out var number):
                _output.Varint((ulong)number);
                break;
            default:
                _output.Varint((ulong)NumberOf<long>(ref reader, field));
                break;
        }
    }

    private void WriteTag(FieldDescriptor field, WireFormat.WireType type) => _output.Varint(WireFormat.MakeTag(field.FieldNumber, type));

    /// <summary>The output doubles when it grows.</summary>
    private void ReserveFor(int moreBytes)
    {
        if (_output.Length + moreBytes <= _reserved) return;

        var bytes = _output.Length + moreBytes - _reserved + (4 * ByteSizes.KiB);
        memory.Reserve(2L * bytes);
        _reserved += bytes;
    }
}
