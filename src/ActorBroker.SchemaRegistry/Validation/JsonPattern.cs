using System.Text.RegularExpressions;

namespace ActorBroker.Registry.Validation;

/// <summary>A regular expression of a JSON Schema. Thread-safe.</summary>
/// <remarks>The backtracking engine is small and starts quickly, so it is tried first. If it takes long, the engine with linear time
/// decides, which lacks only lookarounds and backreferences.</remarks>
internal sealed partial class JsonPattern(string source)
{
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromMilliseconds(20), SecondTimeout = TimeSpan.FromSeconds(1);

    /// <summary>For text without surrogate pairs, and with them. Each keeps its failure too.</summary>
    private readonly Lazy<Regex> _plain = new(() => Compile(source, withPairs: false));
    private readonly Lazy<Regex> _paired = new(() => Compile(source, withPairs: true));

    public string Source => Mismatch.Printable(source);

    /// <exception cref="FormatException">The pattern is invalid.</exception>
    /// <exception cref="ValidationLimitException">The budget is used up.</exception>
    public bool Matches(ReadOnlySpan<char> text, ValidationBudget budget)
    {
        budget.CheckLimits();
        var regex = (text.ContainsAnyInRange('\uD800', '\uDFFF') ? _paired : _plain).Value;
        try
        {
            return regex.IsMatch(text);
        }
        catch (RegexMatchTimeoutException)
        {
            return budget.IsFirstAttempt ? throw budget.TimedOut() : MatchesSlowly(regex, text, RegexOptions.NonBacktracking);
        }
    }

    private static Regex Compile(string pattern, bool withPairs)
    {
        try
        {
            return new(PatternTranslator.Translate(pattern, withPairs), RegexOptions.CultureInvariant, FirstTimeout);
        }
        catch (Exception cause) when (cause is FormatException or RegexParseException)
        {
            // .NET's message would quote the translation.
            var reason = cause is RegexParseException { Error: var error }
                ? WordStart().Replace($"{error}", " ").ToLowerInvariant()
                : cause.Message;
            throw new FormatException(
                $"the schema's pattern {Mismatch.Printable(pattern)} cannot be used: {reason}; register a version with a corrected pattern",
                cause);
        }
    }

    [GeneratedRegex(@"\B(?=[A-Z])")]
    private static partial Regex WordStart();

    /// <summary>The static method keeps only a few of these large automata in memory.</summary>
    private bool MatchesSlowly(Regex regex, ReadOnlySpan<char> text, RegexOptions engine)
    {
        try
        {
            return Regex.IsMatch(text, regex.ToString(), RegexOptions.CultureInvariant | engine, SecondTimeout);
        }
        catch (NotSupportedException) when (engine != RegexOptions.None)
        {
            return MatchesSlowly(regex, text, RegexOptions.None);
        }
        catch (RegexMatchTimeoutException)
        {
            throw new ValidationLimitException($"the pattern {Source} takes more than {SecondTimeout.TotalMilliseconds} ms", isTime: true);
        }
    }
}
