using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Http;
using ActorBroker.Connect.Running;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Search;

/// <summary>The result of one change in a bulk request.</summary>
/// <param name="Error">The error type; null on success.</param>
internal sealed record BulkItem(int Status, string? Error, string? Reason)
{
    /// <summary>Whether the document caused the error. The status does not tell: a missing pipeline is a 400 too.</summary>
    public bool IsFaultOf(RowChange row) => Error switch
    {
        _ when Error == "strict_dynamic_mapping_exception" || Mentions("Limit of ") => !row.HasFixedFields,
        "mapper_parsing_exception" or "document_parsing_exception" or "too_large" => true,
        "illegal_argument_exception" =>
            Mentions("immense term") || Mentions("is too large") || Mentions("mapper [") || Mentions("object mapping"),
        _ => false,
    };

    private bool Mentions(string text) => Reason?.Contains(text, StringComparison.Ordinal) == true;
}

/// <summary>The requests that Elasticsearch, from 7 on, and OpenSearch have in common.</summary>
internal sealed class SearchServer(RetryingHttpClient peer) : IKeyProbe
{
    private const int ResponseBytesMax = 256 * ByteSizes.MiB;
    private const string MetadataField = DocumentChange.MetadataField;

    /// <summary>The field type that indexes JSON of any structure; null if the server has none, or does not say what it is.</summary>
    public string? JsonType { get; private set; }

    public async Task DetectVersionAsync(CancellationToken ct)
    {
        // A user who may write need not be allowed to monitor the cluster.
        if (await SendAsync(HttpMethod.Get, "", null, ct) is not { Status: not 403 } response) return;
        var about = Read(response, "there is no search server")["version"] as JsonObject;
        if (!Version.TryParse($"{about?["number"]}".Split('-')[0], out var version)) return;
        JsonType = $"{about!["distribution"]}" == "opensearch" ? (version >= new Version(2, 7) ? "flat_object" : null)
            : $"{about["build_flavor"]}" is "default" or "serverless" && version >= new Version(7, 3) ? "flattened" : null;
    }

    /// <returns>Aliases, mappings and settings of each index that has this name or alias; null if there is none.</returns>
    public async Task<JsonObject?> DescribeAsync(string index, CancellationToken ct) =>
        await SendAsync(HttpMethod.Get, Uri.EscapeDataString(index), null, ct) is { Status: not 404 } response
            ? Read(response, $"the index {index}, which the setting route can give another name, cannot be read")
            : null;

    /// <summary>Creates the index. Also succeeds if another task has already created it.</summary>
    public async Task CreateAsync(string index, JsonNode mapping, CancellationToken ct)
    {
        var response = await SendAsync(HttpMethod.Put, Uri.EscapeDataString(index), new JsonObject { ["mappings"] = mapping }, ct);
        if (response.Body.AsSpan().IndexOf("resource_already_exists_exception"u8) >= 0) return;
        Read(response, $"the index {index}, which the setting route can give another name, cannot be created");
    }

    /// <returns>Why the mapping is invalid, or null if it was added.</returns>
    public async Task<string?> TryMapAsync(string index, JsonNode mapping, CancellationToken ct)
    {
        var response = await SendAsync(HttpMethod.Put, $"{Uri.EscapeDataString(index)}/_mapping", mapping, ct);
        if (response.Status == 400 && response.Body.AsSpan().IndexOf("index_closed_exception"u8) < 0) return peer.Describe(response);
        Read(response, $"the mapping of index {index} cannot be extended");
        return null;
    }

    /// <returns>An item for each change.</returns>
    public async Task<BulkItem[]> BulkAsync(byte[][] changes, CancellationToken ct)
    {
        using var body = new MemoryStream();
        foreach (var lines in changes) body.Write(lines);
        var response = await SendAsync(HttpMethod.Post, "_bulk", body.ToArray(), "application/x-ndjson", ct);
        if (response.Status == 413)
        {
            return changes.Length == 1
                ? [new(413, "too_large", $"{body.Length} bytes are more than the server takes (http.max_content_length)")]
                : [.. await BulkAsync(changes[..(changes.Length / 2)], ct), .. await BulkAsync(changes[(changes.Length / 2)..], ct)];
        }

        return [.. Each(response, "items", changes.Length, "documents are not written").Select(item => item!.AsObject().GetAt(0).Value!)
            .Select(item => new BulkItem((int)item["status"]!, (string?)item["error"]?["type"], (string?)item["error"]?["reason"]))];
    }

    /// <summary>Reads documents in real time, regardless of index refresh. A missing document is null.</summary>
    /// <param name="isOriginEnough">Whether to read only the sink's metadata field.</param>
    public async Task<JsonObject?[]> GetAsync(IReadOnlyList<DocumentChange> changes, bool isOriginEnough, CancellationToken ct)
    {
        if (changes.Count == 0) return [];
        var wanted =
            new JsonObject
            {
                ["docs"] = new JsonArray([.. changes.Select(change => new JsonObject { ["_index"] = change.Index, ["_id"] = change.Id })]),
            };
        var response = await SendAsync(HttpMethod.Post, isOriginEnough ? $"_mget?_source_includes={MetadataField}" : "_mget", wanted, ct);
        return [.. Each(response, "docs", changes.Count, "documents are not read").Select(found => (bool?)found!["found"] switch
        {
            null =>
                throw new ConnectorException($"a document of the index {found["_index"]} is not read: {JsonText.TextOf(found["error"])}"),
            true when found["_source"] is null && !isOriginEnough => throw new ConnectorException(
                $"the index {found["_index"]} keeps no _source, which unchanged fields are taken from: use one that does"),
            _ => found["_source"] as JsonObject,
        })];
    }

    /// <summary>Deletes the documents from earlier offsets of the same partition, so a repeated truncate keeps later documents.</summary>
    public async Task TruncateAsync(DocumentChange change, CancellationToken ct)
    {
        Check.That(change.Row.Action == RowAction.Truncate && change.Index.Length > 0);
        var (index, failure) = (Uri.EscapeDataString(change.Index), $"the index {change.Index} is not emptied");
        var response = await SendAsync(HttpMethod.Post, $"{index}/_refresh", null, ct);
        if ((int?)Read(response, failure)["_shards"]?["failed"] > 0) throw Failed(response, failure);
        response = await SendAsync(HttpMethod.Post, $"{index}/_delete_by_query", JsonNode.Parse($$"""
            { "query": { "bool": { "filter": [{ "term": { "{{MetadataField}}.origin": "{{change.Origin}}" } }, { "range": { "{{MetadataField}}.offset": { "lt": {{change.Row.Record.Offset}} } } }] } } }
            """), ct);
        var outcome = Read(response, failure);
        if ((bool?)outcome["timed_out"] == true || outcome["failures"] is JsonArray { Count: > 0 }) throw Failed(response, failure);
    }

    /// <summary>Reads all documents that have been written, each with its <c>_id</c> and <c>_source</c>.</summary>
    public async IAsyncEnumerable<JsonNode> ScanAsync(string index, [EnumeratorCancellation] CancellationToken ct)
    {
        const string Lifetime = "5m";
        if (await DescribeAsync(index, ct) is null) yield break;
        var name = Uri.EscapeDataString(index);
        await PostAsync($"{name}/_refresh", null);
        var page = await PostAsync($"{name}/_search?scroll={Lifetime}&size=200&sort=_doc", null);
        while (page["hits"]?["hits"] is JsonArray { Count: > 0 } hits)
        {
            foreach (var hit in hits) yield return hit!;
            page = await PostAsync("_search/scroll", new() { ["scroll"] = Lifetime, ["scroll_id"] = (string?)page["_scroll_id"] });
        }

        await SendAsync(HttpMethod.Delete, "_search/scroll", new JsonObject { ["scroll_id"] = (string?)page["_scroll_id"] }, ct);

        Task<JsonObject> PostAsync(string path, JsonObject? body) => QueryAsync(index, path, body, ct);
    }

    /// <summary>Whether the index lacks this document and all others. False if documents cannot be read by their IDs, as through an
    /// alias of several indexes.</summary>
    public async Task<bool> IsEmptiedAsync(string target, LastKey last, CancellationToken ct)
    {
        var wanted = new JsonObject { ["docs"] = new JsonArray(new JsonObject { ["_index"] = target, ["_id"] = last.Key }) };
        var response = await SendAsync(HttpMethod.Post, $"_mget?_source_includes={MetadataField}", wanted, ct);
        return response.Status != 403 && (bool?)Each(response, "docs", 1, "documents are not read")[0]!["found"] == false
            && !await HasDocumentsAsync(target, "", ct);
    }

    public async Task<LastKey?> FindKeyAsync(string target, TopicPartition partition, CancellationToken ct)
    {
        try
        {
            var found = await QueryOriginAsync(target, "_search?size=1&terminate_after=1&_source=false", $"{partition}/", ct);
            return found["hits"]?["hits"] is JsonArray and [{ } hit] ? new((string)hit["_id"]!) : null;
        }
        catch (ConnectorException)
        {
            return null;    // a user who may write need not be allowed to refresh or search
        }
    }

    /// <param name="origin">The beginning of their <see cref="DocumentChange.Origin"/>.</param>
    public async Task<bool> HasDocumentsAsync(string index, string origin, CancellationToken ct) =>
        (long?)(await QueryOriginAsync(index, "_count", origin, ct))["count"] != 0;

    private async Task<JsonObject> QueryOriginAsync(string index, string path, string origin, CancellationToken ct)
    {
        var query = JsonNode.Parse($$"""{ "query": { "prefix": { "{{MetadataField}}.origin": "{{origin}}" } } }""");
        await QueryAsync(index, $"{Uri.EscapeDataString(index)}/_refresh", null, ct);
        return await QueryAsync(index, $"{Uri.EscapeDataString(index)}/{path}", query, ct);
    }

    /// <summary>Fails unless all shards have responded.</summary>
    private async Task<JsonObject> QueryAsync(string index, string path, JsonNode? body, CancellationToken ct)
    {
        var (response, failure) = (await SendAsync(HttpMethod.Post, path, body, ct), $"the index {index} cannot be read");
        var outcome = Read(response, failure);
        return (int?)outcome["_shards"]?["failed"] > 0 || (bool?)outcome["timed_out"] == true ? throw Failed(response, failure) : outcome;
    }

    private JsonArray Each(HttpResponse response, string name, int count, string failure) =>
        Read(response, failure)[name] is JsonArray all && all.Count == count
            ? all
            : throw Failed(response, $"{failure}, as {count} {name} are expected");

    private JsonObject Read(HttpResponse response, string failure) =>
        response.IsTruncated ? throw Failed(response, $"{failure}, as the response has more than {ResponseBytesMax} bytes")
        : (response.IsSuccess ? JsonText.ObjectOf(response.Body, out _) : null) ?? throw Failed(response, failure);

    private ConnectorException Failed(HttpResponse response, string failure) => new($"{failure}: {peer.Describe(response)}");

    private Task<HttpResponse> SendAsync(HttpMethod method, string path, JsonNode? body, CancellationToken ct) =>
        SendAsync(method, path, body is null ? null : JsonText.BytesOf(body), "application/json", ct);

    private Task<HttpResponse> SendAsync(HttpMethod method, string path, byte[]? body, string type, CancellationToken ct) => peer.SendAsync(
        () => new(
            method, $"{peer.Address.GetLeftPart(UriPartial.Path).TrimEnd('/')}/{path}")
        {
            Content = body is null ? null : new ByteArrayContent(body) { Headers = { ContentType = new(type) } },
        },
        ResponseBytesMax,
        ct);
}
