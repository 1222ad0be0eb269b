namespace ActorBroker.Tests.Conventions;

/// <summary>Checks every file of the repository against the conventions.</summary>
public sealed class ConventionTests
{
    private static readonly string[] TopLevelNames =
    [
        "src", "tests", "config", "docs", "ActorBroker.sln", "broker.hocon", "README.md", "global.json",
        "Directory.Build.props", "Directory.Build.targets", "Directory.Packages.props", "Directory.Solution.props",
        "Directory.Solution.targets",
    ];

    private static IEnumerable<SourceFile> Sources => Repository.Sources.Where(file => file.IsIn("src/"));

    private static IEnumerable<SourceFile> Tests => Repository.Sources.Where(file => file.IsIn("tests/"));

    private static IEnumerable<SourceFile> Projects => Repository.Files("src").Concat(Repository.Files("tests"))
        .Where(path => path.EndsWith(".csproj", StringComparison.Ordinal)).Select(Repository.Read);

    [Fact]
    public void The_repository_is_found_and_has_sources()
    {
        Assert.True(Sources.Count() > 50);
        Assert.Contains(Tests, file => file.Path.EndsWith("Conventions/ConventionTests.cs", StringComparison.Ordinal));
        Assert.DoesNotContain(Repository.Sources, file => file.Path.Contains("/obj/", StringComparison.Ordinal));
    }

    [Fact]
    public void Sources_use_no_banned_calls() => None(Sources.SelectMany(file => BannedCalls.Find(file, BannedCalls.InSources)));

    [Fact]
    public void One_place_destroys_records() =>
        None(Sources.Where(file => file.IsIn("src/ActorBroker/")).SelectMany(file => BannedCalls.Find(file, BannedCalls.InBroker)));

    [Fact]
    public void Tests_wait_for_events_and_not_for_time() => None(Tests.SelectMany(file => BannedCalls.Find(file, BannedCalls.InTests)));

    [Fact]
    public void Processes_of_tests_end_with_them() => None(Tests.SelectMany(file => BannedCalls.Find(file, [BannedCalls.UnboundProcess])));

    [Fact]
    public void The_default_tier_skips_nothing() => None(Tests.SelectMany(Tiers.SkippableByDefault));

    [Fact]
    public void Comments_contain_no_reminders() => None(Repository.Sources.SelectMany(Writing.Notes));

    [Fact]
    public void Imports_are_sorted() => None(Repository.Sources.SelectMany(Writing.UnsortedImports));

    [Fact]
    public void No_catch_swallows_silently() => None(Repository.Sources.SelectMany(Writing.SilentCatches));

    [Fact]
    public void Each_type_is_in_one_file() => None(Repository.Sources.SelectMany(CodeSizes.HandWrittenPartials));

    [Fact]
    public void Members_fit_on_a_screen() => None(Repository.Sources.SelectMany(CodeSizes.LongMembers));

    [Fact]
    public void Projects_form_the_layers_that_the_architecture_draws()
    {
        var layers = new ProjectLayers(Repository.Read(ProjectLayers.Page).Text);
        SourceFile[] product = [.. Projects.Where(project => project.Path.Split('/') is ["src", not "Samples", _])];

        None(product.SelectMany(layers.Find));
        None(Projects.Where(project => project.IsIn("src/")).ExceptBy(product.Select(project => project.Path), project => project.Path)
            .SelectMany(ProjectFiles.ForbiddenSampleReferences));
        Assert.Equal(product.Select(project => ProjectLayers.NameOf(project.Path)).Order(), layers.Projects.Order());
    }

    [Fact]
    public void Each_source_is_compiled_into_one_assembly() => None(Projects
        .Concat([Repository.Read("Directory.Build.props"), Repository.Read("Directory.Build.targets")])
        .SelectMany(ProjectFiles.ForeignSources));

    [Theory]
    [InlineData("extern alias")]
    [InlineData("InternalsVisibleTo")]
    public void No_source_changes_what_its_project_sees_or_shows(string means) =>
        Assert.Empty(Sources.Where(file => file.Code.Contains(means, StringComparison.Ordinal)).Select(file => file.Path).ToArray());

    [Fact]
    public void The_core_takes_only_its_listed_packages() => None(Projects.SelectMany(ProjectFiles.ForbiddenPackages));

    [Fact]
    public void Package_versions_are_in_one_file() => None(Projects.SelectMany(ProjectFiles.StrayVersions));

    [Fact]
    public void Folders_import_downwards_only() => None(Sources.SelectMany(Layers.Find));

    [Fact]
    public void Stored_names_are_defined_once() => None(Sources.SelectMany(StoredNames.Duplicates));

    [Fact]
    public void Documents_have_no_dead_links() => None(Repository.Texts
        .Where(file => file.Path.EndsWith(".md", StringComparison.Ordinal)).SelectMany(file => Writing.DeadLinks(file, Repository.Exists)));

    [Fact]
    public void No_file_has_a_machine_specific_path() => None(Repository.Texts.SelectMany(Writing.MachinePaths));

    [Fact]
    public void Repository_root_has_only_the_expected_entries() => None(Repository.TopLevel
        .Where(name => name[0] != '.' && !TopLevelNames.Contains(name))
        .Select(
            name => new Finding(name, 1, $"not for the top level, which holds {string.Join(", ", TopLevelNames)} and dotfiles: move it.")));

    [Fact]
    public void Lines_fit_the_declared_width() => None(Repository.Sources.SelectMany(Readability.LongLines));

    /// <summary><c>Readability</c> lists words that standard terms have replaced in identifiers. The samples are exempt, because the
    /// bookshop sample uses one of them, "book", in its ordinary sense.</summary>
    [Fact]
    public void Identifiers_have_no_retired_words() =>
        None(Repository.Sources.Where(file => !file.IsIn("src/Samples/")).SelectMany(Readability.RetiredWords));

    private static void None(IEnumerable<Finding> findings)
    {
        var list = findings.Select(finding => finding.ToString()).ToArray();
        Assert.True(list.Length == 0, $"{list.Length} broken:\n{string.Join('\n', list)}");
    }
}
