using System.IO.Hashing;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Network;

/// <summary>One direction of a connection: bytes arrive in order, late, in other pieces than they were sent, and not while the way is blocked.</summary>
internal sealed class Pipe(VirtualWorld world, VirtualNetwork network, string name, Host from, Host to)
{
    /// <summary>What was lost is sent again after this time.</summary>
    private static readonly TimeSpan SendAgain = TimeSpan.FromMilliseconds(200);

    private readonly Queue<ReadOnlyMemory<byte>> _onTheWay = new();
    private readonly Queue<ReadOnlyMemory<byte>> _arrived = new();
    private TaskCompletionSource? _reader;
    private TimeSpan _lastArrival;
    private int _due;
    private bool _waitsForWay;

    /// <summary>Nothing comes after what has arrived.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>The connection was lost, and with it what had not been read.</summary>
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

    /// <summary>The sender has closed its side; it is heard of behind all that was sent.</summary>
    public void End() => Enqueue(default);

    /// <summary>At once, for both sides.</summary>
    public void Break()
    {
        IsBroken = true;
        _arrived.Clear();
        Wake();
    }

    /// <returns>0: there is nothing now.</returns>
    public int Receive(Span<byte> buffer)
    {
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

    /// <summary>Done when there is something to receive, if only the end.</summary>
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
        _onTheWay.Enqueue(bytes);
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
        if (_waitsForWay || IsBroken)
        {
            return;
        }

        if (network.IsBlocked(from, to))
        {
            _waitsForWay = true;
            world.After(SendAgain, null, () =>
            {
                _waitsForWay = false;
                Deliver();
            });
            return;
        }

        for (; _due > 0; _due--)
        {
            var bytes = _onTheWay.Dequeue();
            world.Note(name, $"{bytes.Length} bytes {Crc32.HashToUInt32(bytes.Span):x8}");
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
