using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Scheduling;

/// <summary>Runs actors on dedicated threads that sleep as soon as they are idle. The threads of Akka's ForkJoinDispatcher spin after each
/// timer tick.</summary>
/// <param name="repliesOnLoops">See <see cref="EventLoop.PostFromThisThread"/>.</param>
/// <param name="startsLast">See <see cref="EventLoop.RunAfterRound"/>.</param>
internal sealed class OnDemandExecutor(string id, int threadsMax, bool repliesOnLoops, bool startsLast) : ExecutorService(id)
{
    private readonly OnDemandThreads _threads = new(id, threadsMax)
    {
        OnThreadStart = repliesOnLoops ? static () => EventLoop.PostFromThisThread(EventLoopGroup.Shared) : null,
    };

    private Action<IRunnable> Start => field ??= _threads.Enqueue;

    public override void Execute(IRunnable run)
    {
        if (startsLast) EventLoop.RunAfterRound(Start, run);
        else _threads.Enqueue(run);
    }

    /// <summary>Idle threads end by themselves.</summary>
    public override void Shutdown()
    {
    }
}

/// <summary>Named in reference.conf.</summary>
internal sealed class OnDemandExecutorConfigurator(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    private int Threads => Config.HasPath("thread-count-setting")
        ? Prerequisites.Settings.Config.GetInt(Config.GetString("thread-count-setting"))
        : Config.GetInt("dedicated-thread-pool.thread-count");

    public override ExecutorService Produce(string id) =>
        new OnDemandExecutor(id, Math.Max(1, Threads), Config.GetBoolean("replies-on-event-loops"), Config.GetBoolean("runs-last"));
}
