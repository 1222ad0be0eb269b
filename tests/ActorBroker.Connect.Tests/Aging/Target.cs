using System.Text.Json.Nodes;
using ActorBroker.Connect.Tests.Http;
using ActorBroker.Connect.Tests.Sql;
using MongoDB.Driver;

namespace ActorBroker.Connect.Tests.Aging;

/// <summary>What a sink writes to, and how its user reads it.</summary>
/// <param name="ReadAsync">Gives a feed's field from all its events or current rows.</param>
internal sealed record Target(string Name, string Kind, string[] Settings, Func<Feed, Task<IEnumerable<string>>> ReadAsync)
{
    public static Target OfSql(string name, SqlCopy copy) => new(name, "sql", [copy.To], async feed =>
        (await copy.RunAsync($"SELECT {feed.Field} FROM {feed.Topic.Replace('.', '_')}"))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries));

    public static Target OfMongo(MongoServer server, IMongoDatabase database) =>
        new("mongo", "mongodb-sink", [$"to={server.UrlOf($"{database.DatabaseNamespace}")}"], async feed =>
            (await database.AllAsync(feed.Topic)).Select(document => $"{document[feed.Field]}"));

    public static Target OfSearch(SinkServers servers, string address) => new("search", "opensearch", [$"to={address}"], async feed =>
        (await servers.FindAsync(feed.Topic)).Values.Select(document => $"{document[feed.Field]}"));

    public static Target OfRedis(RedisServer server) => new("redis", "redis", [$"to={server.Url}"], async feed =>
    {
        const string Script = "local rows = redis.call('KEYS', ARGV[1]) for i, key in ipairs(rows) do rows[i] = redis.call('GET', key) end "
            + "return rows";
        var rows = await server.RunAsync("EVAL", Script, "0", $"{feed.Topic}:*");
        return rows.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(row => $"{JsonNode.Parse(row)![feed.Field]}");
    });

    /// <summary>Its interval is the only option in the model. By default, each comparison would wait a minute.</summary>
    public static Target OfLake(string folder) => new("lake", "lake", [$"to={Path.GetFileName(folder)}", "interval=1s"], async feed =>
        Replay(feed,
            from row in await Batches.ParquetAsync($"{folder}/{feed.Topic}")
            let key = row.GetValueOrDefault("id") ?? row.GetValueOrDefault("_id")
            select ($"{key}", row.GetValueOrDefault("_op") is "delete" ? null : $"{row[feed.Field]}")));

    public static Target OfWebhook(WebServer server) => new("webhook", "http", [$"to={server.Address}"], feed => Task.FromResult(
        Replay(feed,
            from request in server.Requests.DistinctBy(each => each.Headers["webhook-id"])
            where request.Headers["record-topic"] == feed.Topic
            let body = request.Body is "" ? null : JsonNode.Parse(request.Body)
            let row = feed.HasRows ? body?["after"] : body
            select (request.Headers.GetValueOrDefault("record-key", ""), row?[feed.Field]?.ToString()))));

    /// <param name="records">In the order of their offsets. A delete has no value.</param>
    private static IEnumerable<string> Replay(Feed feed, IEnumerable<(string Key, string? Value)> records) =>
        (feed.HasRows ? records.GroupBy(each => each.Key).Select(versions => versions.Last()) : records)
            .Select(each => each.Value).OfType<string>();
}
