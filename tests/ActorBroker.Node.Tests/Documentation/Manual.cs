using System.Text.RegularExpressions;
using ActorBroker.Tests.Conventions;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>Lets a test run what the manual shows. Pages are named relative to <c>docs</c>.</summary>
internal static class Manual
{
    /// <summary>The first code block in a language after a heading.</summary>
    public static string Block(string page, string heading, string language)
    {
        var block = Regex.Match(Repository.Read($"docs/{page}").Text, $@"(?ms)^#+ {Regex.Escape(heading)}$.*?^```{language}\n(.*?)^```");
        Assert.True(block.Success, $"{page} has no {language} after {heading}.");
        return block.Groups[1].Value;
    }

    /// <summary>All code blocks in a language, joined.</summary>
    /// <param name="heading">Limits them to the text between this heading and the next one of the second level.</param>
    public static string BlocksOf(string page, string language, string? heading = null)
    {
        var text = Repository.Read($"docs/{page}").Text;
        var section = heading is null ? text : Regex.Match(text, $@"(?ms)^#+ {Regex.Escape(heading)}$.*?(^## |\z)").Value;
        var blocks = Regex.Matches(section, $"(?s)```{language}\n(.*?)```");
        Assert.True(blocks.Count > 0, $"{page} has no {language} under {heading ?? "its title"}.");
        return string.Concat(blocks.Select(block => block.Groups[1].Value));
    }
}
