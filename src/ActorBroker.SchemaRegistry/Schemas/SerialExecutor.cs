using Akka.Actor;

namespace ActorBroker.Registry.Schemas;

/// <summary>Runs jobs one at a time in an actor, so never on a network thread.</summary>
/// <param name="system">Null for a single caller, whose jobs run inline.</param>
internal sealed class SerialExecutor(ActorSystem? system)
{
    private readonly IActorRef? _actor = system?.ActorOf(Props.Create(() => new ExecutorActor()));

    /// <param name="ct">A job that is cancelled before its turn does not start.</param>
    public Task<T> RunAsync<T>(Func<Task<T>> job, CancellationToken ct)
    {
        if (_actor is null) return job();
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _actor.Tell(new Func<Task>(DoAsync), ActorRefs.NoSender);
        return done.Task.WaitAsync(ct);

        async Task DoAsync()
        {
            try
            {
                ct.ThrowIfCancellationRequested();
                done.SetResult(await job());
            }
            catch (Exception cause)
            {
                done.SetException(cause);
            }
        }
    }

    private sealed class ExecutorActor : ReceiveActor
    {
        public ExecutorActor() => ReceiveAsync<Func<Task>>(job => job());
    }
}
