using System.CommandLine;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Commands.Records;
using ActorBroker.Cli.Input;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Registry.Codecs;
using ActorBroker.Registry.Schemas;
using ActorBroker.Registry.Validation;

namespace ActorBroker.Cli.Commands.Schemas;

/// <summary><c>schemas check TOPIC</c></summary>
internal sealed class SchemasCheckCommand
{
    private const string AsTopic = "topic";
    private readonly Argument<string> _topic = SharedOptions.Topic();
    private readonly Option<string> _value = OptionFactory.Choice(
        "--value", $"How to check values. topic: as {ValidationNames.Value} says, or in full if that is off.", AsTopic,
        AsTopic, "off", "id", "full");
    private readonly Option<string> _key = OptionFactory.Choice(
        "--key", $"How to check keys. topic: as {ValidationNames.Key} says.", AsTopic, AsTopic, "off", "id", "full");
    private readonly Option<string?> _from = OptionFactory.Text("--from", "Where to start. Default: beginning.", "beginning|OFFSET");
    private readonly Option<string?> _timestamp = OptionFactory.Text(
        "--timestamp", $"Start at the first record at or after this time. {Times.TimestampHelp}", "TIME");
    private readonly Option<long?> _partition = OptionFactory.Number("--partition", "Check this partition only.", "N", 0, int.MaxValue);
    private readonly Option<long?> _count = OptionFactory.Number("--count", "Stop after this many records.", "N", 1, long.MaxValue);
    private readonly Option<string?> _registry = RegistryAccess.UrlOption();

    public static Command Create(CliIo io)
    {
        var it = new SchemasCheckCommand();
        return new Command("check", "Validate a topic's stored records against their schemas. Exits with 1 if any is invalid or unchecked.")
        {
            it._topic, it._value, it._key, it._from, it._timestamp, it._partition, it._count, it._registry,
        }.WithAction(io, it.RunAsync);
    }

    private static async Task<SchemaCatalog> ReadCatalogAsync(RegistryClient registry, CancellationToken ct)
    {
        try
        {
            return new(await RegistryCopy.ReadAsync(registry, ct));
        }
        catch (RegistryException cause)
        {
            throw new CliException($"the schema registry cannot be read ({cause.Message}). {RegistryAccess.Hint}", cause);
        }
    }

    private async Task RunAsync(CommandContext context)
    {
        var (topic, ct) = (context.Get(_topic), context.Cancellation);
        var start = ConsumeStart.Parse(context.Get(_from), null, context.Get(_timestamp), context.Io.Clock.GetUtcNow());
        var (starting, registry) = (context.ClientAsync(), RegistryAccess.Open(context, context.Get(_registry)));
        var info = await context.Admin.TopicAsync(topic, ct);
        var rules = await RulesAsync(context, topic);
        int[] partitions = context.Get(_partition) is { } one ? [info.Require(one)] : [.. info.Numbers()];
        var range = await CheckedRange.FindAsync(context, info, partitions);
        var ends = range.Ends;
        var starts = await start.FindAsync(context.Admin, topic, ends, ct);

        // The registry is read after the end offsets, so it has the schemas of all records before them.
        var catalog = await ReadCatalogAsync(registry, ct);
        var report = new SchemaCheckReport([.. rules.Select(rule => new FieldValidator(catalog, rule))], context.Io.Clock);
        await using var consumer = (await starting).CreateConsumer(
            new ConsumerOptions<byte[], byte[]> { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Earliest });
        consumer.Assign([.. partitions.Select(number =>
            new TopicPartitionStart(new(topic, number), Start.At(new Offset(starts[number]))) { End = new Offset(ends[number]) })]);
        using var idle = new CancellationTokenSource(context.Admin.Options.RequestTimeout, context.Io.Clock);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct, idle.Token);
        try
        {
            await foreach (var record in consumer.WithCancellation(limit.Token))
            {
                report.Add(record);
                if (report.Records >= context.Get(_count)) break;
                idle.CancelAfter(context.Admin.Options.RequestTimeout);
            }
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new CliException($"topic '{topic}' has stopped delivering after {report.Records} records: see `actorbroker doctor`");
        }

        // A check that has reached its --count has left out nothing that it was asked for.
        var incomplete = range.IsComplete || report.Records >= context.Get(_count) ? null : range;
        report.Print(context, topic, incomplete);
        context.ExitCode = report.Invalid > 0 || incomplete is not null ? CommandLine.Failed : CommandLine.Ok;
    }

    private async Task<FieldRule[]> RulesAsync(CommandContext context, string topic)
    {
        var entries = await context.Admin.DescribeConfigsAsync(topic, ct: context.Cancellation);
        var configs = entries.ToDictionary(entry => entry.Name, entry => entry.Value);
        var key = context.Get(_key) is not AsTopic and var givenKey ? givenKey : configs.GetValueOrDefault(ValidationNames.Key);
        var value = context.Get(_value) is not AsTopic and var given ? given
            : configs.GetValueOrDefault(ValidationNames.Value) == "id" ? "id" : "full";
        FieldRule?[] rules =
        [
            FieldRule.Of(topic, isKey: true, key, configs.GetValueOrDefault(ValidationNames.KeyStrategy)),
            FieldRule.Of(topic, isKey: false, value, configs.GetValueOrDefault(ValidationNames.ValueStrategy)),
        ];
        return rules is [null, null]
            ? throw new UsageException("with --value off there is nothing to check: give --key id or --key full")
            : [.. rules.OfType<FieldRule>()];
    }
}
