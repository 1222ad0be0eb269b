using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Web;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Http;

/// <summary>Polls a URL, and produces a record for each item that the previous response did not contain.</summary>
internal sealed class PollSource(ConnectorContext context) : BuiltInSource
{
    /// <summary>The hashes of all items must fit in one record.</summary>
    private const int ItemsMax = 50_000;
    private const string LinkCursor = "header:Link";

    /// <summary>The cursor, the ETag of its response, and a hash of each item of the last response.</summary>
    private static readonly StateEntry<string?> Cursor = new("cursor", StateFormat.Text), ETag = new("etag", StateFormat.Text),
        Seen = new("seen", StateFormat.Text), Alarm = new("alarm", StateFormat.Text);

    /// <summary>The highest item count of a response.</summary>
    private static readonly StateEntry<long?> Largest = new("largest", StateFormat.Number);
    private static readonly StateEntry<bool> FollowsLinks = new("links", StateFormat.FlagOf("followed"));

    private readonly RetryingHttpClient _http = new(context, "from");
    private readonly RowTopic _topic = new(context.Settings);
    private readonly string? _items = context.Settings.OptionalText("items");
    private readonly string? _cursor = context.Settings.OptionalText("cursor");
    private readonly string? _itemCursor = context.Settings.OptionalText("item-cursor") is not { } field ? null
        : context.Settings.OptionalText("cursor") is null ? field
        : throw context.Settings.Wrong("item-cursor", "cannot be combined with the setting cursor: give one of them");

    private readonly string _parameter = context.Settings.OptionalText("cursor-parameter") ?? "cursor";
    private readonly int _responseMax = (int)context.Settings.Bytes("answer-max", 8 * ByteSizes.MiB, 16, 128 * ByteSizes.MiB);
    private readonly int _pagesMax = context.Settings.Count("pages-max", 100, 1, 10_000);
    private readonly bool _hasPagesMax = context.Settings.OptionalText("pages-max") is not null;
    private readonly TimeSpan _interval = context.Settings.Duration(
        "interval", TimeSpan.FromSeconds(10), TimeSpan.FromMilliseconds(10), TimeSpan.FromDays(7));

    internal override string? KeyedTopic => _topic.NameIfKeyed;

    private PageLinks Links => field ??= new(_http.Address);

    private string OverLimit =>
        $"{_http} has more than {_pagesMax} pages (pages-max), {_responseMax} bytes (answer-max) or {ItemsMax} items, " +
        $"and the rest is not read: raise the limit, or set cursor = {LinkCursor} to read each page once";

    protected override async IAsyncEnumerable<SourceBatch> ReadAsync(StateView stored, [EnumeratorCancellation] CancellationToken ct)
    {
        var state = new PollState(stored[Cursor], stored[ETag], stored[Seen])
        {
            Largest = (int)(stored[Largest] ?? 0),
            Alarm = stored[Alarm],
        };

        // A connector whose offsets were stored by release 1.0 follows links only if pages-max is set. Otherwise an upgrade would multiply
        // its requests, and produce again the items that have moved to later pages.
        var followsLinks = _hasPagesMax || stored.IsEmpty || stored[FollowsLinks];
        while (true)
        {
            var (before, batch) = (state, new SourceBatch());
            batch.Changes[FollowsLinks] = followsLinks;
            if (await PollAsync(before, followsLinks, ct) is { } poll) state = ApplyPoll(poll, before, batch);
            (batch.Changes[Cursor], batch.Changes[ETag], batch.Changes[Seen]) = state;
            (batch.Changes[Largest], batch.Changes[Alarm]) = (_itemCursor is null ? null : state.Largest, state.Alarm);
            yield return batch;
            if (state.Cursor == before.Cursor || batch.Records.Count == 0) await Task.Delay(_interval, context.Clock, ct);
        }
    }

    /// <summary>Reports only alarms: the server does not reveal its backlog.</summary>
    protected override Task<ConnectorLag?> MeasureAsync(StateView positions, CancellationToken ct) =>
        Task.FromResult(positions[Alarm] is { } alarm ? new ConnectorLag(0, "records", alarm) : null);

    protected override ValueTask CloseAsync()
    {
        _http.Dispose();
        return ValueTask.CompletedTask;
    }

    private static JsonElement Find(JsonElement root, string? path) =>
        (path?.Split('.') ?? []).Aggregate(
            root, (at, name) => at.ValueKind == JsonValueKind.Object && at.TryGetProperty(name, out var inner) ? inner : default);

    private static string? CursorAt(JsonElement root, string? path) =>
        path is not null && Find(root, path) is { ValueKind: JsonValueKind.String or JsonValueKind.Number } found
            && found.ToString() is [_, ..] text ? text : null;

    private static HttpRequestMessage RequestOf(Uri address, string? etag)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, address);
        if (etag is not null) request.Headers.TryAddWithoutValidation("If-None-Match", etag);
        return request;
    }

    private Uri AddressOf(string? cursor)
    {
        if (cursor is null) return _http.Address;
        if (_cursor == LinkCursor) return Links.FromCursor(cursor);
        var query = HttpUtility.ParseQueryString(_http.Address.Query);
        query[_parameter] = cursor;
        return new UriBuilder(_http.Address) { Query = query.ToString() }.Uri;
    }

    /// <summary>Without the setting <c>cursor</c>, linked pages count as one response: new items may be on any of them.</summary>
    /// <returns>Null if nothing has changed.</returns>
    private async Task<Poll?> PollAsync(PollState state, bool followsLinks, CancellationToken ct)
    {
        var (address, bytes, items, visited) = (AddressOf(state.Cursor), 0L, new List<JsonElement>(), new HashSet<Uri>());
        while (visited.Add(address))
        {
            var isFirst = visited.Count == 1;
            var response = await _http.SendAsync(() => RequestOf(address, isFirst ? state.ETag : null), _responseMax, ct);
            if (response.Status is 204 or 304) return isFirst ? null : new(items);
            var root = Parse(response);
            var page = ItemsOf(root);
            if ((bytes += response.Body.Length) > _responseMax || items.Count + page.Length > ItemsMax) return new(items, OverLimit);
            items.AddRange(page);
            var isLinked = _cursor == LinkCursor || (_cursor is null && _pagesMax > 1 && page.Length > 0);
            var (next, unread) = isLinked ? NextPage(response, address, followsLinks) : default;
            if (_cursor is not null || next is null)
            {
                return new(items, unread)
                {
                    Cursor = next is null ? CursorAt(root, _cursor) : Links.ToCursor(next),
                    LacksCursor = _cursor is not (null or LinkCursor)
                        && Find(root, _cursor).ValueKind is JsonValueKind.Undefined or JsonValueKind.Object or JsonValueKind.Array,
                    ETag = isFirst && response.Headers.NonValidated.TryGetValues("ETag", out var tags) ? tags.ToString() : null,
                };
            }

            if (visited.Count == _pagesMax) return new(items, OverLimit);
            address = next;
        }

        return new(items);
    }

    /// <summary>A link that cannot be followed fails the connector only if links are its cursor.</summary>
    private (Uri? Next, string? Unread) NextPage(HttpResponse response, Uri page, bool followsLinks)
    {
        try
        {
            var next = Links.Next(response, page);
            return next is null || followsLinks || _cursor == LinkCursor
                ? (next, null)
                : (null, $"{_http} links to further pages, which are not read: set pages-max to follow them, or to 1 to ignore them");
        }
        catch (ConnectorException elsewhere) when (_cursor is null)
        {
            return (null, elsewhere.Message);
        }
    }

    private JsonElement[] ItemsOf(JsonElement root) => Find(root, _items) switch
    {
        { ValueKind: JsonValueKind.Array } found when found.GetArrayLength() is > ItemsMax and var count => throw new ConnectorException(
            $"the response of {_http} has {count} items, and the limit is {ItemsMax}: ask for pages, with the setting cursor"),
        { ValueKind: JsonValueKind.Array } found => [.. found.EnumerateArray()],
        { ValueKind: JsonValueKind.Object } found => [found],
        { ValueKind: JsonValueKind.Null } => [],
        _ => throw new ConnectorException(
            $"the response of {_http} has no array or object at {_items ?? "its top"}: see the setting items"),
    };

    private PollState ApplyPoll(Poll poll, PollState before, SourceBatch batch)
    {
        var seen = AddUnseen(poll.Items, before.Seen, batch);
        var cursor = _itemCursor is null || poll.Items.Count == 0 ? poll.Cursor ?? before.Cursor
            : poll.Items.Select(item => CursorAt(item, _itemCursor)).LastOrDefault(text => text is not null)
                ?? throw context.Settings.Wrong("item-cursor", $"is not a field of any item that {_http} returns");

        // When the cursor moves, the hashes are kept only with item-cursor: the server may return the item at that cursor again, whereas
        // the pages of other cursors do not overlap.
        PollState after = cursor == before.Cursor
            ? new(cursor, poll.ETag, seen) { Alarm = poll.Unread ?? WhyStuck(poll, before) }
            : new(cursor, null, _itemCursor is null ? null : seen);
        return after with { Largest = Math.Max(before.Largest, poll.Items.Count) };
    }

    /// <summary>For a poll that did not move the cursor, returns an alarm if further items may never be read, otherwise null. A page that
    /// is smaller than an earlier one is not full, so no items are hidden behind it.</summary>
    private string? WhyStuck(Poll poll, PollState before) =>
        poll is { LacksCursor: true, Items.Count: > 0 } && before.Cursor is null
            ? $"no response of {_http} has had {_cursor}, so only the first page is read: check the setting cursor"
        : _itemCursor is not null && poll.Items.Count >= Math.Max(2, before.Largest)
            ? $"the cursor cannot advance: the page from {_itemCursor} = {before.Cursor} ends with that value too, and may be full. " +
            "Ask for larger pages, oldest first, use a unique item-cursor, or check the setting cursor-parameter"
        : null;

    private string AddUnseen(List<JsonElement> items, string? seen, SourceBatch batch)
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
            else if ((row is null ? problem : _topic.Add(batch, value, row)) is { } reason)
            {
                batch.Reject(value, $"{_http}, item {hashes.Count}", reason);
            }
        }

        return string.Join(' ', hashes);
    }

    private JsonElement Parse(HttpResponse response)
    {
        if (!response.IsSuccess) throw new ConnectorException(_http.Describe(response));
        if (response.IsTruncated)
        {
            throw new ConnectorException(
                $"the response of {_http} has more than {_responseMax} bytes: ask for less, or raise the setting answer-max");
        }

        try
        {
            return JsonElement.Parse(response.Body.AsSpan(response.Body.AsSpan().StartsWith(Encoding.UTF8.Preamble) ? 3 : 0));
        }
        catch (JsonException)
        {
            throw new ConnectorException(
                $"the response is not JSON (see the settings from and headers.Accept): {_http.Describe(response)}");
        }
    }

    private sealed record PollState(string? Cursor, string? ETag, string? Seen)
    {
        public int Largest { get; init; }

        public string? Alarm { get; init; }
    }

    /// <param name="Unread">Why linked pages were left out; null if none were.</param>
    private sealed record Poll(List<JsonElement> Items, string? Unread = null)
    {
        public string? Cursor { get; init; }

        public bool LacksCursor { get; init; }

        public string? ETag { get; init; }
    }
}
