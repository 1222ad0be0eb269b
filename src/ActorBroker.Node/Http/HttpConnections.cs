using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorBroker.Node;

/// <summary>Limits the connections of the HTTP port. At the limit, a new connection evicts the oldest one, so that idle or misbehaving clients cannot lock out health checks. A connection with a mutating request in progress is kept, because its client would not learn the outcome.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class HttpConnections(int max)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<Seat> _seats = [];

    /// <summary>Serves a connection, or closes it at once if no older connection can be evicted.</summary>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate serve)
    {
        var seat = new Seat(connection);
        if (!TryAdmit(seat)) return;
        connection.Features.Set(seat);
        try
        {
            await serve(connection).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate) Remove(seat);
        }
    }

    public Task AnswerAsync(HttpContext context, RequestDelegate answer) => HttpMethods.IsGet(context.Request.Method) ? answer(context) : ChangeAsync(context, answer);

    private async Task ChangeAsync(HttpContext context, RequestDelegate answer)
    {
        var (seat, response) = (context.Features.GetRequiredFeature<Seat>(), context.Features.GetRequiredFeature<IHttpResponseFeature>());
        lock (_gate) seat.Changes.Add(response);
        try
        {
            await answer(context).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate) seat.Changes.Remove(response);
        }
    }

    private bool TryAdmit(Seat seat)
    {
        Seat? oldest = null;
        lock (_gate)
        {
            if (_seats.Count >= max)
            {
                // Connections get here on different threads, so an older one may come later. Their ids rise in the order of acceptance.
                oldest = _seats.Where(each => each.MayGo).Append(seat).MinBy(each => each.Connection.ConnectionId, StringComparer.Ordinal)!;
                if (oldest == seat) return false;
                Remove(oldest);
            }

            seat.Place = _seats.AddLast(seat);
        }

        oldest?.Connection.Abort();
        return true;
    }

    private void Remove(Seat seat)
    {
        if (seat.Place is { List: not null } place) _seats.Remove(place);
    }

    private sealed class Seat(ConnectionContext connection)
    {
        public ConnectionContext Connection => connection;

        public LinkedListNode<Seat>? Place { get; set; }

        /// <summary>The responses of mutating requests in progress. HTTP/2 allows several.</summary>
        public List<IHttpResponseFeature> Changes { get; } = [];

        public bool MayGo => Changes.TrueForAll(answer => answer.StatusCode >= StatusCodes.Status400BadRequest);
    }
}
