using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Log;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Connect.Running;

/// <summary>The dead letters of a connector with <c>mask</c> or <c>pick</c>. No rule can be applied to a record that cannot be read, so
/// they have only the reason and the position.</summary>
internal static partial class HiddenRejections
{
    private const string Omitted = "…";

    /// <summary>Shorter values are removed only in quotes, because a reason's own numbers and words would be taken for them.</summary>
    private const int BareLengthMin = 4;

    /// <summary>Makes a replay read the record from its origin, instead of sending an empty one.</summary>
    private static readonly RecordHeader Reference = new(DeadLetterHeaders.Reference, "true"u8.ToArray());

    /// <param name="marks">The headers to keep, which have no content.</param>
    public static Rejection WithoutContent(Rejection rejection, IEnumerable<RecordHeader> marks)
    {
        HashSet<string> names = [], values = [];
        foreach (var part in (byte[]?[])[rejection.Key, rejection.Value]) Collect(part ?? [], names, values);
        var reason = values.Where(value => value.Length >= BareLengthMin && !names.Contains(value)).OrderByDescending(value => value.Length)
            .Aggregate(rejection.Reason, (rest, value) => rest.Replace(value, Omitted, StringComparison.Ordinal));
        reason = Quotation().Replace(reason, found => names.Contains(found.Value[1..^1]) ? found.Value : Omitted);
        return new(null, null, [.. marks, Reference], rejection.Origin, reason);
    }

    private static void Collect(byte[] content, HashSet<string> names, HashSet<string> values)
    {
        try
        {
            for (var reader = new Utf8JsonReader(content); reader.Read();)
            {
                if (reader.TokenType == JsonTokenType.PropertyName) names.Add(reader.GetString()!);
                else if (reader.TokenType == JsonTokenType.String) values.Add(reader.GetString()!);
                else if (reader.TokenType == JsonTokenType.Number) values.Add(Encoding.UTF8.GetString(reader.ValueSpan));
            }
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException)
        {
            values.Add(Encoding.UTF8.GetString(content));
        }
    }

    /// <summary>Single quotes reach to the last one, because the JSON parser does not escape what it quotes. PostgreSQL shows a key as
    /// <c>(email)=(…)</c>.</summary>
    [GeneratedRegex("""(?<!\w)'.*'(?!\w)|"[^"]*"|(?<=\)=)\(.*\)""", RegexOptions.Singleline)]
    private static partial Regex Quotation();
}
