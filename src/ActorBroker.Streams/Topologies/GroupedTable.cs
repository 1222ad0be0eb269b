using System.Buffers.Binary;
using ActorBroker.Streams.State;

namespace ActorBroker.Streams;

/// <summary>The values that a table has now, by another key. One that changes, or is deleted, is taken out of its group again.</summary>
public sealed class GroupedTable<TKey, TValue>
{
    private readonly EventStream<TKey, GroupChange> _changes;
    private readonly Serde<TValue> _value;

    internal GroupedTable(EventStream<TKey, GroupChange> changes, Serde<TValue> value) => (_changes, _value) = (changes, value);

    /// <summary>How many values each group has; 0 where all have left.</summary>
    /// <inheritdoc cref="Aggregate"/>
    public EventTable<TKey, long> Count(string name) => Aggregate(name, 0L, static (count, _) => count + 1, static (count, _) => count - 1);

    /// <summary>Collects the values of each group. One that changes within its group gives one new result.</summary>
    /// <param name="name">Of the store, which keeps its content when the topology changes; NAME-members has what it was made of.</param>
    /// <param name="seed">Of a group that is new.</param>
    /// <param name="subtract">Takes back what <paramref name="add"/> has done.</param>
    public EventTable<TKey, TState> Aggregate<TState>(string name, TState seed, Func<TState, TValue, TState> add, Func<TState, TValue, TState> subtract) =>
        _changes.Remembering($"{name}-members", $"one {_value.Form} for each member", Exchange).Where(e => e.Value is not (null, null)).Aggregate(name, seed, (state, change) =>
        {
            var rest = change.Leaves is null ? state : subtract(state, _value.Read(change.Leaves));
            return change.Comes is null ? rest : add(rest, _value.Read(change.Comes));
        });

    /// <summary>What leaves is what was added here, not what the table had: that may have become a dead letter.</summary>
    private static (byte[]? Leaves, byte[]? Comes) Exchange(StateStore members, byte[] group, GroupChange change)
    {
        byte[] member = [.. group, .. change.Key, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32BigEndian(member.AsSpan(^sizeof(int)), group.Length);
        var before = members.Get(member);
        members.Put(member, change.Value);
        return (before, change.Value);
    }
}

/// <summary>A key of the table has this value in a group now; null: it has left. On its way there it is JSON.</summary>
internal sealed record GroupChange(byte[] Key, byte[]? Value);
