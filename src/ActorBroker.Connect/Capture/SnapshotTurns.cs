namespace ActorBroker.Connect.Capture;

/// <summary>Gives the tables that await a snapshot their turns, and keeps a state for each of them as long as it does.</summary>
/// <param name="keyOf">What identifies a table in this kind of database.</param>
internal sealed class SnapshotTurns<TKey, TState>(Func<SourceTable, TKey> keyOf, Func<TState> createState)
    where TKey : notnull
{
    private readonly Dictionary<TKey, TState> _states = [];
    private int _turn;

    public TState this[SourceTable table] => Find(table) ?? (_states[keyOf(table)] = createState());

    public TState? Find(SourceTable table) => _states.GetValueOrDefault(keyOf(table));

    public void Retain(IEnumerable<SourceTable> awaiting)
    {
        foreach (var key in _states.Keys.Except(awaiting.Select(keyOf)).ToList()) _states.Remove(key);
    }

    public SourceTable Next(List<SourceTable> ready) => ready[_turn = (_turn + 1) % ready.Count];
}
