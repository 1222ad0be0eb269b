using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using ActorBroker.Cli.Commands;
using ActorBroker.Client;

namespace ActorBroker.Cli.DeadLetters;

/// <summary>Formats dead letters as text and as JSON.</summary>
internal static class DeadLetterText
{
    public static string? Of(DateTimeOffset? time) => time?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    /// <summary>Bytes that are not UTF-8 are shown in base64.</summary>
    public static string? Of(byte[]? bytes) =>
        bytes is null ? null : Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : $"base64:{Convert.ToBase64String(bytes)}";

    /// <summary>Key, value and headers have the format of <c>consume --json</c>.</summary>
    public static JsonObject ToJson(DeadLetter letter)
    {
        var json = new JsonObject
        {
            ["topic"] = letter.Topic,
            ["id"] = $"{letter.Id}",
            ["reason"] = letter.Reason,
            ["exception"] = letter.Exception,
            ["origin"] = letter.Origin,
            ["originTopic"] = letter.Source?.Topic,
            ["originPartition"] = letter.Source?.TopicPartition.Partition,
            ["originOffset"] = letter.Source?.Offset.Value,
            ["group"] = letter.Group,
            ["attempts"] = letter.Attempts,
            ["givenUp"] = letter.Time?.ToUnixTimeMilliseconds(),
            ["replayed"] = letter.IsReplayed,
            ["timestamp"] = letter.TimestampMs,
        };
        json.With("key", letter.Key).With("value", letter.Value);
        json["headers"] = letter.Headers.ToJson(header => new JsonObject { ["key"] = header.Key }.With("value", header.Value));
        return json;
    }

    private static JsonObject With(this JsonObject json, string name, byte[]? bytes)
    {
        var isText = Utf8.IsValid(bytes);
        json[name] = bytes is null ? null : isText ? Encoding.UTF8.GetString(bytes) : Convert.ToBase64String(bytes);
        if (!isText) json[$"{name}IsBase64"] = true;
        return json;
    }
}
