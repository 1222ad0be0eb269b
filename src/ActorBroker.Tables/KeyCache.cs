namespace ActorBroker.Tables;

/// <summary>A table's share of the worker's memory for files of keys, by URL.</summary>
internal sealed class KeyCache(TableContext tableContext) : IDisposable
{
    private readonly Dictionary<string, byte[]> _cached = [];

    public byte[]? Find(string url) => _cached.GetValueOrDefault(url);

    /// <summary>Keeps the content if there is room, and returns it.</summary>
    public byte[] Offer(string url, byte[] keys) => tableContext.TryReserveKeys(keys.Length) ? _cached[url] = keys : keys;

    public void Forget(string url) => tableContext.ReleaseKeys(_cached.Remove(url, out var keys) ? keys.Length : 0);

    public void Dispose()
    {
        tableContext.ReleaseKeys(_cached.Values.Sum(keys => keys.LongLength));
        _cached.Clear();
    }
}
