using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Scheduling;

/// <summary>Runs actors on dedicated threads that sleep as soon as they are idle. The threads of Akka's ForkJoinDispatcher spin after each
/// timer tick.</summary>
/// <param name="repliesOnLoops">See <see cref="EventLoop.PostFromThisThread"/>.</param>
internal sealed class OnDemandExecutor(string id, int threadsMax, bool repliesOnLoops) : ExecutorService(id)
{
    private readonly OnDemandThreads _threads = new(id, threadsMax)
    {
        OnThreadStart = repliesOnLoops ? static () => EventLoop.PostFromThisThread(EventLoopGroup.Shared) : null,
    };

    public override void Execute(IRunnable run) => _threads.Enqueue(run);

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
        new OnDemandExecutor(id, Math.Max(1, Threads), Config.GetBoolean("replies-on-event-loops"));
}
