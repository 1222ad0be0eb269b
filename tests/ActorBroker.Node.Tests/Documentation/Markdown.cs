using System.Text.RegularExpressions;
using ActorBroker.Tests.Conventions;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>The repository's Markdown pages, and the little syntax that their tests need.</summary>
internal static class Markdown
{
    public static IReadOnlyList<SourceFile> Pages { get; } =
    [
        .. Repository.Files("docs").Concat(Repository.Files("src")).Append("README.md")
            .Where(path => path.EndsWith(".md", StringComparison.Ordinal)).Select(Repository.Read),
    ];

    public static IEnumerable<(string Page, int Line, string Code)> CodeBlocks(string language) =>
        from page in Pages
        from block in Regex.Matches(page.Text, $@"(?ms)^ *```{language}\n(.*?)^ *```")
        select (page.Path, page.LineAt(block.Groups[1].Index), block.Groups[1].Value);

    /// <summary>The anchors of a page's headings, as GitHub forms them.</summary>
    public static IEnumerable<string> Anchors(string text) =>
        from heading in Regex.Matches(Regex.Replace(text, "(?ms)^```.*?^```", ""), "(?m)^#+ (.+)")
        select Regex.Replace(heading.Groups[1].Value.ToLowerInvariant(), @"[^\w -]", "").Replace(' ', '-');

    /// <summary>Counts as <c>wc -w</c> does.</summary>
    public static int WordCount(string text) => Regex.Count(text, @"\S+");

    /// <summary>Escapes plain text, which may have code spans, for a table cell.</summary>
    public static string Cell(string? text) =>
        Regex.Replace(text ?? "", @"`[^`]*`|[\\*<]", match => match.Length == 1 ? $@"\{match.Value}" : match.Value)
            .Replace("|", @"\|", StringComparison.Ordinal);
}
