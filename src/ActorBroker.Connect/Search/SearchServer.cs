using System.Text.Json.Nodes;
using ActorBroker.Connect.Http;

namespace ActorBroker.Connect.Search;

/// <summary>What became of one change in a bulk.</summary>
/// <param name="Error">Its type; null: it is done.</param>
internal sealed record BulkItem(int Status, string? Error, string? Reason);

/// <summary>The requests that Elasticsearch, from 7 on, and OpenSearch have in common.</summary>
internal sealed class SearchServer(HttpPeer peer)
{
    private const int AnswerBytesMax = 256 * ByteSizes.MiB;
    private const string Own = DocumentChange.OwnField;
    private const string Mapping = $$"""
        { "properties": { "{{Own}}": { "properties": { "origin": { "type": "keyword" }, "offset": { "type": "long" }, "missing": { "type": "keyword" } } } } }
        """;

    public async Task GreetAsync(CancellationToken ct)
    {
        // Who may write need not be allowed to look at the cluster.
        if (await SendAsync(HttpMethod.Get, "", null, ct) is { Status: not 403 } answer) Read(answer, "there is no search server");
    }

    /// <summary>Creates the index where it is missing, and makes the origins of its documents searchable, whatever its mapping says of unknown fields.</summary>
    public async Task PrepareAsync(string index, CancellationToken ct)
    {
        var answer = await SendAsync(HttpMethod.Put, $"{Uri.EscapeDataString(index)}/_mapping", JsonNode.Parse(Mapping), ct);
        if (answer.Status == 404) answer = await SendAsync(HttpMethod.Put, Uri.EscapeDataString(index), new JsonObject { ["mappings"] = JsonNode.Parse(Mapping) }, ct);
        Read(answer, $"the index {index}, which the setting route can give another name, is not prepared");
    }

    /// <returns>An item for each change.</returns>
    public async Task<BulkItem[]> BulkAsync(byte[][] changes, CancellationToken ct)
    {
        using var body = new MemoryStream();
        foreach (var lines in changes) body.Write(lines);
        var answer = await SendAsync(HttpMethod.Post, "_bulk", body.ToArray(), "application/x-ndjson", ct);
        if (answer.Status == 413)
        {
            return changes.Length == 1 ? [new(413, "too_large", $"{body.Length} bytes are more than the server takes (http.max_content_length)")]
                : [.. await BulkAsync(changes[..(changes.Length / 2)], ct), .. await BulkAsync(changes[(changes.Length / 2)..], ct)];
        }

        return [.. Each(answer, "items", changes.Length, "documents are not written").Select(item => item!.AsObject().GetAt(0).Value!)
            .Select(item => new BulkItem((int)item["status"]!, (string?)item["error"]?["type"], (string?)item["error"]?["reason"]))];
    }

    /// <summary>The documents as they are now, refreshed or not; null for one that there is not.</summary>
    /// <param name="isOriginEnough">Without their other fields.</param>
    public async Task<JsonObject?[]> GetAsync(IReadOnlyList<DocumentChange> changes, bool isOriginEnough, CancellationToken ct)
    {
        if (changes.Count == 0) return [];
        var wanted = new JsonObject { ["docs"] = new JsonArray([.. changes.Select(change => new JsonObject { ["_index"] = change.Index, ["_id"] = change.Id })]) };
        var answer = await SendAsync(HttpMethod.Post, isOriginEnough ? $"_mget?_source_includes={Own}" : "_mget", wanted, ct);
        return [.. Each(answer, "docs", changes.Count, "documents are not read").Select(found => (bool?)found!["found"] switch
        {
            null => throw new ConnectorException($"a document of the index {found["_index"]} is not read: {JsonText.TextOf(found["error"])}"),
            true when found["_source"] is null && !isOriginEnough => throw new ConnectorException($"the index {found["_index"]} keeps no _source, which unchanged fields are taken from: use one that does"),
            _ => found["_source"] as JsonObject,
        })];
    }

    /// <summary>Deletes what has come by the same partition before: done again, it takes nothing that has come since.</summary>
    public async Task TruncateAsync(DocumentChange change, CancellationToken ct)
    {
        var (index, failure) = (Uri.EscapeDataString(change.Index), $"the index {change.Index} is not emptied");
        var answer = await SendAsync(HttpMethod.Post, $"{index}/_refresh", null, ct);
        if ((int?)Read(answer, failure)["_shards"]?["failed"] > 0) throw Failed(answer, failure);
        answer = await SendAsync(HttpMethod.Post, $"{index}/_delete_by_query", JsonNode.Parse($$"""
            { "query": { "bool": { "filter": [{ "term": { "{{Own}}.origin": "{{change.Origin}}" } }, { "range": { "{{Own}}.offset": { "lt": {{change.Row.Record.Offset}} } } }] } } }
            """), ct);
        var outcome = Read(answer, failure);
        if ((bool?)outcome["timed_out"] == true || outcome["failures"] is JsonArray { Count: > 0 }) throw Failed(answer, failure);
    }

    private JsonArray Each(HttpAnswer answer, string name, int count, string failure) =>
        Read(answer, failure)[name] is JsonArray all && all.Count == count ? all : throw Failed(answer, $"{failure}, as {count} {name} are expected");

    private JsonObject Read(HttpAnswer answer, string failure) => answer.IsCut ? throw Failed(answer, $"{failure}, as the response has more than {AnswerBytesMax} bytes")
        : (answer.IsSuccess ? JsonText.ObjectOf(answer.Body, out _) : null) ?? throw Failed(answer, failure);

    private ConnectorException Failed(HttpAnswer answer, string failure) => new($"{failure}: {peer.Describe(answer)}");

    private Task<HttpAnswer> SendAsync(HttpMethod method, string path, JsonNode? body, CancellationToken ct) =>
        SendAsync(method, path, body is null ? null : JsonText.BytesOf(body), "application/json", ct);

    private Task<HttpAnswer> SendAsync(HttpMethod method, string path, byte[]? body, string type, CancellationToken ct) => peer.SendAsync(
        () => new(method, $"{peer.Address.GetLeftPart(UriPartial.Path).TrimEnd('/')}/{path}") { Content = body is null ? null : new ByteArrayContent(body) { Headers = { ContentType = new(type) } } },
        AnswerBytesMax,
        ct);
}
