using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Administration.Alarms;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Commands.Records;
using ActorBroker.Cli.Input;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Groups;

/// <summary><c>groups reset-offsets GROUP</c></summary>
internal static class GroupsResetCommand
{
    /// <param name="From">Null if the group has no committed offset in the partition.</param>
    private sealed record Step(TopicPartition Partition, long? From, long To);

    public static Command Create(CliIo io)
    {
        var name = new Argument<string>("GROUP") { Description = "Name of the group. It must have no members." };
        var topics = OptionFactory.Many("--topic", "Only this topic; repeatable. Default: all with committed offsets.", "TOPIC");
        var to = OptionFactory.Text("--to", "Reset to beginning, end or an offset.", "WHERE");
        var time = OptionFactory.Text("--timestamp", $"Reset to the first record at or after this time. {Times.TimestampHelp}", "TIME");
        var by = OptionFactory.Number("--by", "Shift by this many offsets; negative to rewind.", "N", -long.MaxValue, long.MaxValue);
        var loss = OptionFactory.Flag("--before-loss", "Rewind each partition to the first offset that an open alarm reports as lost.");
        var execute = OptionFactory.Flag("--execute", "Apply the reset. The default is a dry run.");
        var share = OptionFactory.Flag("--share", "Create the group as a share group, if it does not exist.");
        return new Command("reset-offsets", "Reset a group's committed offsets.") { name, topics, to, time, by, loss, execute, share }
            .WithAction(io, async context =>
        {
            var (group, shift) = (context.Get(name), (long?)context.Get(by));
            bool[] targets = [context.Get(to) is not null, context.Get(time) is not null, shift is not null, context.Get(loss)];
            if (targets.Count(isGiven => isGiven) != 1)
            {
                throw new UsageException("--before-loss, --to, --timestamp and --by are mutually exclusive: give one of them");
            }

            var start = ConsumeStart.Parse(context.Get(to), null, context.Get(time), context.Io.Clock.GetUtcNow(), to.Name);
            var described = await DescribeAsync(context, group);
            var isShare = context.Get(share) || described?.ProtocolType == ShareGroupAdmin.ProtocolType;
            var committed = !isShare ? await context.Admin.GroupOffsetsAsync(group, ct: context.Cancellation)
                : (await context.Admin.ShareGroupOffsetsAsync(group, ct: context.Cancellation))
                    .ToDictionary(each => each.Key, each => new CommittedOffset(each.Value.Start, LeaderEpoch.None, ""));
            string[] wanted = context.Get(topics) is { Length: > 0 } named
                ? named
                : [.. committed.Keys.Select(partition => partition.Topic).Distinct().Order(StringComparer.Ordinal)];
            if (wanted.Length == 0) throw new CliException($"group '{group}' has committed no offsets: name a topic with --topic");
            var steps = context.Get(loss) ? await PlanBeforeLossAsync(context, group, wanted, committed) : [];
            foreach (var topic in context.Get(loss) ? [] : wanted) steps.AddRange(await PlanAsync(context, topic, start, shift, committed));
            GroupMember[] members = [.. described?.Members ?? []];
            if (context.Get(execute) && steps.Count > 0)
            {
                if (members.Length > 0)
                {
                    throw new CliException(
                        $"group '{group}' has {MessageFormat.Count(members.Length, "member")}: stop "
                            + $"{(members.Length == 1 ? "it" : "them")} "
                            + $"first{StaticMembersHint(members)}");
                }

                var offsets = steps.ToDictionary(step => step.Partition, step => new Offset(step.To));
                await (isShare
                    ? context.Admin.AlterShareGroupOffsetsAsync(group, offsets, ct: context.Cancellation)
                    : context.Admin.AlterGroupOffsetsAsync(group, offsets, ct: context.Cancellation));
            }

            if (!context.Get(execute) && !context.IsJson && steps.Exists(step => step.From is not null))
            {
                await context.NoteAsync(TotalsOf(steps));
            }

            if (!context.IsJson)
            {
                var verb = members.Length == 1 ? "is" : "are";
                var condition = members.Length > 0 ? $", once its {MessageFormat.Count(members.Length, "member")} {verb} stopped" : "";
                context.Output.WriteLine(context.Get(execute)
                    ? $"group {group} was reset to:"
                    : $"group {group} would be reset to these offsets; --execute applies them{condition}:");
            }

            Print(context, steps);
        });
    }

    private static string TotalsOf(List<Step> steps)
    {
        return $"The group would read {Total(step => step.From - step.To)} again, and skip {Total(step => step.To - step.From)}.";

        string Total(Func<Step, long?> distance) => MessageFormat.Count(steps.Sum(step => Math.Max(0, distance(step) ?? 0)), "record");
    }

    private static void Print(CommandContext context, List<Step> steps)
    {
        var table = new TextTable("TOPIC", "PARTITION", "COMMITTED", "NEW");
        foreach (var step in steps) table.Add(step.Partition.Topic, step.Partition.Partition, step.From, step.To);
        context.List(
            table, steps,
            step => new JsonObject
            {
                ["topic"] = step.Partition.Topic,
                ["partition"] = step.Partition.Partition,
                ["committed"] = step.From,
                ["new"] = step.To,
            });
    }

    private static async Task<GroupDescription?> DescribeAsync(CommandContext context, string group)
    {
        try
        {
            return await context.Admin.DescribeGroupAsync(group, ct: context.Cancellation);
        }
        catch (GroupException none) when (none.Error == SessionError.GroupNotFound)
        {
            return null;
        }
    }

    /// <summary>Explains that static members block the reset even after they have stopped.</summary>
    private static string StaticMembersHint(GroupMember[] members)
    {
        var names = members.Where(member => member.InstanceId.Length > 0).Select(member => member.InstanceId).Order(StringComparer.Ordinal)
            .ToArray();
        return names.Length == 0
            ? ""
            : $". Static members count until their session times out, also when they are stopped: {string.Join(", ", names)}";
    }

    /// <summary>Changes only the partitions in which the group has passed a loss.</summary>
    private static async Task<List<Step>> PlanBeforeLossAsync(
        CommandContext context, string group, string[] topics, IReadOnlyDictionary<TopicPartition, CommittedOffset> committed)
    {
        var lostFrom = Alarm.ReusedOffsetsOf(Alarm.AllOf((await AlarmsCommand.ReadAsync(context)).Metrics));
        if (lostFrom.Count == 0)
        {
            throw new CliException($"no open alarm has the offset of a loss, so rewind '{group}' with --by or --timestamp");
        }

        return
        [
            .. from each in committed
               where topics.Contains(each.Key.Topic) && each.Value.Offset.Value > lostFrom.GetValueOrDefault(each.Key, long.MaxValue)
               orderby each.Key.Topic, each.Key.Partition
               select new Step(each.Key, each.Value.Offset.Value, lostFrom[each.Key]),
        ];
    }

    /// <summary>Partitions that do not respond are left unchanged.</summary>
    private static async Task<IEnumerable<Step>> PlanAsync(
        CommandContext context, string topic, ConsumeStart start, long? shift,
        IReadOnlyDictionary<TopicPartition, CommittedOffset> committed)
    {
        var info = await context.Admin.TopicAsync(topic, context.Cancellation);
        var ends = await context.Admin.AvailableOffsetsAsync(
            topic, [.. info.PartitionsWithLeader()], OffsetSpec.Latest, context.Cancellation);
        int[] partitions = [.. ends.Keys.Order()];
        foreach (var unresponsive in info.Numbers().Except(partitions))
        {
            await context.Io.WarnAsync($"{topic}/{unresponsive} does not respond: its offset is unchanged");
        }

        if (shift is not { } by)
        {
            var found = await start.FindAsync(context.Admin, topic, ends, context.Cancellation);
            return partitions.Select(number => StepTo(number, found[number]));
        }

        var starts = await context.Admin.OffsetsAsync(topic, partitions, OffsetSpec.Earliest, context.Cancellation);
        return partitions.Where(number => committed.ContainsKey(new(topic, number)))
            .Select(number => StepTo(number, Math.Clamp(committed[new(topic, number)].Offset.Value + by, starts[number], ends[number])));

        Step StepTo(int number, long offset) =>
            new(new(topic, number), committed.TryGetValue(new(topic, number), out var before) ? before.Offset.Value : null, offset);
    }
}
