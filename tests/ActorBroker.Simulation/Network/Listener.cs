using ActorBroker.Sessions.Transport;

namespace ActorBroker.Simulation.Network;

/// <summary>Accepts a node's connections from clients and other nodes.</summary>
internal sealed class Listener : IClientListener
{
    private readonly Queue<IClientConnection> _waiting = new();
    private TaskCompletionSource<IClientConnection>? _accepting;

    public string Name => "";

    public bool IsDisposed { get; private set; }

    public Task<IClientConnection> AcceptAsync()
    {
        if (_waiting.TryDequeue(out var connection))
        {
            return Task.FromResult(connection);
        }

        _accepting = new TaskCompletionSource<IClientConnection>(TaskCreationOptions.RunContinuationsAsynchronously);
        return _accepting.Task;
    }

    public void Add(IClientConnection connection)
    {
        var accepting = _accepting;
        _accepting = null;
        if (accepting is null)
        {
            _waiting.Enqueue(connection);
        }
        else
        {
            accepting.SetResult(connection);
        }
    }

    public void Dispose()
    {
        IsDisposed = true;
        _accepting?.SetException(new ObjectDisposedException(nameof(Listener)));
        _accepting = null;
    }
}
