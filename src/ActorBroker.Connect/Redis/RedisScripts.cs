namespace ActorBroker.Connect.Redis;

/// <summary>The Lua scripts through which the sink writes. Each runs atomically, and all names and values are arguments.</summary>
/// <remarks>KEYS[1] is the connector's hash of positions, ARGV[1] the partition's field in it, ARGV[2] the expected position, and ARGV[3]
/// the partition. A script returns nil if the position is not the expected one. Each target has an index, a hash from the IDs of its keys
/// to the partitions that they came from, because a truncate deletes only the rows of its own partition.</remarks>
internal static class RedisScripts
{
    public const string Prefix = "actorbroker:", IndexPrefix = $"{Prefix}keys:";

    /// <summary>ARGV[4] is the next position. Each change follows as target, ID, expiry, a count and that many values: none for a delete,
    /// one for a string, and pairs for a hash.</summary>
    /// <remarks>Redis checks its memory limit only at a script's first write, so that must be one which needs memory. The position is
    /// written last, because a script that fails is not rolled back.</remarks>
    public const string Write = $"""
        {CheckPosition}
        redis.call('HSET', KEYS[1], 'last', ARGV[3])
        local at = 5
        while at <= #ARGV do
          local id, expiry, first, count = ARGV[at + 1], ARGV[at + 2], at + 4, tonumber(ARGV[at + 3])
          local key, index = ARGV[at] .. ':' .. id, '{IndexPrefix}' .. ARGV[at]
          at = first + count
          if count == 0 then
            redis.call('DEL', key)
            redis.call('HDEL', index, id)
          else
            redis.call('HSET', index, id, ARGV[3])
            if count == 1 then
              redis.call('SET', key, ARGV[first])
            else
              redis.call('DEL', key)
              for from = first, at - 1, 1000 do redis.call('HSET', key, unpack(ARGV, from, math.min(from + 999, at - 1))) end
            end
            if expiry ~= '' then redis.call('PEXPIREAT', key, expiry) end
          end
        end
        redis.call('HSET', KEYS[1], ARGV[1], ARGV[4])
        return 1
        """;

    /// <summary>One step of a truncate of the target ARGV[4], from the cursor ARGV[5]. Returns the next cursor.</summary>
    public const string Truncate = $"""
        {CheckPosition}
        local index = '{IndexPrefix}' .. ARGV[4]
        local cursor, entries = unpack(redis.call('HSCAN', index, ARGV[5], 'COUNT', 1000))
        for at = 1, #entries, 2 do
          if entries[at + 1] == ARGV[3] then
            redis.call('DEL', ARGV[4] .. ':' .. entries[at])
            redis.call('HDEL', index, entries[at])
          end
        end
        return cursor
        """;

    /// <summary>Removes expired keys from ARGV[2] random entries of the index KEYS[1] of the target ARGV[1].</summary>
    public const string Prune = """
        for _, id in ipairs(redis.call('HRANDFIELD', KEYS[1], ARGV[2])) do
          if redis.call('EXISTS', ARGV[1] .. ':' .. id) == 0 then redis.call('HDEL', KEYS[1], id) end
        end
        return 1
        """;

    /// <summary>Tries ARGV[3] entries of the index KEYS[1] of the target ARGV[1]. Returns the ID and the PTTL of the key of the partition
    /// ARGV[2] that lives longest, or nothing.</summary>
    public const string FindKey = """
        local entries, best = redis.call('HSCAN', KEYS[1], 0, 'COUNT', ARGV[3])[2], {}
        for at = 1, #entries, 2 do
          local left = entries[at + 1] == ARGV[2] and redis.call('PTTL', ARGV[1] .. ':' .. entries[at]) or 0
          if left == -1 then return {entries[at], left} end
          if left > (best[2] or 0) then best = {entries[at], left} end
        end
        return best
        """;

    private const string CheckPosition = "if (redis.call('HGET', KEYS[1], ARGV[1]) or '') ~= ARGV[2] then return nil end";
}
