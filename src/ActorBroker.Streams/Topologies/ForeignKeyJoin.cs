using System.IO.Hashing;
using ActorBroker.Client;
using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;
using ActorBroker.Streams.Windows;

namespace ActorBroker.Streams.Topologies;

/// <summary>Brings to each value of a table what another table has of a key that is in the value. That key is in another partition: the value asks there, by way of a topic, and gets an answer by way of another, now and with
/// each change.</summary>
/// <remarks>As KIP-213 does it. An answer says the hash of the value that has asked, and counts as long as the key still has that one.</remarks>
/// <param name="wanted">The other table's key, of a value's bytes. Null: it wants none.</param>
/// <param name="found">Takes what has been found for a key: the other table's value, or null.</param>
internal sealed class ForeignKeyJoin(string name, string asks, string answers, Func<byte[], byte[]?> wanted, ForeignKeyJoin.Found found)
{
    private const int HashBytes = 16;

    /// <summary>Takes the other table's value for a key, or null, as an event of that time.</summary>
    internal delegate void Found(TaskScope scope, byte[] key, byte[]? other, in Arrived answer);

    /// <summary>A value of the table has changed.</summary>
    /// <param name="changed">With the time and headers of the change.</param>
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

    /// <summary>Where the other table is: takes what values ask for, and remembers them.</summary>
    /// <param name="asking">Other key, then key → hash of the value.</param>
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

    /// <summary>Where the other table is: a value of it has changed.</summary>
    public void OtherChanged(TaskScope scope, StateStore asking, byte[]? value, in Arrived changed)
    {
        scope.Operator = name;
        var all = WindowBytes.KeyThenKey(changed.Key, []);
        foreach (var (at, hash) in asking.Scan(all, WindowBytes.After(all)))
        {
            Answer(scope, at[all.Length..], hash, value, changed);
        }
    }

    /// <summary>Where the table is: takes the answers that it still wants.</summary>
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

    /// <summary>Whether there is something, one byte; a hash; and the rest.</summary>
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
