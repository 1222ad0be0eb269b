namespace ActorBroker.Connect.Capture;

/// <summary>Traces of alterations that can leave a table's definition as it was: <c>ALTER ... USING</c>, or one that is undone before the
/// next check.</summary>
/// <param name="Columns">The transaction that last altered each column, by number, also of those that are not published.</param>
/// <param name="KeyNumbers">The key's columns.</param>
/// <param name="KeyId">The OID of the key's constraint or index. While a key is being replaced, its values need not be unique.</param>
/// <param name="EntryId">The OID of the table's entry in the publication. While it is being replaced, changes are not published.</param>
/// <param name="Types">The enum labels and composite types that the columns use at any depth, each with its last alteration.</param>
/// <param name="KeyTypes">The same for the key's columns.</param>
internal sealed record TableEdits(
    Dictionary<int, uint> Columns, int[] KeyNumbers, uint KeyId, uint EntryId, string[] Types, string[] KeyTypes, TableStorage Storage)
{
    public bool KeepsValues(TableEdits before) => !Rewrites(Columns.Keys, before) && !before.Types.Except(Types).Any();

    public bool KeepsKeys(TableEdits before) => (KeyId, EntryId) == (before.KeyId, before.EntryId) && !Rewrites(KeyNumbers, before);

    /// <summary>An alteration can change a column's values only by writing a new file.</summary>
    private bool Rewrites(IEnumerable<int> numbers, TableEdits before) => Storage.WasRewritten(before.Storage)
        && numbers.Any(number => before.Columns.TryGetValue(number, out var last) && last != Columns.GetValueOrDefault(number));
}
