namespace ActorBroker;

#pragma warning disable RS0030 // only real dispatchers, disks and stores use it, and the simulation replaces them

/// <summary>Threads that may block. They start on demand, one after the other, and end when idle.</summary>
/// <remarks>Thread-safe. The queue has no limit of its own, so each caller bounds the work that it has pending.</remarks>
internal sealed class OnDemandThreads(string name, int threadsMax)
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Queue<IThreadPoolWorkItem> _queue = [];

    /// <summary>The signals of the idle threads. The thread that became idle last is woken first, so that surplus threads time
    /// out.</summary>
    private readonly List<AutoResetEvent> _idle = [];
    private int _threads;
    private bool _isWaking;

    /// <summary>Runs on each new thread, before its first item.</summary>
    public Action? OnThreadStart { get; init; }

    /// <inheritdoc cref="Enqueue(IThreadPoolWorkItem)"/>
    public void Enqueue(Action work) => Enqueue(new ActionItem(work));

    /// <exception cref="OutOfMemoryException">The system's thread limit does not allow even one thread to start. The item stays
    /// queued.</exception>
    public void Enqueue(IThreadPoolWorkItem item)
    {
        AutoResetEvent? next;
        lock (_gate)
        {
            _queue.Enqueue(item);
            next = ClaimThread();
        }

        next?.Set();
    }

    /// <returns>The signal of an idle thread, if one has to wake up. The caller sets it after leaving the lock, which that thread needs
    /// at once.</returns>
    private AutoResetEvent? ClaimThread()
    {
        if (_isWaking || _queue.Count == 0)
        {
            return null;
        }

        if (_idle.Count > 0)
        {
            _isWaking = true;
            var signal = _idle[^1];
            _idle.RemoveAt(_idle.Count - 1);
            return signal;
        }

        if (_threads < threadsMax)
        {
            try
            {
                new Thread(Work) { IsBackground = true, Name = name }.UnsafeStart();
                (_isWaking, _threads) = (true, _threads + 1);
            }
            catch (OutOfMemoryException) when (_threads > 0)
            {
                // The system's thread limit is reached. A running thread takes the item later.
            }
        }

        return null;
    }

    private void Work()
    {
        OnThreadStart?.Invoke();
        using var signal = new AutoResetEvent(false);
        do
        {
            for (var wasWoken = true; TakeOrIdle(signal, wasWoken) is { } item; wasWoken = false)
            {
                item.Execute();
            }
        }
        while (signal.WaitOne(IdleTimeout) || (!TryRetire(signal) && signal.WaitOne()));
    }

    private IThreadPoolWorkItem? TakeOrIdle(AutoResetEvent signal, bool wasWoken)
    {
        IThreadPoolWorkItem? item;
        AutoResetEvent? next;
        lock (_gate)
        {
            _isWaking &= !wasWoken;
            if (!_queue.TryDequeue(out item))
            {
                _idle.Add(signal);
            }

            next = ClaimThread();    // the item may block this thread, so another thread must take the rest of the queue
        }

        next?.Set();
        return item;
    }

    private bool TryRetire(AutoResetEvent signal)
    {
        lock (_gate)
        {
            if (!_idle.Remove(signal))
            {
                return false;    // claimed just after the timeout
            }

            _threads--;
            return true;
        }
    }

    private sealed class ActionItem(Action work) : IThreadPoolWorkItem
    {
        public void Execute() => work();
    }
}
