using System.Reflection;
using System.Text.RegularExpressions;
using ActorBroker.Administration.Doctor;
using ActorBroker.Tests.Conventions;

namespace ActorBroker.Cli.Tests.Remedies;

/// <summary>Each check of <c>doctor</c> has a test that provokes it and executes its remedy. Such a test has the trait <c>Remedy</c>
/// with the check's name, in any test project.</summary>
public sealed partial class RemedyCoverageTests
{
    /// <summary>The checks that no test can provoke, each with the reason.</summary>
    private static readonly Dictionary<string, string> Untestable = [];

    [Fact]
    public void Each_remedy_is_executed_by_a_test()
    {
        var reported = CheckCatalog.All.Where(check => check.IsReportedByDoctor).Select(check => check.Name);
        var tested = Repository.Sources.SelectMany(file => TraitsIn(file.Text));

        var violations = Violations([.. reported], [.. tested], [.. Untestable.Keys]);

        Assert.True(violations.Length == 0, string.Join('\n', violations));
    }

    [Fact]
    public void Each_definition_is_listed_in_the_catalogue()
    {
        var defined = typeof(CheckCatalog).Assembly.GetTypes().SelectMany(type => type.GetFields(BindingFlags.Public | BindingFlags.Static))
            .Where(field => field.FieldType == typeof(CheckDefinition)).Select(field => ((CheckDefinition)field.GetValue(null)!).Name);

        Assert.Equal(defined.Order(), CheckCatalog.All.Select(check => check.Name).Order());
    }

    [Theory]
    [InlineData("Run `actorbroker topics elect TOPIC`. It is quick.", "run this command. It is quick")]
    [InlineData("Wait. `actorbroker topics elect TOPIC` ends it.", "wait. This command ends it")]
    [InlineData("Run `actorbroker topics elect TOPIC --accept-loss`.", "run `actorbroker topics elect TOPIC --accept-loss`")]
    [InlineData("Run `actorbroker topics repair TOPIC`.", "run `actorbroker topics repair TOPIC`")]
    public void A_finding_does_not_spell_out_the_command_that_follows_it(string inRunbook, string inFinding) => Assert.Equal(
        inFinding,
        new CheckDefinition("check", Severity.Advice, "", "", inRunbook).FindingOf("orders", "", "topics", "elect", "orders").Remedy);

    [Theory]
    [InlineData("a", "b", "")]
    [InlineData("a a", "", "b has no test of its remedy, and no reason")]
    [InlineData("a b c", "", "c has a test, but doctor has no such check")]
    [InlineData("a b", "c", "c has a reason, but doctor has no such check")]
    [InlineData("a b", "b", "b has a test, so remove its reason")]
    public void Gaps_and_stale_entries_are_violations(string tested, string untestable, string violation) => Assert.Equal(
        violation,
        string.Concat(Violations(["a", "b"], tested.Split(' '), untestable.Split(' ', StringSplitOptions.RemoveEmptyEntries))));

    [Fact]
    public void A_trait_has_a_literal_or_a_constant_and_does_not_count_in_a_comment()
    {
        const string Source = "const string Check = 'b';\n  [Trait('Remedy', 'a')]\n  [Trait('Remedy', Check)]\n// [Trait('Remedy', 'c')]";

        Assert.Equal(["a", "b"], TraitsIn(Source.Replace('\'', '"')));
    }

    private static string[] Violations(string[] checks, string[] tested, string[] untestable) =>
    [
        .. checks.Except(tested).Except(untestable).Select(name => $"{name} has no test of its remedy, and no reason"),
        .. tested.Except(checks).Select(name => $"{name} has a test, but doctor has no such check"),
        .. untestable.Except(checks).Select(name => $"{name} has a reason, but doctor has no such check"),
        .. untestable.Intersect(tested).Select(name => $"{name} has a test, so remove its reason"),
    ];

    /// <summary>Reads the sources, because this project cannot load the other test assemblies.</summary>
    private static IEnumerable<string> TraitsIn(string source) =>
        from trait in RemedyTrait().Matches(source)
        let value = trait.Groups[1].Value
        let constant = Constant().Matches(source).FirstOrDefault(each => each.Groups[1].Value == value)
        select constant?.Groups[2].Value ?? value.Trim('"');

    [GeneratedRegex("""^ *\[Trait\("Remedy", ([^)]+)\)\]""", RegexOptions.Multiline)]
    private static partial Regex RemedyTrait();

    [GeneratedRegex("""const string (\w+) = "([^"]*)";""")]
    private static partial Regex Constant();
}
