using System.CommandLine;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Input;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Records;

/// <summary><c>consume TOPIC</c></summary>
internal sealed class ConsumeCommand
{
    private readonly Argument<string> _topic = SharedOptions.Topic();
    private readonly Option<string?> _from = OptionFactory.Text(
        "--from", "Where to start: beginning (the default), end, or an offset.", "beginning|end|OFFSET");
    private readonly Option<long?> _offset = OptionFactory.Number("--offset", "Start at this offset.", "N", 0, long.MaxValue);
    private readonly Option<string?> _timestamp = OptionFactory.Text(
        "--timestamp", $"Start at the first record at or after this time. {Times.TimestampHelp}", "TIME");
    private readonly Option<long?> _partition = OptionFactory.Number("--partition", "Read this partition only.", "N", 0, int.MaxValue);
    private readonly Option<long?> _count = OptionFactory.Number("--count", "Stop after this many records.", "N", 0, long.MaxValue);
    private readonly Option<bool> _follow = OptionFactory.Flag("--follow", "Wait for new records instead of stopping at the current end.");
    private readonly Option<string?> _format = OptionFactory.Text(
        "--format",
        @"Output format: %t topic, %p partition, %o offset, %k key, %v value, %T timestamp in ms, %h headers, %s value size, %%; \n \t \r "
            + @"\0 \\ \xHH. Default: '%v\n'.", "PATTERN");
    private readonly Option<string?> _nullText = OptionFactory.Text(
        "--null-value", "Text to print for a null key or value. Default: null.", "TEXT");
    private readonly Option<string> _isolation = OptionFactory.Choice(
        "--isolation", "Isolation level; uncommitted also shows open and aborted transactions.", "committed", "committed", "uncommitted");
    private readonly Option<string?> _group = OptionFactory.Text(
        "--group", "Start at this group's committed offsets, and commit what was printed. The group must be empty.", "GROUP");
    private readonly Option<bool> _decode = OptionFactory.Flag(
        "--decode", "Print Avro, Protobuf and JSON Schema keys and values, and the window keys of topologies, as JSON.");
    private readonly Option<string?> _registry = RegistryAccess.UrlOption();

    public static Command Create(CliIo io)
    {
        var it = new ConsumeCommand();
        return new Command("consume", "Print the records of a topic.")
        {
            it._topic, it._from, it._offset, it._timestamp, it._partition, it._count, it._follow, it._format, it._nullText, it._isolation,
            it._group,
            it._decode, it._registry,
        }.WithAction(io, it.RunAsync);
    }

    private async Task RunAsync(CommandContext context)
    {
        var start = ConsumeStart.Parse(context.Get(_from), context.Get(_offset), context.Get(_timestamp), context.Io.Clock.GetUtcNow());
        var topic = context.Get(_topic);
        if (context.IsJson && context.Get(_format) is not null)
        {
            throw new UsageException("--json and --format are mutually exclusive: give one of them");
        }

        IRecordWriter writer = context.IsJson
            ? new RecordJson(topic, context.Json)
            : new RecordFormat(context.Get(_format) ?? RecordFormat.Default, topic, context.Get(_nullText) ?? "null", context.Output);
        var decoder = context.Get(_decode) || context.Get(_registry) is not null
            ? new RecordDecoder(context, context.Get(_registry))
            : null;
        if (decoder is not null) writer.Decode = decoder.Decode;
        var group = context.Get(_group);
        var isolation = context.Get(_isolation) == "committed" ? IsolationLevel.ReadCommitted : IsolationLevel.ReadUncommitted;
        var starting = context.ClientAsync();
        var info = await context.Admin.VisibleTopicAsync(topic, context.Cancellation);
        int[] numbers = context.Get(_partition) is { } one ? [info.Require(one)] : [.. info.Numbers()];
        var isBounded = !context.Get(_follow) && start.From != ConsumeStart.Kind.End;
        var ends = await ConsumeEnds.FindAsync(context, topic, numbers, isolation, awaitsTransactions: isBounded);
        var partitions = await PartitionsAsync(context, topic, numbers, start, ends);
        var consumer = (await starting).CreateConsumer(new ConsumerOptions<Ignore?, Ignore?>
        {
            GroupId = group,
            CommitMode = CommitMode.Manual,
            IsolationLevel = isolation,
            OffsetReset = OffsetReset.Error,
        });
        consumer.Assign(partitions);    // not disposed: the next line commits, and the consumer ends with the client
        var printer = new RecordPrinter(context, consumer, topic, writer, context.Get(_count), group) { Decoder = decoder };
        await printer.RunAsync();
        if (isBounded && !printer.HasReachedLimit && !context.Cancellation.IsCancellationRequested) ends.RequireWhole();
    }

    private async Task<IReadOnlyList<TopicPartitionStart>> PartitionsAsync(
        CommandContext context, string topic, int[] partitions, ConsumeStart start, ConsumeEnds ends)
    {
        // A start may lie behind an open transaction, which must not move it back.
        var limits = start.From is ConsumeStart.Kind.Offset or ConsumeStart.Kind.Time ? ends.Written : ends.Readable;
        var starts = await start.FindAsync(context.Admin, topic, limits, context.Cancellation);
        IReadOnlyDictionary<TopicPartition, CommittedOffset> committed = context.Get(_group) is { } group
            ? await context.Admin.GroupOffsetsAsync(
                group, [.. partitions.Select(partition => new TopicPartition(topic, partition))], ct: context.Cancellation)
            : new Dictionary<TopicPartition, CommittedOffset>();
        return [.. partitions.Select(partition => new TopicPartitionStart(
            new TopicPartition(topic, partition),
            Start.At(
                committed.TryGetValue(new TopicPartition(topic, partition), out var known) ? known.Offset : new Offset(starts[partition])))
        {
            End = context.Get(_follow) ? null : new Offset(ends.Readable[partition]),
        })];
    }
}
