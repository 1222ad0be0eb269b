namespace ActorBroker.Connect;

/// <summary>A <see cref="SourceConnector"/> or a <see cref="SinkConnector"/>.</summary>
/// <remarks>Its constructor reads all its settings, and does nothing else. Each object has one caller at a time: there is one for each run, and another one
/// to measure. What it throws ends the run; the next one begins after a pause.</remarks>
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

    /// <summary>Lets go of connections and files.</summary>
    protected virtual ValueTask CloseAsync() => ValueTask.CompletedTask;
}
