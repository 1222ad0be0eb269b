namespace ActorBroker.Tests.Support;

internal static class Flags
{
    /// <summary>Every combination of this many booleans.</summary>
    public static IEnumerable<bool[]> All(int count) =>
        Enumerable.Range(0, 1 << count).Select(bits => Enumerable.Range(0, count).Select(bit => ((bits >> bit) & 1) == 1).ToArray());
}
