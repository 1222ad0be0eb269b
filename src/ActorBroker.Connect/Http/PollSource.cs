using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Web;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Http;

/// <summary>Asks an address again and again, and makes records of the items that the answer before did not have.</summary>
/// <remarks>Its positions: <c>cursor</c>; <c>etag</c>, of the answer for that cursor; <c>seen</c>, a hash of each item of the last answer.</remarks>
internal sealed class PollSource(ConnectorContext context) : SourceConnector
{
    /// <summary>Their hashes have to fit in one record.</summary>
    private const int ItemsMax = 50_000;
    private readonly HttpPeer _peer = new(context, "from");
    private readonly RowTopic _topic = new(context.Settings);
    private readonly string? _items = context.Settings.OptionalText("items");
    private readonly string? _cursor = context.Settings.OptionalText("cursor");
    private readonly string? _itemCursor = context.Settings.OptionalText("item-cursor") is not { } field ? null
        : context.Settings.OptionalText("cursor") is null ? field : throw context.Settings.Wrong("item-cursor", "cannot be combined with the setting cursor: give one of them");

    private readonly string _parameter = context.Settings.OptionalText("cursor-parameter") ?? "cursor";
    private readonly int _answerMax = (int)context.Settings.Bytes("answer-max", 8 * ByteSizes.MiB, 16, 128 * ByteSizes.MiB);
    private readonly TimeSpan _interval = context.Settings.Duration("interval", TimeSpan.FromSeconds(10), TimeSpan.FromMilliseconds(10), TimeSpan.FromDays(7));

    public override async IAsyncEnumerable<SourceBatch> ReadAsync(IReadOnlyDictionary<string, string> positions, [EnumeratorCancellation] CancellationToken ct)
    {
        var place = new Place(positions.GetValueOrDefault("cursor"), positions.GetValueOrDefault("etag"), positions.GetValueOrDefault("seen"));
        while (true)
        {
            var (before, batch) = (place, new SourceBatch());
            var answer = await _peer.SendAsync(() => RequestOf(before), _answerMax, ct);
            if (answer.Status is not (204 or 304)) place = Take(answer, before, batch);
            (batch.Positions["cursor"], batch.Positions["etag"], batch.Positions["seen"]) = place;
            yield return batch;
            if (place.Cursor == before.Cursor || batch.Records.Count == 0) await Task.Delay(_interval, context.Clock, ct);
        }
    }

    /// <summary>A server does not say how much more it has.</summary>
    public override Task<ConnectorLag?> MeasureAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct) => Task.FromResult<ConnectorLag?>(null);

    protected override ValueTask CloseAsync()
    {
        _peer.Dispose();
        return ValueTask.CompletedTask;
    }

    private static JsonElement Find(JsonElement root, string? path) =>
        (path?.Split('.') ?? []).Aggregate(root, (at, name) => at.ValueKind == JsonValueKind.Object && at.TryGetProperty(name, out var inner) ? inner : default);

    private static string? CursorAt(JsonElement root, string? path) =>
        path is not null && Find(root, path) is { ValueKind: JsonValueKind.String or JsonValueKind.Number } found && found.ToString() is [_, ..] text ? text : null;

    private HttpRequestMessage RequestOf(Place place)
    {
        var query = HttpUtility.ParseQueryString(_peer.Address.Query);
        query[_parameter] = place.Cursor;
        var request = new HttpRequestMessage(HttpMethod.Get, place.Cursor is null ? _peer.Address : new UriBuilder(_peer.Address) { Query = query.ToString() }.Uri);
        if (place.ETag is not null) request.Headers.TryAddWithoutValidation("If-None-Match", place.ETag);
        return request;
    }

    private Place Take(HttpAnswer answer, Place before, SourceBatch batch)
    {
        using var document = Parse(answer);
        var found = Find(document.RootElement, _items);
        JsonElement[] items = found.ValueKind switch
        {
            JsonValueKind.Array => [.. found.EnumerateArray()],
            JsonValueKind.Object => [found],
            JsonValueKind.Null => [],
            _ => throw new ConnectorException($"the response of {_peer} has no array or object at {_items ?? "its top"}: see the setting items"),
        };
        if (items.Length > ItemsMax) throw new ConnectorException($"the response of {_peer} has {items.Length} items, and the limit is {ItemsMax}: ask for pages, with the setting cursor");
        var seen = AddUnseen(items, before.Seen, batch);
        var cursor = _itemCursor is null || items.Length == 0 ? CursorAt(document.RootElement, _cursor) ?? before.Cursor
            : items.Select(item => CursorAt(item, _itemCursor)).LastOrDefault(text => text is not null) ?? throw context.Settings.Wrong("item-cursor", $"is not a field of any item that {_peer} returns");
        var etag = answer.Headers.NonValidated.TryGetValues("ETag", out var tags) ? tags.ToString() : null;

        // Pages have nothing in common, but "since this item" may mean "with it".
        return cursor == before.Cursor ? new(cursor, etag, seen) : new(cursor, null, _itemCursor is null ? null : seen);
    }

    private string AddUnseen(JsonElement[] items, string? seen, SourceBatch batch)
    {
        var known = (seen ?? "").Split(' ').CountBy(hash => hash).ToDictionary();
        List<string> hashes = [];
        foreach (var item in items)
        {
            var raw = JsonMarshal.GetRawUtf8Value(item);
            var row = JsonText.ObjectOf(raw, out var problem);
            var value = row is null ? raw.ToArray() : JsonText.BytesOf(row);
            var hash = Convert.ToBase64String(SHA256.HashData(value), 0, 9);
            hashes.Add(hash);
            if (known.GetValueOrDefault(hash) > 0) known[hash]--;
            else if ((row is null ? problem : _topic.Add(batch, value, row)) is { } reason) batch.Reject(value, $"{_peer}, item {hashes.Count}", reason);
        }

        return string.Join(' ', hashes);
    }

    private JsonDocument Parse(HttpAnswer answer)
    {
        if (!answer.IsSuccess) throw new ConnectorException(_peer.Describe(answer));
        if (answer.IsCut) throw new ConnectorException($"the response of {_peer} has more than {_answerMax} bytes: ask for less, or raise the setting response-max");
        try
        {
            return JsonDocument.Parse(answer.Body.AsMemory(answer.Body.AsSpan().StartsWith(Encoding.UTF8.Preamble) ? 3 : 0));
        }
        catch (JsonException)
        {
            throw new ConnectorException($"the response is not JSON (see the settings from and headers.Accept): {_peer.Describe(answer)}");
        }
    }

    private sealed record Place(string? Cursor, string? ETag, string? Seen);
}
