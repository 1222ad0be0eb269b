using System.Text.RegularExpressions;
using ActorBroker.Configuration;
using ActorBroker.Tests.Conventions;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>The headings, commands and settings that the manual names exist.</summary>
public sealed class ManualTests
{
    [Fact]
    public void Links_lead_to_headings() => AssertEach(
        from page in Markdown.Pages
        from link in Regex.Matches(page.Text, @"\]\(([^):#]*)#([^)]+)\)")
        let file = link.Groups[1].Value
        select (page.Path, Target: file == "" ? page.Path : Path.Combine(Path.GetDirectoryName(page.Path)!, file), link.Groups[2].Value),
        link => Assert.Contains(link.Value, Markdown.Anchors(Repository.Read(link.Target).Text)));

    /// <summary>The site's navigation is generated from these rows.</summary>
    [Fact]
    public void Each_page_has_one_row_in_the_index()
    {
        var index = Repository.Read("docs/README.md");
        string[] listed = [.. Regex.Matches(index.Text, @"(?m)^\| \[.+?\]\((.+?)\)").Select(row => $"docs/{row.Groups[1]}")];
        AssertEach(
            Markdown.Pages.Where(page => page.IsIn("docs/") && page.Path != index.Path).Select(page => page.Path),
            page => Assert.Single(listed, page));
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
        from name in Regex.Matches(page.Text, @"(?<=`)broker(\.[a-z-]+){2}(?=[`. ])")
        select (page.Path, Key: string.Join('.', SettingAliases.ToReleased(name.Value.Split('.')))),
        setting => Assert.True(NodeConfig.Defaults.HasPath(setting.Key) || RemovedSettings.Keys.Contains(setting.Key)));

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
