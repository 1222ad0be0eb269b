using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorBroker.Node;

/// <summary>Limits the connections of a port. At the limit, a new connection evicts the oldest one, so that idle or misbehaving
/// clients cannot lock out health checks. A connection with a mutating request in progress is kept, because its client would not learn the
/// outcome.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class HttpConnections(int max)
{
    /// <summary>Keeps an eviction cheap among thousands of connections.</summary>
    private const int CandidatesMax = 100;

    private readonly Lock _gate = new();
    private readonly LinkedList<Entry> _entries = [];

    public int Count => _entries.Count;

    /// <summary>Serves a connection, or closes it at once if no older connection can be evicted.</summary>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate serve)
    {
        var entry = new Entry(connection);
        if (!TryAdmit(entry)) return;
        connection.Features.Set(entry);
        try
        {
            await serve(connection).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate) Remove(entry);
        }
    }

    public Task RespondAsync(HttpContext context, RequestDelegate response) =>
        HttpMethods.IsGet(context.Request.Method) ? response(context) : ChangeAsync(context, response);

    private async Task ChangeAsync(HttpContext context, RequestDelegate reply)
    {
        var (entry, response) = (context.Features.GetRequiredFeature<Entry>(), context.Features.GetRequiredFeature<IHttpResponseFeature>());
        lock (_gate) entry.MutatingResponses.Add(response);
        try
        {
            await reply(context).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate) entry.MutatingResponses.Remove(response);
        }
    }

    private bool TryAdmit(Entry entry)
    {
        Entry? oldest = null;
        lock (_gate)
        {
            if (_entries.Count >= max)
            {
                // Connections get here on different threads, so an older one may come later. Their IDs increase in the order of acceptance.
                oldest = _entries.Where(each => each.IsEvictable).Take(CandidatesMax).Append(entry)
                    .MinBy(each => each.Connection.ConnectionId, StringComparer.Ordinal)!;
                if (oldest == entry) return false;
                Remove(oldest);
            }

            entry.ListNode = _entries.AddLast(entry);
        }

        oldest?.Connection.Abort();
        return true;
    }

    private void Remove(Entry entry)
    {
        if (entry.ListNode is { List: not null } place) _entries.Remove(place);
    }

    private sealed class Entry(ConnectionContext connection)
    {
        public ConnectionContext Connection => connection;

        public LinkedListNode<Entry>? ListNode { get; set; }

        /// <summary>The responses of mutating requests in progress. HTTP/2 allows several.</summary>
        public List<IHttpResponseFeature> MutatingResponses { get; } = [];

        public bool IsEvictable => MutatingResponses.TrueForAll(response => response.StatusCode >= StatusCodes.Status400BadRequest);
    }
}
