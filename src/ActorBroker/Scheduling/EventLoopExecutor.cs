using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Scheduling;

/// <summary>Runs actors that never block: on the <see cref="EventLoop"/> that sent them a message, or else on the thread pool.</summary>
internal sealed class EventLoopExecutor(string id, bool runsLast) : ExecutorService(id)
{
    public override void Execute(IRunnable run) => EventLoop.Schedule(static mailbox => mailbox.Run(), run, runsLast);

    /// <summary>The threads belong to the process.</summary>
    public override void Shutdown()
    {
    }
}

/// <summary>Named in reference.conf.</summary>
internal sealed class EventLoopExecutorConfigurator(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id) => new EventLoopExecutor(id, Config.GetBoolean("runs-last"));
}
