using ActorBroker.Log;

namespace ActorBroker.Streams.State;

/// <summary>An in-memory state table.</summary>
/// <param name="isOrdered">Whether range queries are needed.</param>
internal sealed class MemoryTable(bool isOrdered) : IStateTable
{
    private readonly Dictionary<byte[], byte[]> _entries = new(ByteOrder.Instance);
    private readonly SortedSet<byte[]>? _order = isOrdered ? new SortedSet<byte[]>(ByteOrder.Instance) : null;

    public Offset? Next { get; private set; }

    public byte[]? Get(byte[] key) => _entries.GetValueOrDefault(key);

    public IEnumerable<KeyValuePair<byte[], byte[]>> Range(byte[] from, byte[]? end) =>
        ByteOrder.Within(_order!, from, end).Select(key => KeyValuePair.Create(key, _entries[key]));

    public void Write(IReadOnlyCollection<KeyValuePair<byte[], byte[]?>> changes, Offset? next)
    {
        Next = next ?? Next;
        foreach (var (key, value) in changes)
        {
            if (value is null)
            {
                _entries.Remove(key);
                _order?.Remove(key);
            }
            else
            {
                _entries[key] = value;
                _order?.Add(key);
            }
        }
    }

    public void Clear()
    {
        _entries.Clear();
        _order?.Clear();
        Next = null;
    }
}
