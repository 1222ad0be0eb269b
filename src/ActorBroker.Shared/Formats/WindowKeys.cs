using System.Buffers;
using System.Buffers.Binary;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;

namespace ActorBroker;

/// <summary>Decodes the keys of a topology's window results for display: the key's bytes, then the window's start and end in Unix
/// milliseconds, each as eight big-endian bytes.</summary>
internal static class WindowKeys
{
    private const int TimesBytes = 2 * sizeof(long);

    /// <summary>1990 to 2200. Other data hardly ever ends with two ordered numbers in this range.</summary>
    private const long PlausibleMinMs = 631_152_000_000, PlausibleMaxMs = 7_258_118_400_000;

    private static readonly JsonWriterOptions Writing = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static bool IsPlausible(ReadOnlySpan<byte> bytes) => TimesOf(bytes) is ( >= PlausibleMinMs, <= PlausibleMaxMs);

    /// <returns>JSON with the key, start and end; null if the bytes do not end with a window.</returns>
    public static byte[]? ToJson(ReadOnlySpan<byte> bytes)
    {
        if (TimesOf(bytes) is not var (start, end))
        {
            return null;
        }

        var text = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(text, Writing))
        {
            json.WriteStartObject();
            WriteKey(json, bytes[..^TimesBytes]);
            json.WriteString("start", DateTimeOffset.FromUnixTimeMilliseconds(start).UtcDateTime);
            json.WriteString("end", DateTimeOffset.FromUnixTimeMilliseconds(end).UtcDateTime);
            json.WriteEndObject();
        }

        return text.WrittenSpan.ToArray();
    }

    private static (long Start, long End)? TimesOf(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < TimesBytes)
        {
            return null;
        }

        var start = BinaryPrimitives.ReadInt64BigEndian(bytes[^TimesBytes..]);
        var end = BinaryPrimitives.ReadInt64BigEndian(bytes[^sizeof(long)..]);
        return -PlausibleMaxMs <= start && start <= end && end <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() ? (start, end) : null;
    }

    private static void WriteKey(Utf8JsonWriter json, ReadOnlySpan<byte> key)
    {
        if (Utf8.IsValid(key) && !key.ContainsAnyInRange((byte)0, (byte)8)) json.WriteString("key", key);
        else if (key.Length == sizeof(int)) json.WriteNumber("key", BinaryPrimitives.ReadInt32BigEndian(key));
        else if (key.Length == sizeof(long)) json.WriteNumber("key", BinaryPrimitives.ReadInt64BigEndian(key));
        else json.WriteString("key", $"0x{Convert.ToHexStringLower(key)}");
    }
}
