using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Log;

namespace ActorBroker.Backup;

/// <summary>Small JSON files whose last member, <c>crc32c</c>, is the checksum of all bytes before it.</summary>
internal static class CheckedJson
{
    private const string End = "\n}\n";
    private const string Checksum = ",\n  \"crc32c\": \"";

    /// <summary>Replaces the file atomically: a reader finds the old or the new content, even after a power failure.</summary>
    public static void Write<T>(BackupPath path, T value, JsonTypeInfo<T> type)
    {
        var body = JsonSerializer.Serialize(value, type).ReplaceLineEndings("\n")[..^"\n}".Length];
        var text = string.Create(CultureInfo.InvariantCulture, $"{body}{Checksum}{Crc32C.Of(Encoding.UTF8.GetBytes(body)):x8}\"{End}");
        path.Replace(Encoding.UTF8.GetBytes(text));
    }

    /// <returns>Null if the file does not exist.</returns>
    /// <exception cref="BackupException">The file is damaged or was edited.</exception>
    public static T? Read<T>(BackupPath path, JsonTypeInfo<T> type)
        where T : class
    {
        if (path.Length is null) return null;
        var text = path.ReadText();
        var at = text.LastIndexOf(Checksum, StringComparison.Ordinal);
        try
        {
            if (at >= 0 && text[(at + Checksum.Length)..].StartsWith(
                $"{Crc32C.Of(Encoding.UTF8.GetBytes(text[..at])):x8}", StringComparison.Ordinal))
            {
                return JsonSerializer.Deserialize(text, type);
            }
        }
        catch (JsonException wrong)
        {
            throw new BackupException(
                $"'{path}' cannot be read: {wrong.Message}: it was written by a newer version of this program; use that version", wrong);
        }

        throw new BackupException($"'{path}' is damaged, or was changed by hand: its checksum is wrong; take it from a copy of the folder");
    }
}
