using System.Text.RegularExpressions;

namespace ActorBroker.Security;

/// <summary>A regular expression that a whole name has to fit. Its time rises with the length of the name alone, and its size has a limit: clients
/// write such patterns, and must not hold the broker up with them.</summary>
internal static class WholePattern
{
    /// <param name="error">For people; null when there is none.</param>
    /// <returns>Null when it is no pattern, or one that takes too much.</returns>
    public static Regex? Read(string pattern, out string? error)
    {
        try
        {
            // First alone: what surrounds it must not make it whole.
            _ = new Regex(pattern, RegexOptions.CultureInvariant);
            error = null;
            return new Regex($@"\A(?:{pattern})\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (ArgumentException e)
        {
            error = $"{pattern} is not a regular expression: {e.Message}";
        }
        catch (NotSupportedException e)
        {
            error = $"{pattern} cannot be compared in bounded time: {e.Message}";
        }

        return null;
    }
}
