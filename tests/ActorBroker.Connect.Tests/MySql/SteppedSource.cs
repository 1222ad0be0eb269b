using System.Text.Json.Nodes;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql;

namespace ActorBroker.Connect.Tests.MySql;

/// <summary>Takes the batches of a source only on request, as a slow broker does.</summary>
internal sealed class SteppedSource(MySqlHarness capture, params string[] settings) : IAsyncDisposable
{
    private readonly CancellationTokenSource _limit = new(ConnectHarness.TimeLimit);
    private MySqlSource? _source;
    private IAsyncEnumerator<SourceBatch>? _batches;

    public Dictionary<string, string> Offsets { get; } = [];

    public List<JsonNode> Changes { get; } = [];

    public bool IsDone(string table) => new StateView(Offsets)[SnapshotPosition.All[$"{capture.Name}.{table}"]].IsDone;

    public IEnumerable<JsonNode> ChangesOf(string table) => Changes.Where(change => $"{change["source"]!["table"]}" == table);

    /// <summary>Starts another run with the stored offsets.</summary>
    public async Task StartAsync(params string[] added)
    {
        await StopAsync();
        _source = new(capture.Connect.Context(capture.Name, [$"from={capture.Database.Address}", "tables=*", .. settings, .. added]));
        _batches = _source.ReadAsync(Offsets.ToDictionary(), _limit.Token).GetAsyncEnumerator();
    }

    public async Task ReadUntilAsync(Func<bool> isEnough)
    {
        while (!isEnough())
        {
            Assert.True(await _batches!.MoveNextAsync());
            foreach (var (name, value) in _batches.Current.Positions)
            {
                if (value is null) Offsets.Remove(name);
                else Offsets[name] = value;
            }

            Changes.AddRange(_batches.Current.Records.Where(each => each.Value is not null).Select(each => JsonNode.Parse(each.Value)!));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _limit.Dispose();
    }

    private async Task StopAsync()
    {
        if (_batches is not null) await _batches.DisposeAsync();
        if (_source is not null) await _source.DisposeAsync();
    }
}
