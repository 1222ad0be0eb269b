namespace ActorBroker.Connect;

/// <summary>A <see cref="SourceConnector"/> or a <see cref="SinkConnector"/>.</summary>
/// <remarks>The constructor must only read settings. Each run has its own instance, as does lag measurement, and calls are never
/// concurrent. An exception ends the run, which restarts after a backoff.</remarks>
public abstract class Connector : IAsyncDisposable
{
    private protected Connector()
    {
    }

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>Brings the state of an earlier release up to date. The changes are stored before a run reads anything.</summary>
    /// <param name="old">The entries that an earlier release has written. They stay among those until they change.</param>
    internal virtual void Migrate(StateEditor state, StateView old)
    {
    }

    /// <summary>Releases connections and files.</summary>
    protected virtual ValueTask CloseAsync() => ValueTask.CompletedTask;
}
