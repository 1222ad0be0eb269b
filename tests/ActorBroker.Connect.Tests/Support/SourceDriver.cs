using System.Text;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Tests.Support;

/// <summary>Runs a source without a cluster. It restarts the source for each batch, so all state must be in the source offsets.</summary>
internal sealed class SourceDriver(string kind, ConnectOptions options, params string[] settings)
{
    public Dictionary<string, string> Positions { get; } = [];

    public List<Rejection> Rejections { get; } = [];

    /// <returns>The values of the first batch.</returns>
    public async Task<List<string>> NextAsync()
    {
        await using var source = Create();
        var batch = await source.ReadAsync(Positions, default).FirstAsync();
        foreach (var (name, position) in batch.Positions)
        {
            if (position is null) Positions.Remove(name);
            else Positions[name] = position;
        }

        Rejections.AddRange(batch.Rejections);
        return [.. batch.Records.Select(record => Encoding.UTF8.GetString(record.Value!))];
    }

    public async Task<string> ErrorAsync() => (await Assert.ThrowsAsync<ConnectorException>(NextAsync)).Message;

    public async Task<ConnectorLag> LagAsync()
    {
        await using var source = Create();
        return (await source.MeasureAsync(Positions, default))!;
    }

    private SourceConnector Create() =>
        (SourceConnector)options.Kinds[kind](new(kind, "first", new(ConnectHarness.Settings(settings), options), null!, options.Clock));
}
