using ActorBroker.Messages.Door;
using Akka.Actor;

namespace ActorBroker.Limits;

/// <summary>Holds the records that a node writes to one of its own topics, and resends each until its owner removes it. A record whose
/// reply is late may be written twice.</summary>
/// <remarks>Owner: an actor, which passes each <see cref="RetryTick"/> to <see cref="Send"/>.</remarks>
/// <param name="write">Produces a record, whose reply goes to the owner.</param>
/// <param name="inFlightMax">Only 1 keeps the records in order through retries.</param>
internal sealed class Outbox(IWithTimers owner, Action<Produce> write, int inFlightMax, TimeSpan responseTimeout)
{
    public static readonly TimeSpan RefusedPause = TimeSpan.FromMilliseconds(500);

    private const int BytesMax = 4 * ByteSizes.MiB;

    private readonly Dictionary<long, Produce> _inFlight = [];
    private readonly Queue<Produce> _waiting = [];
    private int _bytes;

    public int Count => _inFlight.Count + _waiting.Count;

    public bool IsFull => _bytes >= BytesMax;

    /// <param name="record">With a value, and a correlation that no other record has.</param>
    public void Add(Produce record)
    {
        _waiting.Enqueue(record);
        _bytes += record.Value!.Value.Length;
        SendWaiting();
    }

    public void Remove(long correlation)
    {
        if (_inFlight.Remove(correlation, out var record))
        {
            _bytes -= record.Value!.Value.Length;
            owner.Timers.Cancel(new RetryTick(correlation));
            SendWaiting();
        }
    }

    /// <returns>False if the record has been removed.</returns>
    public bool RetryAfter(long correlation, TimeSpan pause)
    {
        if (!_inFlight.ContainsKey(correlation))
        {
            return false;
        }

        var tick = new RetryTick(correlation);
        owner.Timers.StartSingleTimer(tick, tick, pause);
        return true;
    }

    public void Send(long correlation)
    {
        if (RetryAfter(correlation, responseTimeout))
        {
            write(_inFlight[correlation]);
        }
    }

    private void SendWaiting()
    {
        while (_inFlight.Count < inFlightMax && _waiting.TryDequeue(out var record))
        {
            _inFlight.Add(record.Correlation, record);
            Send(record.Correlation);
        }
    }

    public sealed record RetryTick(long Correlation);
}
