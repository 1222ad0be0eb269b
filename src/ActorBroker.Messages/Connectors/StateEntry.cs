using System.Diagnostics.CodeAnalysis;

namespace ActorBroker.Messages.Connectors;

/// <summary>What ends an entry of a connector's state. Each event also ends the entries of the shorter lifetimes.</summary>
internal enum StateLifetime
{
    /// <summary>The restore of a cluster from its bucket, after which the topics may lack their last records.</summary>
    UntilRestore,

    /// <summary>A reset of the connector's offsets.</summary>
    UntilReset,

    /// <summary>The deletion of the connector.</summary>
    UntilDeletion,
}

/// <summary>Declares one or more entries of a connector's state.</summary>
internal interface IStateDeclaration
{
    StateLifetime Lifetime { get; }

    bool Declares(string name);
}

/// <summary>A value whose text is its key in a <see cref="StateFamily{T}"/>.</summary>
internal interface IStateKey;

/// <summary>One entry of a connector's state: a record in a compacted topic, whose key is the name.</summary>
internal readonly record struct StateEntry<T>(string Name, StateFormat<T> Format, StateLifetime Lifetime = StateLifetime.UntilRestore)
    : IStateDeclaration
{
    public bool Declares(string name) => name == Name;

    /// <summary>The name and the text under which a value is stored.</summary>
    public KeyValuePair<string, string> With(T value) => new(Name, Format.Write(value)!);

    /// <summary>The same entry, for an owner that knows its type.</summary>
    public StateEntry<TOther> As<TOther>(StateFormat<TOther> format) => new(Name, format, Lifetime);
}

/// <summary>Entries of one type, each named by the prefix and its key.</summary>
internal class StateFamily<TKey, T>(
    string prefix, KeyFormat<TKey> keys, StateFormat<T> format, StateLifetime lifetime = StateLifetime.UntilRestore) : IStateDeclaration
{
    public StateLifetime Lifetime => lifetime;

    public StateEntry<T> this[TKey key] => new(prefix + keys.Write(key), format, lifetime);

    public bool Declares(string name) => TryParse(name, out _);

    public bool TryParse(string name, [MaybeNullWhen(false)] out TKey key)
    {
        key = default;
        return name.StartsWith(prefix, StringComparison.Ordinal) && keys.TryParse(name[prefix.Length..], out key);
    }
}

/// <summary>Entries whose keys are names, such as those of tables.</summary>
internal sealed class StateFamily<T>(string prefix, StateFormat<T> format, StateLifetime lifetime = StateLifetime.UntilRestore)
    : StateFamily<string, T>(prefix, KeyFormat.Name, format, lifetime)
{
    public StateEntry<T> this[IStateKey key] => this[key.ToString()!];

    /// <summary>The same entries, for an owner that knows their type.</summary>
    public StateFamily<TOther> As<TOther>(StateFormat<TOther> values) => Within("", values);

    /// <summary>The members whose keys begin with a text, by the rest of their keys.</summary>
    public StateFamily<T> Within(string start) => Within(start, this[start].Format);

    /// <inheritdoc cref="Within(string)"/>
    public StateFamily<TOther> Within<TOther>(string start, StateFormat<TOther> values) => new(this[start].Name, values, Lifetime);
}

/// <summary>Entries whose keys are a partition, and after the separator a name, such as that of the partition's target.</summary>
internal sealed class PlaceFamily<T>(
    string prefix, string separator, StateFormat<T> format, StateLifetime lifetime = StateLifetime.UntilRestore, string suffix = "")
    : StateFamily<(TopicPartition Partition, string Name), T>(prefix, KeyFormat.PartitionWith(separator, suffix), format, lifetime);
