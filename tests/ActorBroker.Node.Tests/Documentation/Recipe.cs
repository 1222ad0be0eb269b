using System.Text.RegularExpressions;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>The commands of a page, which a test takes in their order. The test fails if the page gains, loses or moves one.</summary>
internal sealed class Recipe(string page, string? heading = null)
{
    /// <summary>A command ends with its line, unless a backslash or single quotes continue it.</summary>
    private const string CommandAndComment = @"(?<command>(\\\n|'[^']*'|[^\n#])+)(#.*)?";

    private readonly Queue<string> _commands = new(
        Regex.Matches(Manual.BlocksOf(page, "sh", heading), CommandAndComment).Select(line => line.Groups["command"].Value.Trim()));

    /// <summary>Takes the next command, without its comment.</summary>
    /// <param name="part">A text in it, by which the test says which command it expects.</param>
    public string Next(string part)
    {
        Assert.True(_commands.TryDequeue(out var command), $"{page} has no further command with {part}.");
        Assert.Contains(part, command, StringComparison.Ordinal);
        return command;
    }

    public void AssertFinished() => Assert.Empty(_commands);
}
