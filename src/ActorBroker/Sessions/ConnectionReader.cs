using System.Runtime.CompilerServices;
using ActorBroker.Scheduling;
using ActorBroker.Sessions.Transport;

namespace ActorBroker.Sessions;

/// <summary>Waits for one connection's bytes and reads them. A wait holds no buffer, so an idle connection can release its own.</summary>
/// <param name="onReadable">Called on any thread when a wait is over; <see cref="EndWait"/> must follow.</param>
internal sealed class ConnectionReader(IClientConnection connection, Action onReadable)
{
    /// <summary>After a read of this size more has probably arrived, so the next read is tried without a wait.</summary>
    private const int BulkBytes = 4 * ByteSizes.KiB;

    /// <summary>From this size on, a read is worth moving the work off the event loop's thread. A lower threshold would also move the
    /// backlog after a short pause, which the loop clears faster.</summary>
    private const int OffloadBytes = 48 * ByteSizes.KiB;

    private ValueTaskAwaiter _wait;
    private bool _mayHaveMore;

    public bool IsWaiting { get; private set; }

    public void BeginWait()
    {
        IsWaiting = true;
        if (_mayHaveMore)
        {
            onReadable();    // queues behind the session's other messages
        }
        else
        {
            NotifyAfter(connection.WaitAsync());
        }
    }

    public void EndWait()
    {
        IsWaiting = false;
        if (!_mayHaveMore)
        {
#pragma warning disable RS0030 // the operation has completed: nothing blocks
            _wait.GetResult();
#pragma warning restore RS0030
        }

        _mayHaveMore = true;
    }

    /// <returns>The number of bytes, or a <see cref="ReceiveOutcome"/>.</returns>
    public int Read(Span<byte> buffer)
    {
        var count = connection.Receive(buffer);
        _mayHaveMore = count >= Math.Min(buffer.Length, BulkBytes);
        if (count >= OffloadBytes)
        {
            EventLoop.Offload();
        }

        return count;
    }

    private void NotifyAfter(ValueTask wait)
    {
        _wait = wait.GetAwaiter();
        if (_wait.IsCompleted)
        {
            onReadable();
        }
        else
        {
            _wait.UnsafeOnCompleted(onReadable);
        }
    }
}
