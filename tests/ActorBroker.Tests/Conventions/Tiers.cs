using System.Text.RegularExpressions;

namespace ActorBroker.Tests.Conventions;

/// <summary>A test that may be skipped needs something beyond the SDK, and so belongs to the integration tier.</summary>
internal static class Tiers
{
    private const string Trait = "[Trait(Tier.Name, Tier.Integration)]";

    public static IEnumerable<Finding> SkippableByDefault(SourceFile file) => file.Code.Contains($"\n{Trait}", StringComparison.Ordinal)
        ? []
        : from test in Regex.Matches(file.Code, @"(^    \[.*\n)*^    \[Skippable.*\n(^    \[.*\n)*", RegexOptions.Multiline)
          where !test.Value.Contains(Trait, StringComparison.Ordinal)
          select new Finding(file.Path, file.LineAt(test.Index), $"a test that may be skipped is in the default tier: add {Trait}.");
}
