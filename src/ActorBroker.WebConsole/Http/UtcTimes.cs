using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.WebConsole.Http;

/// <summary>Reads a time without a zone as UTC, as the command line does. .NET would take the zone of the node's machine.</summary>
internal sealed class UtcTimes : JsonConverter<DateTimeOffset>
{
    public static DateTimeOffset? Parse(string? text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) ? time : null;

    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.TryGetDateTime(out var time) && time.Kind == DateTimeKind.Unspecified
            ? new(time, TimeSpan.Zero)
            : reader.GetDateTimeOffset();

    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value);
}
