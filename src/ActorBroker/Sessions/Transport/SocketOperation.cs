using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Threading.Tasks.Sources;

namespace ActorBroker.Sessions.Transport;

/// <summary>One socket receive or send at a time. It returns errors as results: .NET's task-based methods throw them, which takes ten times
/// as long as the operation.</summary>
/// <remarks>Owner: the connection. It has one awaiter at a time, which continues on the completing thread.</remarks>
internal sealed class SocketOperation() : SocketAsyncEventArgs(true), IValueTaskSource, IValueTaskSource<SocketError>
{
    private ManualResetValueTaskSourceCore<SocketError> _done;

    /// <summary>Completes when data, an error or the end of the stream is available. Consumes nothing.</summary>
    public ValueTask WaitAsync(Socket socket)
    {
        _done.Reset();
        // A zero-byte receive only waits.
        return socket.ReceiveAsync(this) ? new ValueTask(this, _done.Version) : ValueTask.CompletedTask;
    }

    /// <summary>Completes when all bytes are sent.</summary>
    public ValueTask<SocketError> SendAsync(Socket socket, ReadOnlyMemory<byte> bytes)
    {
        BufferList = null;
        SetBuffer(MemoryMarshal.AsMemory(bytes));
        return SendAsync(socket);
    }

    /// <summary>Completes when all parts are sent.</summary>
    public ValueTask<SocketError> SendAsync(Socket socket, List<ArraySegment<byte>> parts)
    {
        SetBuffer(default(Memory<byte>));
        BufferList = parts;
        return SendAsync(socket);
    }

    void IValueTaskSource.GetResult(short token) => _done.GetResult(token);

    SocketError IValueTaskSource<SocketError>.GetResult(short token) => _done.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _done.GetStatus(token);

    ValueTaskSourceStatus IValueTaskSource<SocketError>.GetStatus(short token) => _done.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _done.OnCompleted(continuation, state, token, flags);

    void IValueTaskSource<SocketError>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _done.OnCompleted(continuation, state, token, flags);

    protected override void OnCompleted(SocketAsyncEventArgs e) => _done.SetResult(SocketError);

    private ValueTask<SocketError> SendAsync(Socket socket)
    {
        _done.Reset();
        return socket.SendAsync(this) ? new ValueTask<SocketError>(this, _done.Version) : new ValueTask<SocketError>(SocketError);
    }
}
