using System.Text.Json.Nodes;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Stores;
using ActorBroker.Connect.Verification;
using ActorBroker.Messages;
using StackExchange.Redis;

namespace ActorBroker.Connect.Redis;

/// <summary>Keeps each row under the key <c>TARGET:ID</c>, as a string or a hash.</summary>
internal sealed class RedisStore(ConnectorContext context) : IKeyedStore
{
    /// <summary>Sampling more index entries than were written keeps the expired ones to about a third of the index.</summary>
    private const int PrunedPerWrite = 3;
    private readonly RedisConnection _redis = new(context);
    private readonly RedisValues _values = new(context.Settings);
    private readonly string _positions = $"{RedisScripts.Prefix}positions:{context.Name}";

    public string Address => context.Settings.Unresolved("to");

    public TopicModes Modes { get; } = new(context) { TakesOpaqueValues = !new RedisValues(context.Settings).IsHash };

    public bool TakesOpaqueValues => !_values.IsHash;

    public Task OpenAsync(CancellationToken ct) => _redis.OpenAsync(ct);

    public IStoreReader CreateReader() => new RedisReader(_redis, _values, _positions);

    public Task<string> PrepareAsync(string target, string? known, CancellationToken ct) =>
        $"{target}:".StartsWith(RedisScripts.Prefix, StringComparison.Ordinal)
            ? throw new ConnectorException($"keys that begin with {RedisScripts.Prefix} are the sink's own: set routes.TOPIC otherwise")
            : known is null || known == _values.Type ? Task.FromResult(_values.Type)
            : throw new ConnectorException($"the keys {target}:* were written with type={known}", new RebuildException());

    public async Task<string?> ReadPositionAsync(TopicPartition partition, CancellationToken ct) =>
        await _redis.RunAsync(() => _redis.Database.HashGetAsync(_positions, FieldOf(partition)), ct);

    /// <summary>Scans the keys, because the index outlasts those that an operator deletes, and may itself be evicted.</summary>
    public async Task<bool> HasRowsAsync(string target, TopicPartition? partition, CancellationToken ct)
    {
        await foreach (var keys in RedisReader.ScanKeysAsync(_redis, target, ct))
        {
            var ids = Array.ConvertAll(keys, key => (RedisValue)key[(target.Length + 1)..]);
            var origins = await _redis.RunAsync(() => _redis.Database.HashGetAsync(RedisScripts.IndexPrefix + target, ids), ct);
            if (partition is null || origins.Any(origin => origin.IsNull || origin == $"{partition}")) return true;
        }

        return false;
    }

    public LastKey KeyOf(StoreChange change) =>
        new(RedisValues.IdOf(change), change.Row.Action == RowAction.Upsert ? _values.ExpiryOf(change)?.ToUnixTimeMilliseconds() : null);

    public async Task<bool> IsEmptiedAsync(string target, LastKey last, CancellationToken ct) =>
        !await _redis.RunAsync(() => _redis.Database.KeyExistsAsync($"{target}:{last.Key}"), ct)
        && (last.ExpiresMs is not { } expiry || await _redis.KeepsAsync(expiry, ct)) && !await HasRowsAsync(target, null, ct);

    public async Task<LastKey?> FindKeyAsync(string target, TopicPartition partition, CancellationToken ct)
    {
        // The time is read first, so that the expiry is never too late.
        var now = await _redis.TimeMsAsync(ct) ?? 0;
        var found = await _redis.RunAsync(() => _redis.Database.ScriptEvaluateAsync(
            RedisScripts.FindKey, [RedisScripts.IndexPrefix + target], [target, $"{partition}", LastKeys.SampleRows]), ct);
        return found is [var id, var left] ? new($"{id}", (long)left < 0 ? null : now + (long)left) : null;
    }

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
                var row = written[key] = change.Row.Action == RowAction.Delete ? null : _values.RowOf(change, stored);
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

    public ValueTask DisposeAsync() => _redis.DisposeAsync();

    private string FieldOf(TopicPartition partition) => $"{context.OffsetsId} {partition}";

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
