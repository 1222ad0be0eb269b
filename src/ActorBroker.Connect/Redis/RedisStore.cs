using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Stores;
using ActorBroker.Messages;
using StackExchange.Redis;

namespace ActorBroker.Connect.Redis;

/// <summary>Keeps each row under the key <c>TARGET:ID</c>, as a string or a hash.</summary>
internal sealed partial class RedisStore(ConnectorContext context) : IKeyedStore
{
    /// <summary>Sampling more index entries than were written keeps the expired ones to about a third of the index.</summary>
    private const int PrunedPerWrite = 3, ScanCount = 500;

    /// <summary>The name under which a key's expiry is compared, like one of its fields.</summary>
    private const string ExpiryField = "the key's expiry";
    private readonly RedisConnection _redis = new(context);
    private readonly RedisValues _values = new(context.Settings);
    private readonly string _positions = $"{RedisScripts.Prefix}positions:{context.Name}";

    public string Address => context.Settings.Unresolved("to");

    public bool TakesOpaqueValues => !_values.IsHash;

    public Task OpenAsync(CancellationToken ct) => _redis.OpenAsync(ct);

    public string Describe(string target) => $"keys {target}:*";

    public Task<string> PrepareAsync(string target, string? known, CancellationToken ct) =>
        $"{target}:".StartsWith(RedisScripts.Prefix, StringComparison.Ordinal)
            ? throw new ConnectorException($"keys that begin with {RedisScripts.Prefix} are the sink's own: set route to another name")
            : known is null || known == _values.Type ? Task.FromResult(_values.Type)
            : throw new ConnectorException($"the {Describe(target)} were written with type={known}: {SinkRun.RecoveryAdvice}");

    public async Task<string?> ReadPositionAsync(TopicPartition partition, CancellationToken ct) =>
        await _redis.RunAsync(() => _redis.Database.HashGetAsync(_positions, FieldOf(partition)), ct);

    public async Task<Refusal?> WriteAsync(
        ArraySegment<StoreChange> changes, PositionUpdate position, bool needsWholeRows, CancellationToken ct)
    {
        List<RedisValue> arguments = [position.Next];
        Dictionary<string, JsonObject?> written = [];
        for (var i = 0; i < changes.Count; i++)
        {
            try
            {
                var (change, id) = (changes[i], RedisValues.IdOf(changes[i]));
                var (key, isPartial) = ($"{change.Target}:{id}", change.Row.Unchanged.Count > 0);
                if (!written.TryGetValue(key, out var stored) && isPartial) stored = await ReadRowAsync(key, ct);
                if (isPartial && stored is null && needsWholeRows) return new(i, SinkBatch.IncompleteRow);
                var row = written[key] = change.Row.Action == RowAction.Delete ? null : RedisValues.RowOf(change, stored);
                AddChange(arguments, change, id, row);
            }
            catch (FormatException invalid)
            {
                return new(i, invalid.Message);
            }
        }

        await EvaluateAsync(RedisScripts.Write, position, arguments, ct);
        if (!_values.Expires) return null;
        foreach (var (target, count) in changes.CountBy(change => change.Target))
        {
            RedisKey[] index = [RedisScripts.IndexPrefix + target];
            await _redis.RunAsync(
                () => _redis.Database.ScriptEvaluateAsync(RedisScripts.Prune, index, [target, PrunedPerWrite * count]), ct);
        }

        return null;
    }

    public async Task TruncateAsync(string target, PositionUpdate position, CancellationToken ct)
    {
        var cursor = "0";
        do
        {
            cursor = $"{await EvaluateAsync(RedisScripts.Truncate, position, [target, cursor], ct)}";
        }
        while (cursor != "0");
    }

    public async IAsyncEnumerable<StoredRow> ScanAsync(string target, [EnumeratorCancellation] CancellationToken ct)
    {
        var (cursor, pattern) = ("0", $"{GlobCharacter().Replace(target, @"\$0")}:*");
        do
        {
            var page = await _redis.RunAsync(() => _redis.Database.ExecuteAsync("SCAN", cursor, "MATCH", pattern, "COUNT", ScanCount), ct);
            cursor = $"{page[0]}";
            foreach (var row in await Task.WhenAll(((string[])page[1]!).Select(ReadAsync)))
            {
                if (row is not null) yield return row;
            }
        }
        while (cursor != "0");

        async Task<StoredRow?> ReadAsync(string key)
        {
            var origin =
                _redis.RunAsync(() => _redis.Database.HashGetAsync(RedisScripts.IndexPrefix + target, key[(target.Length + 1)..]), ct);
            var expiry = ReadExpiryAsync(key, ct);
            var fields = await OfTypeAsync(async () => _values.IsHash
                ? await _redis.Database.HashGetAllAsync(key) is [_, ..] hash
                    ? hash.Select(entry => KeyValuePair.Create($"{entry.Name}", (string?)entry.Value))
                    : null
                : (byte[]?)await _redis.Database.StringGetAsync(key) is { } value ? FieldsOf(value) : null, ct);
            var (from, expires) = (await origin, await expiry);
            return fields is null ? null : new(key, fields.Append(expires)) { Origin = from };
        }
    }

    public StoredRow Convert(StoreChange change)
    {
        var id = RedisValues.IdOf(change);
        var fields = change.IsOpaque ? FieldsOf(change.Content.Value!)
            : change.Row.Fields.Select(field => KeyValuePair.Create(
                field.Key, _values.IsHash ? JsonText.TextOf(field.Value) : TextOf(field.Value)));
        var expiry = change.Row.Action == RowAction.Upsert ? _values.ExpiryOf(change) : null;
        return new($"{change.Target}:{id}", fields.Append(ExpiryFieldOf(expiry?.ToUnixTimeMilliseconds()))) { Expiry = expiry };
    }

    public ValueTask DisposeAsync() => _redis.DisposeAsync();

    private static string TextOf(JsonNode? value) => value?.ToJsonString(JsonText.Options) ?? JsonNulls.Text;

    private static IEnumerable<KeyValuePair<string, string?>> FieldsOf(byte[] value) => JsonText.ObjectOf(value, out _) is { } row
        ? row.Select(field => KeyValuePair.Create(field.Key, (string?)TextOf(field.Value)))
        : [new("the value", Encoding.Latin1.GetString(value))];

    [GeneratedRegex(@"[\\*?\[\]]")]
    private static partial Regex GlobCharacter();

    /// <summary>Lineage is the ID of the connector's stored offsets, which changes when they are reset.</summary>
    private string FieldOf(TopicPartition partition) => $"{context.Lineage} {partition}";

    /// <summary>Redis 6.2 reports only the remaining time, so there the comparison is whether a key expires at all.</summary>
    private KeyValuePair<string, string?> ExpiryFieldOf(long? timeMs) =>
        new(ExpiryField, timeMs is null or < 0 ? null : _redis.ReportsExpiryTimes ? $"{timeMs}" : "set");

    private async Task<KeyValuePair<string, string?>> ReadExpiryAsync(string key, CancellationToken ct) => ExpiryFieldOf(
        (long)await _redis.RunAsync(() => _redis.Database.ExecuteAsync(_redis.ReportsExpiryTimes ? "PEXPIRETIME" : "PTTL", key), ct));

    /// <param name="row">Null for a delete.</param>
    private void AddChange(List<RedisValue> arguments, StoreChange change, string id, JsonObject? row)
    {
        RedisValue expiry =
            row is not null && _values.ExpiryOf(change) is { } time ? time.ToUnixTimeMilliseconds() : RedisValue.EmptyString;
        arguments.AddRange([change.Target, id, expiry, 0]);
        var first = arguments.Count;
        if (row is null) return;
        if (_values.IsHash)
        {
            foreach (var (name, value) in RedisValues.HashOf(row, id)) arguments.AddRange([name, value]);
        }
        else
        {
            arguments.Add(change.IsOpaque ? change.Content.Value : JsonText.BytesOf(row));
        }

        arguments[first - 1] = arguments.Count - first;
    }

    private Task<JsonObject?> ReadRowAsync(string key, CancellationToken ct) => OfTypeAsync(async () => _values.IsHash
        ? await _redis.Database.HashGetAllAsync(key) is [_, ..] hash
            ? new JsonObject(hash.Select(entry => KeyValuePair.Create($"{entry.Name}", (JsonNode?)(string?)entry.Value)))
            : null
        : JsonText.ObjectOf((byte[]?)await _redis.Database.StringGetAsync(key), out _), ct);

    /// <summary>A key of another type counts as missing.</summary>
    private Task<T?> OfTypeAsync<T>(Func<Task<T?>> read, CancellationToken ct)
        where T : class => _redis.RunAsync(async () =>
        {
            try
            {
                return await read();
            }
            catch (RedisServerException other) when (other.Message.StartsWith("WRONGTYPE", StringComparison.Ordinal))
            {
                return null;
            }
        }, ct);

    private async Task<RedisResult> EvaluateAsync(string script, PositionUpdate position, List<RedisValue> rest, CancellationToken ct)
    {
        RedisValue[] arguments = [FieldOf(position.Partition), position.Expected ?? "", $"{position.Partition}", .. rest];
        var result = await _redis.RunAsync(() => _redis.Database.ScriptEvaluateAsync(script, [_positions], arguments), ct);
        return result.IsNull ? throw position.Conflict() : result;
    }
}
