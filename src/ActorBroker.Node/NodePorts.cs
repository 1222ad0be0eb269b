namespace ActorBroker.Node;

/// <summary>The HTTP port and the ingest ports. They listen from before the broker's start until after its stop.</summary>
/// <param name="Http">Null if it is off.</param>
/// <param name="Ingest">Null if both are off.</param>
internal sealed record NodePorts(NodeHttpServer? Http, IngestServer? Ingest) : IAsyncDisposable
{
    public static readonly NodePorts None = new(null, null);

    /// <summary>Opens all ports or none.</summary>
    /// <exception cref="NodeStartException">A port cannot be used.</exception>
    public static async Task<NodePorts> StartAsync(BrokerSettings settings)
    {
        var ports = new NodePorts(await NodeHttpServer.StartAsync(settings).ConfigureAwait(false), null);
        try
        {
            return settings.Ingest.IsOn ? ports with { Ingest = await IngestServer.StartAsync(settings).ConfigureAwait(false) } : ports;
        }
        catch
        {
            await ports.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (Ingest is not null) await Ingest.DisposeAsync().ConfigureAwait(false);
        if (Http is not null) await Http.DisposeAsync().ConfigureAwait(false);
    }
}
