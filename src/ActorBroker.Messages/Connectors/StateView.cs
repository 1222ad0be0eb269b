using System.Collections.Immutable;

namespace ActorBroker.Messages.Connectors;

/// <summary>Reads a connector's state by its declared entries: <c>state[entry]</c>.</summary>
internal class StateView(IReadOnlyDictionary<string, string> texts)
{
    /// <summary>The stored form, which operators and custom connectors see.</summary>
    public IReadOnlyDictionary<string, string> Texts => texts;

    public bool IsEmpty => texts.Count == 0;

    public bool Has<T>(StateEntry<T> entry) => texts.ContainsKey(entry.Name);

    /// <summary>Compares the texts, so the type need not define equality.</summary>
    public bool Differs<T>(StateEntry<T> entry, T value) => texts.GetValueOrDefault(entry.Name) != entry.Format.Write(value);

    /// <inheritdoc cref="Differs"/>
    public bool AgreesWith<T>(StateView other, StateEntry<T> entry) =>
        texts.GetValueOrDefault(entry.Name) == other.Texts.GetValueOrDefault(entry.Name);

    /// <summary>A copy of the entries whose names have a prefix, without it.</summary>
    public StoredState Within(string prefix) => new(texts.Where(each => each.Key.StartsWith(prefix, StringComparison.Ordinal))
        .ToImmutableDictionary(each => each.Key[prefix.Length..], each => each.Value));

    public List<TKey> KeysOf<TKey, T>(StateFamily<TKey, T> family)
    {
        List<TKey> keys = [];
        foreach (var name in texts.Keys)
        {
            if (family.TryParse(name, out var key)) keys.Add(key);
        }

        return keys;
    }

    /// <summary>In the order of their names.</summary>
    public List<(TKey Key, T Value)> EntriesOf<TKey, T>(StateFamily<TKey, T> family) =>
        [.. KeysOf(family).OrderBy(key => family[key].Name, StringComparer.Ordinal).Select(key => (key, this[family[key]]))];
}

/// <summary>A connector's state as a transaction has left it.</summary>
internal sealed class StoredState(ImmutableDictionary<string, string> entries) : StateView(entries)
{
    public static readonly StoredState Empty = new([]);

    private readonly ImmutableDictionary<string, string> _entries = entries;

    public StoredState With<T>(StateEntry<T> entry, T value) => With(new StateChanges { [entry] = value });

    public StoredState With(StateView other) => new(_entries.SetItems(other.Texts));

    /// <returns>The same object if nothing differs.</returns>
    public StoredState With(StateChanges changes)
    {
        var after = _entries;
        foreach (var (name, text) in changes) after = text is null ? after.Remove(name) : after.SetItem(name, text);
        return ReferenceEquals(after, _entries) ? this : new(after);
    }

    /// <summary>The changes that delete the entries which, by their declarations, do not survive the restore of a cluster.</summary>
    public StateChanges EndedByRestore(params IEnumerable<IStateDeclaration> declarations)
    {
        StateChanges changes = [];
        foreach (var declaration in declarations.Where(each => each.Lifetime == StateLifetime.UntilRestore))
        {
            foreach (var name in _entries.Keys.Where(declaration.Declares)) changes[name] = null;
        }

        return changes;
    }
}

/// <summary>The texts that a transaction will store. Null deletes an entry.</summary>
internal sealed class StateChanges : Dictionary<string, string?>
{
    public static StateChanges Deleting(StateView state)
    {
        StateChanges changes = [];
        foreach (var name in state.Texts.Keys) changes[name] = null;
        return changes;
    }
}

/// <summary>Changes a connector's state in place: <c>state[entry] = value</c>.</summary>
internal class StateEditor(IDictionary<string, string> entries) : StateView(entries.AsReadOnly())
{
    /// <returns>False if the entry exists.</returns>
    public bool TryAdd<T>(StateEntry<T> entry, T value)
    {
        if (Has(entry)) return false;
        this[entry] = value;
        return true;
    }

    public void Remove<T>(StateEntry<T> entry) => Write(entry.Name, null);

    /// <summary>Deletes all other members of a family.</summary>
    public void Retain<TKey, T>(StateFamily<TKey, T> family, IEnumerable<TKey> keys)
    {
        foreach (var key in KeysOf(family).Except(keys)) Remove(family[key]);
    }

    /// <summary>The changes that lead from an earlier state to this one.</summary>
    public StateChanges ChangesSince(StateView before)
    {
        StateChanges changes = [];
        foreach (var name in before.Texts.Keys.Except(entries.Keys)) changes[name] = null;
        foreach (var (name, text) in entries.Except(before.Texts)) changes[name] = text;
        return changes;
    }

    /// <param name="text">Null deletes the entry.</param>
    internal virtual void Write(string name, string? text)
    {
        if (text is null) entries.Remove(name);
        else entries[name] = text;
    }
}

/// <summary>Only an extension's indexer can be generic.</summary>
internal static class StateIndexers
{
    extension<T>(StateView state)
    {
        public T this[StateEntry<T> entry] => entry.Format.Read(state.Texts.GetValueOrDefault(entry.Name));
    }

    extension<T>(StateEditor state)
    {
        public T this[StateEntry<T> entry]
        {
            get => ((StateView)state)[entry];
            set => state.Write(entry.Name, entry.Format.Write(value));
        }
    }

    extension<T>(StateChanges changes)
    {
        public T this[StateEntry<T> entry]
        {
            set => changes[entry.Name] = entry.Format.Write(value);
        }
    }
}
