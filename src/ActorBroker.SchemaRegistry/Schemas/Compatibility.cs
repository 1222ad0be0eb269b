namespace ActorBroker.Registry.Schemas;

/// <summary>The compatibility levels, and the check of a new schema against earlier versions.</summary>
internal static class Compatibility
{
    public const string Default = "BACKWARD";
    private const string None = "NONE";
    private static readonly string[] Levels =
        [None, Default, "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"];

    public static string Checked(string? level) => Array.Find(Levels, each => each.Equals(level, StringComparison.OrdinalIgnoreCase))
        ?? throw new RegistryException(
            RegistryError.InvalidLevel, $"'{level}' is not a compatibility level. Use one of: {string.Join(", ", Levels)}.");

    /// <param name="earlier">The earlier versions, oldest first.</param>
    /// <returns>Why the candidate is incompatible; null if it is compatible.</returns>
    public static string? FindProblem(
        RegistryState state, string level, CandidateSchema candidate, IEnumerable<SubjectVersion> earlier, CancellationToken ct)
    {
        if (level == None) return null;
        foreach (var version in level.EndsWith("_TRANSITIVE", StringComparison.Ordinal) ? earlier.Reverse() : earlier.TakeLast(1))
        {
            ct.ThrowIfCancellationRequested();
            var text = state.Text(version.Id);
            if (text.Type != candidate.Text.Type) return $"it is {candidate.Text.Type}, and version {version.Version} is {text.Type}";
            var old = CandidateSchema.Parse(state, text);
            if (!level.StartsWith("FORWARD", StringComparison.Ordinal) && candidate.Parsed.FindProblemReading(old, new(ct)) is { } backward)
            {
                return $"it cannot read what version {version.Version} writes: {backward}";
            }

            if (!level.StartsWith("BACKWARD", StringComparison.Ordinal) && old.FindProblemReading(candidate.Parsed, new(ct)) is { } forward)
            {
                return $"version {version.Version} cannot read what it writes: {forward}";
            }
        }

        return null;
    }
}
