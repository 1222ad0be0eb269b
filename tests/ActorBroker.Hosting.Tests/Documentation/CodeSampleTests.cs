using System.Text.RegularExpressions;
using ActorBroker.Node.Tests.Documentation;
using ActorBroker.Tests.Conventions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorBroker.Hosting.Tests.Documentation;

/// <summary>Compiles the manual's C# against the public API. Loading the compiler takes too long for the default tier.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class CodeSampleTests
{
    /// <summary>For contributors, so its sample uses internal types.</summary>
    private const string LogReadme = "src/ActorBroker.Log/README.md";

    private static readonly MetadataReference[] References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    [Fact]
    public void Samples_compile()
    {
        var samples = Markdown.CodeBlocks("csharp").Where(block => !IsWholeFile(block.Code) && block.Page != LogReadme);

        var errors = Compile(samples);

        Assert.Contains(samples, sample => sample.Page == "README.md");
        Assert.True(errors.Length == 0, string.Join('\n', errors));
    }

    /// <summary>The client tests run that file, but they see internal types.</summary>
    [Fact]
    public void The_sample_that_is_a_whole_file_compiles()
    {
        const string ImplicitUsings = "global using System; global using System.Threading.Tasks; global using Xunit;";
        var sample = Assert.Single(Markdown.CodeBlocks("csharp"), block => IsWholeFile(block.Code));

        Assert.Empty(ErrorsOf([sample.Code, ImplicitUsings]));
    }

    [Fact]
    public void The_sample_of_the_log_compiles_in_a_project_that_sees_its_internals()
    {
        var sample = Assert.Single(Markdown.CodeBlocks("csharp"), block => block.Page == LogReadme);

        Assert.Empty(Compile([sample], assembly: "ActorBroker.Hosting.Tests"));
    }

    [Fact]
    public void A_sample_cannot_use_an_internal_type() =>
        Assert.Contains("CS0122", Assert.Single(Compile([("page.md", 1, "_ = typeof(BrokerSettings);")])), StringComparison.Ordinal);

    [Fact]
    public void A_broken_sample_is_reported_with_its_page_and_line() =>
        Assert.StartsWith(
            "page.md(8,", Assert.Single(Compile([("page.md", 7, "using Akka;\nclient.Missing();")])), StringComparison.Ordinal);

    private static bool IsWholeFile(string code) => code.Contains("\nnamespace ", StringComparison.Ordinal);

    private static string[] Compile(IEnumerable<(string Page, int Line, string Code)> samples, string assembly = "Manual")
    {
        const string Import = @"(?m)^using [\w.]+;";
        var sources = samples.Select((sample, index) => $$"""
            namespace Sample{{index}};
            {{string.Concat(Regex.Matches(sample.Code, Import).Select(import => import.Value))}}
            abstract class Sample : SampleContext { async Task RunAsync() {
            #line {{sample.Line}} "{{sample.Page}}"
            {{Regex.Replace(sample.Code, Import, "")}}
            } }
            """).Append(Repository.Read("tests/ActorBroker.Hosting.Tests/Documentation/SampleContext.txt").Text);
        return ErrorsOf(sources, assembly);
    }

    private static string[] ErrorsOf(IEnumerable<string> sources, string assembly = "Manual")
    {
        var compilation = CSharpCompilation.Create(
            assembly, sources.Select(source => CSharpSyntaxTree.ParseText(source)), References, new(OutputKind.DynamicallyLinkedLibrary));
        return [.. compilation.GetDiagnostics().Where(each => each.Severity == DiagnosticSeverity.Error).Select(each => each.ToString())];
    }
}
