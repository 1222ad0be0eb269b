using System.Buffers.Binary;
using ActorBroker.Log;

namespace ActorBroker.Streams.State;

/// <summary>The offset in its source topic up to which a table's changelog is complete. It is an entry of the table itself, so that it is
/// committed and restored with the rows.</summary>
internal static class SourcePosition
{
    /// <summary>Begins the keys of a table's own entries. Not valid UTF-8 or JSON, and such keys are longer than any number or
    /// UUID.</summary>
    public static readonly byte[] Prefix = [0xFF, 0xFF, .. "actorbroker."u8];

    private static readonly byte[] Key = [.. Prefix, .. "source-position"u8];

    /// <summary>Whether a key belongs to this entry or to <see cref="RowOrigins"/>, and not to a row.</summary>
    public static bool IsInternal(byte[] key) => key.AsSpan().StartsWith(Prefix);

    /// <returns>Null if the changelog has none of the source topic's rows yet.</returns>
    public static Offset? Read(StateStore store) =>
        store.GetRow(Key) is { Exists: true } row ? new Offset(BinaryPrimitives.ReadInt64BigEndian(row.Span)) : null;

    public static void Write(StateStore store, Offset next, long timeMs)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, next.Value);
        store.Put(Key, Row.Of(bytes, timeMs).Stored);
    }
}
