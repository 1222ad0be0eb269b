namespace ActorBroker;

/// <summary>Finds the name that a user probably meant.</summary>
internal static class NameSuggestions
{
    /// <summary>Enough for two swapped letters.</summary>
    private const int TypoEditsMax = 2;

    /// <returns>The known name that differs by a typing error at most; null if there is none.</returns>
    public static string? Correct(string name, IEnumerable<string> known) => known
        .Where(candidate => Math.Abs(candidate.Length - name.Length) <= TypoEditsMax && Distance(candidate, name) <= TypoEditsMax)
        .MinBy(candidate => Distance(candidate, name));

    /// <summary>The number of letters to add, remove or change (Levenshtein).</summary>
    public static int Distance(string one, string other)
    {
        var row = Enumerable.Range(0, other.Length + 1).ToArray();
        for (var i = 0; i < one.Length; i++)
        {
            var diagonal = row[0]++;
            for (var j = 0; j < other.Length; j++)
            {
                (diagonal, row[j + 1]) = (row[j + 1], Math.Min(Math.Min(row[j], row[j + 1]) + 1, diagonal + (one[i] == other[j] ? 0 : 1)));
            }
        }

        return row[^1];
    }
}
