using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Tests.Capture.Copies;

/// <summary>Lets the seeds of a group share their reads of the statuses, which would otherwise take most of the test's time.</summary>
internal sealed class RecentStatuses(ConnectorCatalog catalog)
{
    private const int IntervalMilliseconds = 250;
    private readonly Lock _lock = new();
    private Task<IReadOnlyDictionary<string, ConnectorStatus?>>? _next;

    /// <summary>Waits for the next read.</summary>
    public Task<IReadOnlyDictionary<string, ConnectorStatus?>> NextAsync()
    {
        lock (_lock) return _next is { IsCompleted: false } ? _next : _next = ReadAsync();
    }

    private async Task<IReadOnlyDictionary<string, ConnectorStatus?>> ReadAsync()
    {
        await CdcModel.PauseAsync(IntervalMilliseconds);
        return await catalog.ReadStatusesAsync();
    }
}
