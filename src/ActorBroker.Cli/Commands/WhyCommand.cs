using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Input;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands;

/// <summary><c>why</c>, and <c>why group</c>, <c>partition</c>, <c>topic</c>, <c>client</c>, <c>node</c></summary>
internal sealed class WhyCommand
{
    private readonly Option<string?> _since = OptionFactory.Text("--since", $"From this time on. {Times.TimestampHelp}", "TIME");
    private readonly Option<string?> _until = OptionFactory.Text("--until", "Before this time.", "TIME");
    private readonly Option<string?> _kinds = OptionFactory.Text(
        "--kind", $"Comma-separated event kinds: {string.Join(", ", EventKinds.All)}.", "KIND[,KIND]");
    private readonly Option<long> _limit = OptionFactory.Number(
        "--limit", "Show only this many of the newest events.", "N", 1, 100_000, 50);

    public static Command Create(CliIo io) => new WhyCommand().All(io);

    private Command All(CliIo io) =>
        WithHistoryAction(io, new Command("why", "Show the cluster's event history, with the cause of each event. Times are UTC.")
    {
        SubjectCommand(io, "group", "Membership changes, rebalances and assignments of a group.", name => new EventFilter { Group = name }),
        SubjectCommand(
            io, "partition", "Elections, ISR changes, reassignments and consumers of a partition, such as orders-3.", OfPartition),
        SubjectCommand(io, "topic", "Events of all partitions of a topic.", name => new EventFilter { Topic = name }),
        SubjectCommand(
            io, "client", "Events of a client ID, member ID, user, address or transactional ID.",
            name => new EventFilter { Client = name }),
        SubjectCommand(io, "node", "Outages and leadership changes of a node.", OfNode),
    }, _ => new EventFilter());

    private Command SubjectCommand(CliIo io, string subject, string help, Func<string, EventFilter> filterOf)
    {
        var name = new Argument<string>(subject) { Description = $"The {subject} to show." };
        return WithHistoryAction(io, new Command(subject, help) { name }, context => filterOf(context.Get(name)));
    }

    private Command WithHistoryAction(CliIo io, Command command, Func<CommandContext, EventFilter> filterOf)
    {
        foreach (var option in (Option[])[_since, _until, _kinds, _limit]) command.Add(option);
        return command.WithAction(io, async context =>
        {
            var now = io.Clock.GetUtcNow();
            var filter = filterOf(context) with
            {
                Since = Times.Bound(_since.Name, context.Get(_since), now),
                Until = Times.Bound(_until.Name, context.Get(_until), now),
                Kinds = KindsOf(context.Get(_kinds)),
                Limit = (int)context.Get(_limit),
            };
            var events = await ReadAsync(context, filter);
            foreach (var entry in events)
            {
                var time = entry.Time.UtcDateTime;
                var when = time.ToString(time.Date == now.Date ? "HH:mm:ss" : "yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
                var epoch = entry.Epoch is { } number ? $" (epoch {number})" : "";
                context.Report($"{when} {TextTable.Printable(entry.Sentence)}{epoch}", JsonNode.Parse(entry.ToJson())!.AsObject());
            }

            if (events.Count == 0)
            {
                await io.Error.WriteLineAsync(
                    "no matching events in the cluster's history (which nodes keep unless broker.events.enabled is off)");
            }
        });
    }

    private static async Task<IReadOnlyList<CausalEvent>> ReadAsync(CommandContext context, EventFilter filter)
    {
        try
        {
            return await context.Admin.ReadEventsAsync(filter, ct: context.Cancellation);
        }
        catch (BrokerException refused) when (refused.Error == SessionError.NotAllowed)
        {
            throw new CliException($"not allowed: the history requires Read on the topic {CausalEvent.Topic}, and Describe on the cluster");
        }
    }

    private static EventFilter OfPartition(string name) =>
        name.LastIndexOf('-') is > 0 and var dash
            && int.TryParse(name.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? new EventFilter { Topic = name[..dash], Partition = number }
            : throw new UsageException(
                $"'{name}' is not a partition, such as orders-3; for all partitions of a topic there is `{CommandLine.Name} why topic`");

    private static EventFilter OfNode(string name) => int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var node)
        ? new EventFilter { Node = node }
        : throw new UsageException($"'{name}' is not a node ID");

    private static string[] KindsOf(string? text)
    {
        var kinds = text?.Split(',') ?? [];
        return kinds.Except(EventKinds.All).FirstOrDefault() is { } unknown
            ? throw new UsageException($"--kind {unknown} is not one of {string.Join(", ", EventKinds.All)}")
            : kinds;
    }
}
