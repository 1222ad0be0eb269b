using System.CommandLine;
using System.Text.Json;
using ActorBroker.Administration.Lineage;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Output;

namespace ActorBroker.Cli.Lineage;

/// <summary><c>lineage [TOPIC]</c></summary>
internal sealed class LineageCommand
{
    private readonly Argument<string?> _topic = new("topic")
    {
        Description = "Show everything upstream and downstream of this topic. Default: one row for each topic.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string> _format = OptionFactory.Choice(
        "--format", "The output's format; json is the same as --json.", "text", "text", "json", "mermaid");
    private readonly Option<string?> _registry = RegistryAccess.UrlOption();

    public static Command Create(CliIo io) => new LineageCommand().Build(io);

    private Command Build(CliIo io) =>
        new Command("lineage", "Show who writes and reads each topic, with rates, lag, schema versions and violations.")
        {
            _topic, _format, _registry,
        }.WithAction(io, RunAsync);

    private async Task RunAsync(CommandContext context)
    {
        var (topic, format) = (context.Get(_topic), context.Get(_format));
        if (context.IsJson && format == "mermaid") throw new UsageException("--json and --format mermaid exclude each other");
        var schemas = RegistryAccess.SchemaPages(context, context.Get(_registry));
        if (topic is not null) await context.Admin.TopicAsync(topic, context.Cancellation);
        var facts = await new LineageReader(context.Admin, context.ClientAsync, schemas.Invoke, context.Cancellation).ReadAsync();
        var map = LineageBuilder.Build(facts, topic) ?? throw new CliException($"topic '{topic}' does not exist any more");
        var warnings = map.Warnings;
        if (context.IsJson || format == "json")
        {
            JsonSerializer.Serialize(context.Json.StartLine(), map, LineageJson.Default.LineageMap);
            context.Json.EndLine();
        }
        else if (format == "mermaid")
        {
            foreach (var line in MermaidChart.Lines(map)) context.Output.WriteLine(line);
            if (MermaidChart.WhyTooLarge(map) is { } why) warnings = [.. warnings, why];
        }
        else
        {
            foreach (var line in new LineageText(map, context.Output.Palette).Lines()) context.Output.WriteLine(line);
        }

        // After the map, so that a long one does not scroll them away.
        await context.Output.FlushAsync(context.Cancellation);
        foreach (var warning in warnings)
        {
            await context.Io.Error.WriteLineAsync(
                $"{context.Io.ErrorPalette.Paint("warning:", TextStyle.Warning)} {TextTable.Printable(warning)}");
        }
    }
}
