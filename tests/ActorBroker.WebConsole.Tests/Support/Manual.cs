using System.Text.RegularExpressions;
using ActorBroker.Tests.Conventions;

namespace ActorBroker.WebConsole.Tests.Support;

/// <summary>Lets a test run what the manual shows.</summary>
internal static class Manual
{
    /// <summary>The first code block in a language after a heading.</summary>
    public static string Block(string page, string heading, string language)
    {
        var block = Regex.Match(Repository.Read($"docs/{page}").Text, $@"(?ms)^#+ {Regex.Escape(heading)}$.*?^```{language}\n(.*?)^```");
        Assert.True(block.Success, $"{page} has no {language} after {heading}.");
        return block.Groups[1].Value;
    }
}
