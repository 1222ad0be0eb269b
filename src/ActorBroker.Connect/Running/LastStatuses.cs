using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Running;

/// <summary>The statuses that earlier runs have left. Tasks that start together share one read, because a worker may start a
/// thousand.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class LastStatuses(ConnectorCatalog catalog, CancellationToken end)
{
    private readonly Lazy<Task<Dictionary<string, ConnectorStatus?>>> _shared =
        new(() => catalog.ReadTaskStatusesAsync(waitsForTransactions: true, end));

    /// <param name="task">The key of its status.</param>
    public async Task<ConnectorStatus?> OfAsync(string task, CancellationToken ct)
    {
        var hasFailed = _shared.Value is { IsCompleted: true, IsCompletedSuccessfully: false };
        return (await (hasFailed ? catalog.ReadTaskStatusesAsync(waitsForTransactions: true, ct) : _shared.Value)).GetValueOrDefault(task);
    }
}
