using System.Text.RegularExpressions;
using ActorBroker.Tests.Conventions;
using ActorBroker.Versions;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>The manual keeps its shape, and the headings, commands and settings that it names exist.</summary>
public sealed class ManualTests
{
    private const string Index = "docs/README.md", UpgradeNotes = "docs/upgrade-notes.md";
    private const int GuideWordsMax = 55_000;

    private static IEnumerable<SourceFile> Guides =>
        Markdown.Pages.Where(page => !page.IsIn("src/") && !page.IsIn("docs/reference/") && !page.IsIn("docs/development/"));

    [Fact]
    public void Links_lead_to_headings() => AssertEach(
        from page in Markdown.Pages
        from link in Regex.Matches(page.Text, @"\]\(([^):#]*)#([^)]+)\)")
        let file = link.Groups[1].Value
        select (page.Path, Target: file == "" ? page.Path : Path.Combine(Path.GetDirectoryName(page.Path)!, file), link.Groups[2].Value),
        link => Assert.Contains(link.Value, Markdown.Anchors(Repository.Read(link.Target).Text)));

    /// <summary>The site's navigation is generated from these lists.</summary>
    [Fact]
    public void Each_page_is_listed_once_in_the_index_or_on_one_of_its_entry_pages()
    {
        string[] entries = [.. ListedOn(Index)], listed = [Index, .. entries, .. entries.SelectMany(ListedOn)];

        AssertEach(entries, entry => Assert.NotEmpty(ListedOn(entry)));
        AssertEach(Markdown.Pages.Where(page => page.IsIn("docs/")), page => Assert.Single(listed, page.Path));
    }

    [Fact]
    public void The_guides_stay_within_their_budget_of_words() =>
        Assert.InRange(Guides.Sum(page => Markdown.WordCount(page.Text)), 1, GuideWordsMax);

    [Fact]
    public void Only_the_upgrade_notes_name_old_releases()
    {
        string[] names = [@"1\.[0-4]\.0", Regex.Escape(BrokerRelease.Previous.Name)];
        var commit = Regex.Match(Repository.Read(".ci/environment").Text, @"(?m)^last_release=(\w+)").Groups[1].Value;
        var oldRelease = new Regex($@"(?<![\d.])({string.Join('|', names.Append(commit))})(?!\.?\d)");

        Assert.Matches(oldRelease, Repository.Read(UpgradeNotes).Text);
        AssertEach(
            Guides.Where(page => page.Path != UpgradeNotes).Select(page => (page.Path, Release: oldRelease.Match(page.Text).Value)),
            page => Assert.Empty(page.Release));
    }

    [Fact]
    public void Commands_parse()
    {
        var (tool, node) = (CommandReference.Tool, CommandReference.Node);
        AssertEach(
            from block in Markdown.CodeBlocks("sh")
            let script = block.Code.Replace("\\\n", "", StringComparison.Ordinal)
            from call in Regex.Matches(script, @"(?m)(?:^ *|\| )actorbroker(-node)? ([^#|\n]+)")
            select (block.Page, IsNode: call.Groups[1].Success, Arguments: WithDoubleQuotes(call.Groups[2].Value)),
            call => Assert.Empty((call.IsNode ? node : tool).Parse(call.Arguments).Errors));
    }

    [Fact]
    public void Node_configurations_are_accepted() => AssertEach(
        Markdown.CodeBlocks("hocon").Where(block => block.Code.StartsWith("broker", StringComparison.Ordinal)),
        block => Assert.Null(Record.Exception(() => NodeConfig.Build(new() { IsEmbedded = false, Config = block.Code }))));

    [Fact]
    public void Settings_exist() => AssertEach(
        from page in Markdown.Pages
        where page.Path != "docs/upgrade-notes.md"    // it names the settings that a release has deleted
        from name in Regex.Matches(page.Text, @"(?<=`)broker(\.[a-z-]+){2}(?=[`. ])")
        select (page.Path, Key: name.Value),
        setting => Assert.True(NodeConfig.Defaults.HasPath(setting.Key)));

    /// <summary>The paths of the pages in the list that ends a page.</summary>
    private static IEnumerable<string> ListedOn(string page) =>
        from list in Repository.Read(page).Text.Split("\n## Pages\n").Skip(1)
        from item in Regex.Matches(list, @"(?m)^\* \[.+?\]\((.+?)\)")
        select Path.Join(Path.GetDirectoryName(page), item.Groups[1].Value).Replace('\\', '/');

    /// <summary>The parser knows only double quotes. Single quotes inside them, as in SQL, are text.</summary>
    private static string WithDoubleQuotes(string arguments) =>
        Regex.Replace(arguments, "\"[^\"]*\"|'", match => match.Value == "'" ? "\"" : match.Value);

    private static void AssertEach<T>(IEnumerable<T> found, Action<T> check)
    {
        T[] items = [.. found];
        Assert.NotEmpty(items);
        Assert.All(items, check);
    }
}
