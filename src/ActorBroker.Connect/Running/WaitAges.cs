namespace ActorBroker.Connect.Running;

/// <summary>Counts the regular checks through which each row of a target has waited. A row that outlasts a few is probably a real
/// duplicate.</summary>
internal sealed class WaitAges
{
    private const int OverdueChecks = 4;
    private Dictionary<string, int> _checks = [];

    public bool IsOverdue(string row) => _checks.GetValueOrDefault(row) >= OverdueChecks;

    /// <param name="rows">The IDs of all rows that wait at this check.</param>
    /// <returns>Whether one of them is overdue.</returns>
    public bool Count(IEnumerable<string> rows)
    {
        _checks = rows.ToDictionary(row => row, row => _checks.GetValueOrDefault(row) + 1);
        return _checks.Keys.Any(IsOverdue);
    }
}
