using System.IO.Hashing;
using ActorBroker.Client;
using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;
using ActorBroker.Streams.Windows;

namespace ActorBroker.Streams.Topologies;

/// <summary>A foreign-key join. The foreign key may be in another partition, so each value subscribes to it through one topic, and receives the other table's value through a second topic: at once, and on each change.</summary>
/// <remarks>Follows KIP-213. A response carries the hash of the subscribing value, and is discarded if that value has changed since.</remarks>
/// <param name="wanted">Extracts the serialized foreign key from a serialized value; null if it has none.</param>
/// <param name="found">Receives the other table's value for a key, or null.</param>
internal sealed class ForeignKeyJoin(string name, string asks, string answers, Func<byte[], byte[]?> wanted, ForeignKeyJoin.Found found)
{
    private const int HashBytes = 16;

    /// <summary>Receives the other table's value for a key, or null, with the record that supplies the timestamp and headers.</summary>
    internal delegate void Found(TaskScope scope, byte[] key, byte[]? other, in Arrived answer);

    /// <summary>On the left side: updates the subscription after a value has changed.</summary>
    /// <param name="changed">Supplies the timestamp and headers of the change.</param>
    public void Changed(TaskScope scope, byte[] key, byte[]? before, byte[]? value, in Arrived changed)
    {
        scope.Operator = name;
        var (old, now) = (before is null ? null : wanted(before), value is null ? null : wanted(value));
        if (old is not null && (now is null || !old.AsSpan().SequenceEqual(now)))
        {
            scope.Send(asks, old, Message(isThere: false, [], key), changed.TimestampMs, changed.Headers);
        }

        if (now is not null)
        {
            scope.Send(asks, now, Message(isThere: true, XxHash128.Hash(value!), key), changed.TimestampMs, changed.Headers);
        }
        else
        {
            found(scope, key, null, changed);
        }
    }

    /// <summary>On the right side: the handler that stores subscriptions and responds to them.</summary>
    /// <param name="asking">The subscriptions: (foreign key, key) → hash of the value.</param>
    public Action<Arrived> OpenAsks(TaskScope scope, StateStore others, StateStore asking) => ask =>
    {
        scope.Operator = name;
        var (isThere, hash, key) = Read(ask.Value);
        var at = WindowBytes.KeyThenKey(ask.Key, key);
        if (isThere)
        {
            asking.Put(at, hash);
            Answer(scope, key, hash, others.Get(ask.Key!), ask);
        }
        else if (asking.Get(at) is not null)
        {
            asking.Put(at, null);
        }
    };

    /// <summary>On the right side: notifies the subscribers of a changed value.</summary>
    public void OtherChanged(TaskScope scope, StateStore asking, byte[]? value, in Arrived changed)
    {
        scope.Operator = name;
        var all = WindowBytes.KeyThenKey(changed.Key, []);
        foreach (var (at, hash) in asking.Scan(all, WindowBytes.After(all)))
        {
            Answer(scope, at[all.Length..], hash, value, changed);
        }
    }

    /// <summary>On the left side: the handler for responses, which discards stale ones.</summary>
    public Action<Arrived> OpenAnswers(TaskScope scope, StateStore values) => answer =>
    {
        scope.Operator = name;
        var (isThere, hash, other) = Read(answer.Value);
        if (values.Get(answer.Key!) is { } value && XxHash128.Hash(value).AsSpan().SequenceEqual(hash))
        {
            found(scope, answer.Key!, isThere ? other : null, answer);
        }
    };

    private void Answer(TaskScope scope, byte[] key, byte[] hash, byte[]? other, in Arrived cause) =>
        scope.Send(answers, key, Message(other is not null, hash, other ?? []), cause.TimestampMs, cause.Headers);

    /// <summary>Encodes a message: a presence flag of one byte, the hash, and the payload.</summary>
    private static byte[] Message(bool isThere, byte[] hash, byte[] rest)
    {
        var bytes = new byte[1 + HashBytes + rest.Length];
        bytes[0] = isThere ? (byte)1 : (byte)0;
        hash.CopyTo(bytes, 1);
        rest.CopyTo(bytes, 1 + HashBytes);
        return bytes;
    }

    private static (bool IsThere, byte[] Hash, byte[] Content) Read(byte[]? message) => message is { Length: > HashBytes }
        ? (message[0] == 1, message[1..(1 + HashBytes)], message[(1 + HashBytes)..])
        : throw new RecordFormatException("it is not a foreign-key join record: another producer has written to an internal topic of this topology");
}
