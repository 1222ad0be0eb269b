using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Scan;

/// <summary>Says above which value a cursor is polled. That is the highest value that was seen an overlap ago, so a transaction that
/// commits within the overlap is found even though later values are visible.</summary>
/// <remarks>It measures time only on the worker, and never computes with values, so any type of column and any time zone work.</remarks>
internal sealed class CursorWindow(ColumnType type, TimeSpan overlap, TimeProvider clock)
{
    /// <summary>The highest values, oldest first, each with the time at which it was first seen.</summary>
    private readonly List<(string? Value, long SeenAt)> _highest = [];

    /// <summary>Null if no row had a value.</summary>
    public string? Bound => _highest[0].Value;

    /// <summary>Takes the table's highest value. If that has fallen, as after a restore, the window starts again.</summary>
    public void Observe(string? highest)
    {
        var hasFallen = _highest is [.., ({ } latest, _)] && (highest is null || ScanValues.Compare(highest, latest, type) < 0);
        if (_highest.Count > 0 && !hasFallen) return;
        _highest.Clear();
        _highest.Add((highest, clock.GetTimestamp()));
    }

    /// <summary>Call it when a poll has ended.</summary>
    /// <param name="last">The value of the poll's last row; null if it had none.</param>
    public void Advance(string? last, long startedAt)
    {
        if (last is not null && last != _highest[^1].Value) _highest.Add((last, clock.GetTimestamp()));
        while (_highest.Count > 1 && clock.GetElapsedTime(_highest[1].SeenAt, startedAt) >= overlap) _highest.RemoveAt(0);
    }

    /// <summary>Whether the next poll would not return a row with this value.</summary>
    public bool Misses(string? value) => value is null || (Bound is { } bound && ScanValues.Compare(value, bound, type) <= 0);
}
