using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorBroker.Connect.Verification;
using StackExchange.Redis;
using Field = System.Collections.Generic.KeyValuePair<string, string?>;

namespace ActorBroker.Connect.Redis;

/// <summary>Reads the keys of a Redis sink for <c>connect verify</c>.</summary>
/// <param name="positions">The key that has the connector's positions.</param>
internal sealed partial class RedisReader(RedisConnection redis, RedisValues settings, string positions) : IStoreReader
{
    private const int ScanCount = 500;

    public bool HasOpaqueValues => !settings.IsHash;

    /// <summary>Lists a target's keys, in pages that are not empty.</summary>
    public static async IAsyncEnumerable<string[]> ScanKeysAsync(
        RedisConnection redis, string target, [EnumeratorCancellation] CancellationToken ct)
    {
        var (cursor, pattern) = ("0", $"{GlobCharacter().Replace(target, @"\$0")}:*");
        do
        {
            var page = await redis.RunAsync(() => redis.Database.ExecuteAsync("SCAN", cursor, "MATCH", pattern, "COUNT", ScanCount), ct);
            cursor = $"{page[0]}";
            if (page[1].Length > 0) yield return (string[])page[1]!;
        }
        while (cursor != "0");
    }

    public string Describe(string name) => $"keys {name}:*";

    public async Task<IEnumerable<string>> OpenAsync(CancellationToken ct)
    {
        await redis.OpenAsync(ct);
        return (await redis.RunAsync(() => redis.Database.HashKeysAsync(positions), ct)).Select(field => $"{field}".Split(' ')[^1]);
    }

    public async IAsyncEnumerable<StoredRow> ScanAsync(string name, [EnumeratorCancellation] CancellationToken ct)
    {
        await foreach (var keys in ScanKeysAsync(redis, name, ct))
        {
            var rows = await redis.RunAsync(() => Task.WhenAll(keys.Select(key => ReadAsync(name, key))), ct);
            foreach (var row in rows.OfType<StoredRow>()) yield return row;
        }
    }

    public StoredRow Expect(StoreChange change)
    {
        var row = change is { Content.Key: null, Row.IsEvent: false } ? throw new FormatException("it has no key") : change.Row;
        var id = string.Join(':', row.Key.Select(part => JsonText.TextOf(part.Value) is not { } text ? @"\N"
            : row.Key.Count == 1 ? text : Separator().Replace(text, @"\$0")));
        var isJson = settings.JsonColumns.Of(row);
        var fields = change.IsOpaque ? FieldsOf(change.Content.Value!)
            : settings.IsHash ? row.Fields.Select(field =>
                new Field(field.Key, isJson(field.Key) ? field.Value?.ToJsonString(JsonText.Options) : JsonText.TextOf(field.Value)))
            : FieldsOf(row.Fields);
        if (settings.IsHash && row.Fields.All(field => field.Value is null) && row.Unchanged.Count == 0) fields = [new("_key", id)];
        var expiry = row.Action == RowAction.Upsert ? ExpiryOf(row) : null;
        return new($"{change.Target}:{id}", fields.Append(ExpiryFieldOf(expiry?.ToUnixTimeMilliseconds()))) { Expiry = expiry };
    }

    private static IEnumerable<Field> FieldsOf(JsonObject row) =>
        row.Select(field => new Field(field.Key, field.Value?.ToJsonString(JsonText.Options) ?? "null"));

    private static IEnumerable<Field> FieldsOf(byte[] value) =>
        JsonText.ObjectOf(value, out _) is { } row ? FieldsOf(row) : [new("the value", Encoding.Latin1.GetString(value))];

    private static DateTimeOffset TimeOf(long ms) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(ms, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));

    [GeneratedRegex(@"[\\*?\[\]]")]
    private static partial Regex GlobCharacter();

    [GeneratedRegex(@"[\\:]")]
    private static partial Regex Separator();

    private DateTimeOffset? ExpiryOf(RowChange row)
    {
        var given = settings.ExpiryField is { } name ? row.Fields[name] : null;
        return (given?.GetValueKind(), JsonText.TextOf(given)) switch
        {
            (null or JsonValueKind.Null, _) =>
                settings.Lifetime > TimeSpan.Zero ? TimeOf(row.Record.TimestampMs + (long)settings.Lifetime.TotalMilliseconds) : null,
            (JsonValueKind.Number, var text) when long.TryParse(text, CultureInfo.InvariantCulture, out var ms) => TimeOf(ms),
            (_, "infinity") => DateTimeOffset.MaxValue,
            (_, "-infinity") => DateTimeOffset.MinValue,
            (_, var text) => DateTimeOffset.Parse(text!, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal),
        };
    }

    /// <summary>Redis 6.2 reports only the remaining time, so there the comparison is whether a key expires at all.</summary>
    private Field ExpiryFieldOf(long? timeMs) =>
        new("the key's expiry", timeMs is null or < 0 ? null : redis.ReportsExpiryTimes ? $"{timeMs}" : "set");

    private async Task<StoredRow?> ReadAsync(string target, string key)
    {
        string? origin = await redis.Database.HashGetAsync(RedisScripts.IndexPrefix + target, key[(target.Length + 1)..]);
        var expiry = (long)await redis.Database.ExecuteAsync(redis.ReportsExpiryTimes ? "PEXPIRETIME" : "PTTL", key);
        return await ReadFieldsAsync(key) is { } fields ? new(key, fields.Append(ExpiryFieldOf(expiry))) { Origin = origin } : null;
    }

    /// <returns>Null if the key is gone.</returns>
    private async Task<IEnumerable<Field>?> ReadFieldsAsync(string key)
    {
        try
        {
            if (!settings.IsHash) return (byte[]?)await redis.Database.StringGetAsync(key) is { } value ? FieldsOf(value) : null;
            var hash = await redis.Database.HashGetAllAsync(key);
            return hash is [] ? null : hash.Select(entry => new Field($"{entry.Name}", entry.Value));
        }
        catch (RedisServerException other) when (other.Message.StartsWith("WRONGTYPE", StringComparison.Ordinal))
        {
            return [new("the key's type", "another")];
        }
    }
}
