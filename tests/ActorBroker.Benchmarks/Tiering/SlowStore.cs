using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Objects;

namespace ActorBroker.Benchmarks.Tiering;

/// <summary>Adds the latency of a remote store to every request.</summary>
internal sealed class SlowStore(IObjectStore inner, TimeSpan latency) : IObjectStore
{
    public string Location => inner.Location;

    public async Task PutAsync(string name, Stream content, CancellationToken ct) =>
        await (await LaterAsync(ct)).PutAsync(name, content, ct);

    public async Task<int> ReadAsync(string name, long position, Memory<byte> into, CancellationToken ct) =>
        await (await LaterAsync(ct)).ReadAsync(name, position, into, ct);

    public async Task<byte[]> ReadAllAsync(string name, int bytesMax, CancellationToken ct) =>
        await (await LaterAsync(ct)).ReadAllAsync(name, bytesMax, ct);

    public async Task<ObjectInfo?> StatAsync(string name, CancellationToken ct) => await (await LaterAsync(ct)).StatAsync(name, ct);

    public async IAsyncEnumerable<ObjectInfo> ListAsync(
        string folder, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken ct)
    {
        await foreach (var each in (await LaterAsync(ct)).ListAsync(folder, ct))
        {
            yield return each;
        }
    }

    public async Task<IReadOnlyList<string>> ListFoldersAsync(string folder, CancellationToken ct) =>
        await (await LaterAsync(ct)).ListFoldersAsync(folder, ct);

    public async Task DeleteAsync(IReadOnlyList<string> names, CancellationToken ct) => await (await LaterAsync(ct)).DeleteAsync(names, ct);

    public void Dispose() => inner.Dispose();

    private async Task<IObjectStore> LaterAsync(CancellationToken ct)
    {
        await Pause.ForAsync(latency, ct);
        return inner;
    }
}
