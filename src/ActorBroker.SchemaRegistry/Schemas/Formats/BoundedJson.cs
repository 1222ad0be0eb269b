using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>Size-limited JSON output for display. The caller stops writing once <see cref="IsFull"/> is true.</summary>
internal sealed class BoundedJson : IDisposable
{
    private const int DepthMax = 60;
    private readonly ArrayBufferWriter<byte> _bytes = new();
    private readonly int _bytesMax;
    private bool _hasTruncated;

    public BoundedJson(int bytesMax)
    {
        _bytesMax = bytesMax;
        Writer = new Utf8JsonWriter(
            _bytes, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true });
    }

    public Utf8JsonWriter Writer { get; }

    public bool IsFull => _hasTruncated || Writer.BytesCommitted + Writer.BytesPending > _bytesMax;

    /// <exception cref="FormatException">The JSON is nested too deeply.</exception>
    public void RequireDepth()
    {
        if (Writer.CurrentDepth > DepthMax) throw new FormatException($"It is nested more than {DepthMax} deep.");
    }

    public string TextOf(ReadOnlySpan<byte> utf8) => Encoding.UTF8.GetString(Bounded(utf8));

    public void WriteBytes(ReadOnlySpan<byte> bytes) => Writer.WriteBase64StringValue(Bounded(bytes));

    /// <summary>Writes NaN and infinity as strings, because JSON has no numbers for them.</summary>
    public void WriteNumber<T>(T number)
        where T : System.Numerics.IFloatingPoint<T>
    {
        var text = number.ToString(null, CultureInfo.InvariantCulture);
        if (T.IsFinite(number)) Writer.WriteRawValue(text, skipInputValidation: true);
        else Writer.WriteStringValue(text);
    }

    /// <summary>Leaves truncated JSON unclosed, so that it cannot be mistaken for the complete value.</summary>
    public void EndObject()
    {
        if (!IsFull) Writer.WriteEndObject();
    }

    /// <inheritdoc cref="EndObject"/>
    public void EndArray()
    {
        if (!IsFull) Writer.WriteEndArray();
    }

    public override string ToString()
    {
        Writer.Flush();
        return Encoding.UTF8.GetString(_bytes.WrittenSpan);
    }

    public void Dispose() => Writer.Dispose();

    private ReadOnlySpan<byte> Bounded(ReadOnlySpan<byte> bytes)
    {
        _hasTruncated |= bytes.Length > _bytesMax;
        return bytes[..Math.Min(bytes.Length, _bytesMax)];
    }
}
