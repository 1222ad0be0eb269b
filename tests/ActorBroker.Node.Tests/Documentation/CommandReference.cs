using System.CommandLine;
using System.CommandLine.Help;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>Renders a command tree as Markdown.</summary>
internal static class CommandReference
{
    public static Command Tool =>
        Cli.CommandLine.Root(new Cli.CliIo(Stream.Null, Stream.Null, TextWriter.Null, false, TimeProvider.System));

    public static Command Node => NodeCommand.Root(TextWriter.Null, TextWriter.Null);

    public static string Render(string name, Command command)
    {
        var rows = string.Concat(command.Arguments.Select(Row)
            .Concat(command.Options.Where(option => option is not (HelpOption or VersionOption) && !option.Hidden).Select(Row)));
        var aliases = command.Aliases.Count == 0 ? "" : $" Also named `{string.Join("`, `", command.Aliases)}`.";
        return $"\n{(name.Split(' ').Length > 2 ? "###" : "##")} {name}\n\n{command.Description}{aliases}\n"
            + (rows.Length == 0 ? "" : $"\n| Argument | Description |\n| --- | --- |\n{rows}")
            + string.Concat(command.Subcommands.Select(child => Render($"{name} {child.Name}", child)));
    }

    private static string Row(Argument argument)
    {
        var name = (argument.HelpName ?? argument.Name) + (argument.Arity.MaximumNumberOfValues > 1 ? " …" : "");
        return Row(argument.Arity.MinimumNumberOfValues == 0 ? $"[{name}]" : name, argument.Description);
    }

    private static string Row(Option option)
    {
        var value = option.HasDefaultValue ? option.GetDefaultValue() : null;
        var note = option.Required ? " Required." : value is string or IFormattable ? $" Default: `{value}`." : "";
        return Row($"{string.Join(", ", option.Aliases.Prepend(option.Name))} {option.HelpName}".Trim(), option.Description + note);
    }

    private static string Row(string usage, string? description) => $"| {Markdown.Cell($"`{usage}`")} | {Markdown.Cell(description)} |\n";
}
