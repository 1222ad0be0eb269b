using Akka.Dispatch;

namespace ActorBroker.Scheduling;

#pragma warning disable RS0030 // implements a dispatcher, which the simulation replaces

/// <summary>Threads that may block. They start on demand, one after the other, and end when idle.</summary>
/// <remarks>Any thread. The queue holds each actor's mailbox at most once.</remarks>
internal sealed class OnDemandThreads(string name, int threadsMax)
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Queue<IRunnable> _queue = [];

    /// <summary>The last one is woken first, so that surplus threads time out.</summary>
    private readonly List<AutoResetEvent> _idle = [];
    private int _threads;
    private bool _isWaking;

    public void Enqueue(IRunnable mailbox)
    {
        lock (_gate)
        {
            _queue.Enqueue(mailbox);
            WakeOne();
        }
    }

    private void WakeOne()
    {
        if (_isWaking || _queue.Count == 0)
        {
            return;
        }

        if (_idle.Count > 0)
        {
            _isWaking = true;
            _idle[^1].Set();
            _idle.RemoveAt(_idle.Count - 1);
        }
        else if (_threads < threadsMax)
        {
            try
            {
                new Thread(Work) { IsBackground = true, Name = name }.UnsafeStart();
                (_isWaking, _threads) = (true, _threads + 1);
            }
            catch (OutOfMemoryException) when (_threads > 0)
            {
                // The system's thread limit is reached. A running thread takes the mailbox later.
            }
        }
    }

    private void Work()
    {
        using var signal = new AutoResetEvent(false);
        do
        {
            for (var wasWoken = true; TakeOrIdle(signal, wasWoken) is { } mailbox; wasWoken = false)
            {
                mailbox.Run();
            }
        }
        while (signal.WaitOne(IdleTimeout) || !TryRetire(signal));
    }

    private IRunnable? TakeOrIdle(AutoResetEvent signal, bool wasWoken)
    {
        lock (_gate)
        {
            _isWaking &= !wasWoken;
            if (!_queue.TryDequeue(out var mailbox))
            {
                _idle.Add(signal);
            }

            WakeOne();    // this mailbox may block
            return mailbox;
        }
    }

    private bool TryRetire(AutoResetEvent signal)
    {
        lock (_gate)
        {
            if (!_idle.Remove(signal))
            {
                signal.Reset();    // woken just after the timeout
                return false;
            }

            _threads--;
            return true;
        }
    }
}
