using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Verification;

namespace ActorBroker.Connect.Search;

/// <summary>Reads the <c>_source</c> of an index's documents for <c>connect verify</c>.</summary>
/// <param name="reserved">The names that no field of a document can have.</param>
internal sealed class SearchReader(SearchServer server, string[] reserved) : IStoreReader
{
    public string NameOf(string target) => target.ToLowerInvariant();

    public string Describe(string name) => $"index {name}";

    /// <summary>An index has no positions.</summary>
    public Task<IEnumerable<string>> OpenAsync(CancellationToken ct) => Task.FromResult<IEnumerable<string>>([]);

    public IAsyncEnumerable<StoredRow> ScanAsync(string name, CancellationToken ct) => server.ScanAsync(name, ct).Select(hit =>
    {
        var document = hit["_source"] as JsonObject ?? throw new ConnectorException($"the index {name} keeps no _source to compare");
        var origin = JsonText.TextOf((document[DocumentChange.MetadataField] as JsonObject)?["origin"]);
        return RowOf((string)hit["_id"]!, document) with { Origin = origin?.Split('/')[0] };
    });

    public StoredRow Expect(StoreChange change)
    {
        var row = change.Row.Before is null ? change.Row.RenameReserved(reserved) : throw new FormatException("it has no key");
        var id = JsonText.TextOf(row.Key.ToArray() is [{ Value: { } only }] ? only : row.Key)!;
        var bytes = Encoding.UTF8.GetBytes(id);
        return RowOf(bytes.Length is 0 or > 512 ? Convert.ToHexStringLower(SHA256.HashData(bytes)) : id, row.Fields);
    }

    private static StoredRow RowOf(string id, JsonObject fields) => new(id, fields.Where(field => field.Key != DocumentChange.MetadataField)
        .Select(field => KeyValuePair.Create(field.Key, (string?)TextOf(field.Value))));

    /// <summary>A field for arbitrary JSON has any value but an object as <c>{"value": …}</c>.</summary>
    private static string TextOf(JsonNode? value) => value switch
    {
        JsonObject { Count: 1 } wrapper when wrapper["value"] is JsonValue or JsonArray => TextOf(wrapper["value"]),
        JsonObject fields =>
            $"{{{string.Join(',', fields.Select(each => $"{TextOf(each.Key)}:{TextOf(each.Value)}").Order(StringComparer.Ordinal))}}}",
        JsonArray items => $"[{string.Join(',', items.Select(TextOf))}]",
        _ when value?.GetValueKind() == JsonValueKind.Number => CanonicalText.OfNumber(value.ToJsonString()),
        _ => value?.ToJsonString(JsonText.Options) ?? "null",
    };
}
