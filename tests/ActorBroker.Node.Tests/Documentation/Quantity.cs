namespace ActorBroker.Node.Tests.Documentation;

/// <summary>Writes sizes and durations in the largest unit that divides them, as a setting would give them.</summary>
internal static class Quantity
{
    public static string OfBytes(long bytes) => InUnits(bytes, (1L << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB"), (1, "B"));

    public static string OfMilliseconds(long milliseconds) =>
        InUnits(milliseconds, (86_400_000, "d"), (3_600_000, "h"), (60_000, "m"), (1000, "s"), (1, "ms"));

    private static string InUnits(long value, params (long Size, string Name)[] units)
    {
        var (size, name) = value == 0 ? units[^1] : units.First(unit => value % unit.Size == 0);
        return $"{value / size}{name}";
    }
}
