using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Bounds the connections of the HTTP port. At the limit the one that has been without a request for longest gives way to a new one, as in nginx:
/// whoever only holds connections keeps no health check out, after which the node would be taken for dead.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class HttpConnections(int max)
{
    private readonly Lock _gate = new();

    /// <summary>Those without a request, the oldest first.</summary>
    private readonly LinkedList<Seat> _idle = [];
    private readonly HashSet<Seat> _all = [];

    /// <summary>Serves a connection to its end, or closes it at once: all others are in the middle of a request.</summary>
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

    /// <summary>Answers a request, whose connection stays meanwhile.</summary>
    public async Task AnswerAsync(HttpContext context, RequestDelegate answer)
    {
        var seat = context.Features.Get<Seat>()!;
        Count(seat, 1);
        try
        {
            await answer(context).ConfigureAwait(false);
        }
        finally
        {
            Count(seat, -1);
        }
    }

    private bool TryAdmit(Seat seat)
    {
        Seat? oldest = null;
        lock (_gate)
        {
            if (_all.Count >= max)
            {
                if ((oldest = _idle.First?.Value) is null) return false;
                Remove(oldest);
            }

            _all.Add(seat);
            seat.Idle = _idle.AddLast(seat);
        }

        oldest?.Connection.Abort();
        return true;
    }

    private void Count(Seat seat, int requests)
    {
        lock (_gate)
        {
            if (seat.Idle is { } place) _idle.Remove(place);
            seat.Requests += requests;
            seat.Idle = seat.Requests == 0 && _all.Contains(seat) ? _idle.AddLast(seat) : null;
        }
    }

    private void Remove(Seat seat)
    {
        if (seat.Idle is { } place) _idle.Remove(place);
        seat.Idle = null;
        _all.Remove(seat);
    }

    private sealed class Seat(ConnectionContext connection)
    {
        public ConnectionContext Connection => connection;

        /// <summary>Under way: with HTTP/2 more than one.</summary>
        public int Requests { get; set; }

        public LinkedListNode<Seat>? Idle { get; set; }
    }
}
