using ActorBroker.Streams.State;
using static ActorBroker.Streams.Windows.WindowBytes;

namespace ActorBroker.Streams.Windows;

/// <summary>An operator's buffered events, by key and time. Each has a mark bit, whose meaning the operator defines.</summary>
/// <remarks>Store layout: (key, time) → one byte of flags (marked, has a value), then the value.</remarks>
/// <param name="markBit">The mark's bit, 1 or 2; the other bit means "has a value". It differs between operators for compatibility with
/// existing changelogs.</param>
internal sealed class EventBuffer<TValue>(StateStore store, Serde<TValue> serde, byte markBit)
{
    private readonly byte _hasValue = (byte)(3 - markBit);

    public bool IsMarked(byte[] kept) => (kept[0] & markBit) != 0;

    /// <returns>The store key, which is unique even among events with the same key and time.</returns>
    public byte[] Add(byte[] key, long timeMs, TValue value, bool isMarked)
    {
        var at = KeyThenTime(key, timeMs);
        for (var number = 1; store.Get(at) is not null; number++)
        {
            at = KeyThenTime(key, timeMs, number);
        }

        var bytes = serde.Write(value);
        store.Put(at, [(byte)((isMarked ? markBit : 0) | (bytes is null ? 0 : _hasValue)), .. bytes ?? []]);
        return at;
    }

    public void Mark(byte[] at, byte[] kept) => store.Put(at, [(byte)(kept[0] | markBit), .. kept[1..]]);

    public TValue ValueOf(byte[] kept) => serde.Read((kept[0] & _hasValue) == 0 ? null : kept[1..]);

    /// <summary>A key's events in an inclusive time range, in time order.</summary>
    public List<KeyValuePair<byte[], byte[]>> Range(byte[] key, long fromMs, long toMs) =>
        store.Scan(KeyThenTime(key, fromMs), KeyThenTime(key, toMs + 1));
}
