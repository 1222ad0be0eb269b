using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Redis;

/// <summary>The key, the value and the expiry that a change has in Redis.</summary>
/// <remarks>Methods throw <see cref="FormatException"/> for a change that Redis cannot hold.</remarks>
internal sealed class RedisValues(ConnectorSettings settings)
{
    public TimeSpan Lifetime { get; } =
        settings.Duration("expire", TimeSpan.Zero, TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(36500));

    public string? ExpiryField { get; } = settings.OptionalText("expire-field");

    public string Type { get; } = settings.Choice("type", "string", "hash");

    public bool IsHash => Type == "hash";

    public JsonColumns JsonColumns { get; } = new(new(settings));

    public bool Expires => Lifetime > TimeSpan.Zero || ExpiryField is not null;

    /// <summary>The part of the Redis key after the target and a colon.</summary>
    public static string IdOf(StoreChange change) => change.Row.Key switch
    {
        _ when change is { Content.Key: null, Row.IsEvent: false } =>
            throw new FormatException("it has no key, and Redis stores values by key"),
        { Count: 1 } key => JsonText.TextOf(key.GetAt(0).Value) ?? @"\N",
        var key => string.Join(':', key.Select(part => JsonText.TextOf(part.Value)
            ?.Replace(@"\", @"\\", StringComparison.Ordinal).Replace(":", @"\:", StringComparison.Ordinal) ?? @"\N")),
    };

    /// <summary>The row to store. Unchanged fields are taken from the stored row; those that it lacks stay listed as unchanged.</summary>
    public JsonObject RowOf(StoreChange change, JsonObject? stored)
    {
        var (row, unchanged) = (change.Row.Fields, change.Row.Unchanged);
        if (IsHash) row = JsonColumns.WithQuotes(row, JsonColumns.Of(change.Row));
        if (unchanged.Count == 0) return row;
        row = JsonNulls.Copy(row, keepsMarks: true)!.AsObject();
        foreach (var (name, value) in (stored ?? []).Where(field => change.Keeps(field.Key)))
        {
            row[name] = JsonNulls.Copy(value, keepsMarks: true);
        }

        string[] unknown = [.. stored is null ? unchanged : unchanged.Intersect(UnknownIn(stored))];
        if (unknown is not []) row[RowChange.UnchangedField] = JsonSerializer.SerializeToNode(unknown, JsonText.Options);
        return row;
    }

    /// <summary>A hash has no nulls, and cannot be empty.</summary>
    public static IEnumerable<KeyValuePair<string, string?>> HashOf(JsonObject row, string id) => row
        .Where(field => field.Value is not null).Select(field => KeyValuePair.Create(field.Key, JsonText.TextOf(field.Value)))
        .DefaultIfEmpty(new(RowChange.TextKey, id));

    /// <summary>Counts from the record's time and not from the write, so that a replay does not prolong or revive a key.</summary>
    /// <returns>Null if the key does not expire.</returns>
    public DateTimeOffset? ExpiryOf(StoreChange change)
    {
        try
        {
            if (ExpiryField is null || change.Row.Fields[ExpiryField] is not { } time || JsonNulls.IsMark(time))
            {
                return Lifetime > TimeSpan.Zero ? DateTimeOffset.FromUnixTimeMilliseconds(change.Row.Record.TimestampMs) + Lifetime
                    : null;
            }

            return time.GetValueKind() == JsonValueKind.Number
                ? DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(time.ToJsonString(), CultureInfo.InvariantCulture))
                : IsoTime.ParseTimestamp(JsonText.TextOf(time)!, isUtc: true) ?? throw new FormatException();
        }
        catch (Exception cause) when (cause is FormatException or OverflowException or ArgumentOutOfRangeException)
        {
            throw new FormatException($"its {ExpiryField ?? "timestamp"} is neither an ISO 8601 time nor milliseconds since 1970", cause);
        }
    }

    private static IEnumerable<string> UnknownIn(JsonObject stored)
    {
        if (JsonText.TextOf(stored[RowChange.UnchangedField]) is not { } names) return [];
        var list = JsonText.ObjectOf(Encoding.UTF8.GetBytes($$"""{"names":{{names}}}"""), out _)?["names"] as JsonArray;
        return list?.Select(name => $"{name}") ?? [];
    }
}
