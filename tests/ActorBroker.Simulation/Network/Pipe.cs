using System.IO.Hashing;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Network;

/// <summary>One direction of a connection. Bytes arrive in order, delayed and in different chunks, and wait while the link is
/// blocked.</summary>
internal sealed class Pipe(VirtualWorld world, VirtualNetwork network, string name, Host from, Host to)
{
    /// <summary>The retransmission delay.</summary>
    private static readonly TimeSpan RetransmitDelay = TimeSpan.FromMilliseconds(200);

    private readonly Queue<ReadOnlyMemory<byte>> _inFlight = new();
    private readonly Queue<ReadOnlyMemory<byte>> _arrived = new();
    private TaskCompletionSource? _reader;
    private TimeSpan _lastArrival;
    private int _due;
    private bool _waitsForLink;

    /// <summary>Whether the end of the stream has arrived.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Whether the connection was reset, which discards unread data.</summary>
    public bool IsBroken { get; private set; }

    public void Send(ReadOnlyMemory<byte> bytes)
    {
        if (IsBroken || bytes.IsEmpty)
        {
            return;
        }

        from.MessagesSent++;
        if (bytes.Length > 1 && world.Random.Next(8) == 0)
        {
            var first = world.Random.Next(1, bytes.Length);
            Enqueue(bytes[..first]);
            bytes = bytes[first..];
        }

        Enqueue(bytes);
    }

    /// <summary>Closes the sending side. The receiver sees the end after all data.</summary>
    public void End() => Enqueue(default);

    /// <summary>Resets both sides immediately.</summary>
    public void Break()
    {
        IsBroken = true;
        _arrived.Clear();
        Wake();
    }

    /// <returns>0 if no data is available.</returns>
    public int Receive(Span<byte> buffer)
    {
        to.Reads++;
        var count = 0;
        while (count < buffer.Length && _arrived.TryPeek(out var bytes))
        {
            var taken = Math.Min(bytes.Length, buffer.Length - count);
            bytes.Span[..taken].CopyTo(buffer[count..]);
            count += taken;
            _arrived.Dequeue();
            if (taken < bytes.Length)
            {
                PutBack(bytes[taken..]);
            }
        }

        return count;
    }

    /// <summary>Completes when data or the end of the stream is available.</summary>
    public Task WaitAsync()
    {
        if (_arrived.Count > 0 || HasEnded || IsBroken)
        {
            return Task.CompletedTask;
        }

        _reader = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return _reader.Task;
    }

    private void PutBack(ReadOnlyMemory<byte> rest)
    {
        var others = _arrived.ToArray();
        _arrived.Clear();
        _arrived.Enqueue(rest);
        Array.ForEach(others, _arrived.Enqueue);
    }

    private void Enqueue(ReadOnlyMemory<byte> bytes)
    {
        _inFlight.Enqueue(bytes);
        var arrival = world.Now + network.Delay();
        _lastArrival = arrival > _lastArrival ? arrival : _lastArrival;
        world.After(_lastArrival - world.Now, null, () =>
        {
            _due++;
            Deliver();
        });
    }

    private void Deliver()
    {
        if (_waitsForLink || IsBroken)
        {
            return;
        }

        if (network.IsBlocked(from, to))
        {
            _waitsForLink = true;
            world.After(RetransmitDelay, null, () =>
            {
                _waitsForLink = false;
                Deliver();
            });
            return;
        }

        for (; _due > 0; _due--)
        {
            var bytes = _inFlight.Dequeue();
            world.AddTrace(name, $"{bytes.Length} bytes {Crc32.HashToUInt32(bytes.Span):x8}");
            if (bytes.IsEmpty)
            {
                HasEnded = true;
            }
            else
            {
                _arrived.Enqueue(bytes);
            }
        }

        Wake();
    }

    private void Wake()
    {
        var reader = _reader;
        _reader = null;
        reader?.SetResult();
    }
}
