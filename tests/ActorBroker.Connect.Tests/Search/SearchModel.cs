using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Tests.Http;
using Xunit.Sdk;

namespace ActorBroker.Connect.Tests.Search;

/// <summary>A model of the index <c>shop</c>, following Elasticsearch's reference for bulk, multi get, delete by query, refresh and
/// mappings. Any other request gets a 400.</summary>
internal sealed class SearchModel
{
    private readonly ConcurrentDictionary<string, (long Version, JsonObject? Source)> _documents = [];
    private KeyValuePair<string, (long Version, JsonObject? Source)>[] _searchable = [];
    private JsonNode? _mapping;

    public int BytesMax { get; set; } = int.MaxValue;

    /// <summary>Injects an error for a bulk item, given its ID.</summary>
    public Func<string, (int Status, string Type)?> InjectError { get; set; } = _ => null;

    public IEnumerable<string> Ids => _documents.Where(each => each.Value.Source is not null).Select(each => each.Key).Order();

    public JsonObject this[string id] => _documents[id].Source!;

    public Reply Respond(RecordedRequest request)
    {
        try
        {
            if (request.Body.Length > BytesMax) return new(413);
            if (request.Body.Length > 0)
            {
                Assert.Equal(request.Target == "/_bulk" ? "application/x-ndjson" : "application/json", request.Headers["Content-Type"]);
            }

            if ((request.Method, request.Target) is ("GET", "/shop") or (_, "/shop/_mapping") && _mapping is null)
            {
                return new(404, """{"error":{"type":"index_not_found_exception"},"status":404}""");
            }

            return new(200, JsonSerializer.Serialize($"{request.Method} {request.Target}" switch
            {
                "GET /" => new { version = new { number = "8.15.0" } },
                "GET /shop" => new { shop = new { mappings = _mapping, settings = new { index = new { uuid = "first" } } } },
                "PUT /shop" when _mapping is null => Map(JsonNode.Parse(request.Body)!["mappings"]),
                "PUT /shop/_mapping" => Map(JsonNode.Parse(request.Body)),
                "POST /_bulk" => Bulk(request.Body),
                "POST /_mget" or "POST /_mget?_source_includes=actorbroker" =>
                    Get(JsonNode.Parse(request.Body)!["docs"]!.AsArray(), request.Target == "/_mget"),
                "POST /shop/_refresh" when request.Body.Length == 0 => Refresh(),
                "POST /shop/_delete_by_query" => Delete(JsonNode.Parse(request.Body)!["query"]!["bool"]!["filter"]!),
                var other => throw new XunitException($"no handler found for {other}"),
            }));
        }
        catch (XunitException wrong)
        {
            return new(400, wrong.Message);
        }
    }

    private object Map(JsonNode? mapping)
    {
        _mapping ??= mapping;
        foreach (var (name, field) in mapping!["properties"]!.AsObject()) _mapping!["properties"]![name] ??= field!.DeepClone();
        return new { acknowledged = true };
    }

    private object Refresh()
    {
        _searchable = [.. _documents.Where(each => each.Value.Source is not null)];
        return new { _shards = new { total = 2, successful = 1, failed = 0 } };
    }

    private object Bulk(string body)
    {
        Assert.EndsWith("}\n", body);
        var (lines, items, errors) =
            (new Queue<JsonObject>(body[..^1].Split('\n').Select(line => JsonNode.Parse(line)!.AsObject())), new JsonArray(), false);
        while (lines.TryDequeue(out var line))
        {
            var (action, target) = Assert.Single(line);
            Assert.True(action is "index" or "delete", "only index and delete take external versions");
            Assert.Equal(
                ["_id", "_index", "version", "version_type"], target!.AsObject().Select(field => field.Key).Order(StringComparer.Ordinal));
            Assert.Equal(("shop", "external_gte"), ((string)target["_index"]!, (string)target["version_type"]!));
            var (id, version, source) = ((string)target["_id"]!, (long)target["version"]!, action == "index" ? lines.Dequeue() : null);
            Assert.InRange(Encoding.UTF8.GetByteCount(id), 1, 512);
            var isLate = _documents.TryGetValue(id, out var old) && old.Version > version;
            var item = new JsonObject
            {
                ["_index"] = "shop",
                ["_id"] = id,
                ["status"] = old.Source is not null ? 200 : source is null ? 404 : 201,
            };
            if ((InjectError(id) ?? (isLate ? (409, "version_conflict_engine_exception") : null)) is var (status, type))
            {
                (errors, item["status"], item["error"]) = (true, status, new JsonObject { ["type"] = type, ["reason"] = $"[{id}]" });
            }
            else
            {
                _documents[id] = (version, source);
            }

            items.Add(new JsonObject { [action] = item });
        }

        return new { errors, items };
    }

    private object Get(JsonArray wanted, bool isWhole)
    {
        Assert.NotEmpty(wanted);
        Assert.All(wanted, each => Assert.Equal("shop", (string?)each!["_index"]));
        return new
        {
            docs = wanted.Select(object (each) => _documents.GetValueOrDefault((string)each!["_id"]!).Source is { } source
                ? new { found = true, _source = source.Where(field => isWhole || field.Key == "actorbroker").ToDictionary() }
                : new { found = false }),
        };
    }

    /// <summary>Sees only refreshed documents, and increments their versions, like any delete without an external version.</summary>
    private object Delete(JsonNode filter)
    {
        Assert.Equal("keyword", (string?)_mapping?["properties"]?["actorbroker"]?["properties"]?["origin"]?["type"]);
        foreach (var (id, (version, source)) in _searchable)
        {
            var own = source!["actorbroker"]!;
            if ((string?)own["origin"] != (string?)filter[0]!["term"]!["actorbroker.origin"]
                || (long)own["offset"]! >= (long)filter[1]!["range"]!["actorbroker.offset"]!["lt"]!)
            {
                continue;
            }

            Assert.True(version > 0 && version == _documents[id].Version);
            _documents[id] = (version + 1, null);
        }

        return new { timed_out = false, failures = Array.Empty<string>() };
    }
}
