using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Administration;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Groups;

/// <summary><c>groups describe GROUP</c></summary>
internal static class GroupsDescribeCommand
{
    /// <param name="Member">The member that the partition is assigned to, or null.</param>
    private sealed record Row(PartitionProgress Progress, GroupMember? Member)
    {
        /// <summary>Otherwise it is only listed because the group reads other partitions of its topic.</summary>
        public bool HasCommitOrMember => Progress.Committed is not null || Member is not null;
    }

    public static Command Create(CliIo io)
    {
        var name = new Argument<string>("GROUP") { Description = "Name of the group." };
        return new Command("describe", "Show a group's members, assignments, committed offsets and lag.") { name }.WithAction(
            io, async context =>
        {
            var group = await context.Admin.DescribeGroupAsync(context.Get(name), ct: context.Cancellation);
            if (group.ProtocolType == ShareGroupAdmin.ProtocolType)
            {
                await ShareGroupReport.WriteAsync(context, group);
                return;
            }

            var committed = await context.Admin.GroupOffsetsAsync(group.GroupId, ct: context.Cancellation);
            if (group.State == "Dead" && committed.Count == 0)
            {
                throw new CliException($"group '{group.GroupId}' does not exist: see `actorbroker groups list`");
            }

            var rows = await RowsAsync(context, group, committed);
            if (context.IsJson) context.Json.Write(ToJson(group, rows));
            else WriteText(context.Output, group, rows);
        });
    }

    private static async Task<IReadOnlyList<Row>> RowsAsync(
        CommandContext context, GroupDescription group, IReadOnlyDictionary<TopicPartition, CommittedOffset> committed)
    {
        var readers = group.Members.SelectMany(member => member.Partitions, (member, partition) => (member, partition))
            .ToLookup(each => each.partition, each => each.member);
        List<Row> rows = [];
        foreach (var topic in committed.Keys.Union(readers.Select(each => each.Key)).GroupBy(partition => partition.Topic)
            .OrderBy(topic => topic.Key, StringComparer.Ordinal))
        {
            var (count, starts, ends) = await LogOffsetsAsync(context, topic.Key);
            foreach (var partition in PartitionProgress.WithWholeTopics(topic, _ => count).OrderBy(each => each.Partition))
            {
                var progress = new PartitionProgress(
                    partition,
                    committed.TryGetValue(partition, out var offset) ? offset.Offset.Value : null,
                    starts.TryGetValue(partition.Partition, out var start) ? start : null,
                    ends.TryGetValue(partition.Partition, out var end) ? end : null);
                rows.Add(new(progress, readers[partition].FirstOrDefault()));
            }
        }

        return rows;
    }

    /// <summary>The offsets of the partitions that respond.</summary>
    private static async Task<(int PartitionCount, IReadOnlyDictionary<int, long> Starts, IReadOnlyDictionary<int, long> Ends)>
        LogOffsetsAsync(CommandContext context, string topic)
    {
        var (admin, ct) = (context.Admin, context.Cancellation);
        try
        {
            var described = (await admin.DescribeTopicsAsync([topic], ct: ct))[0];
            var ends = await admin.AvailableOffsetsAsync(topic, [.. described.PartitionsWithLeader()], OffsetSpec.Latest, ct);
            return (described.Partitions.Length, await admin.AvailableOffsetsAsync(topic, [.. ends.Keys], OffsetSpec.Earliest, ct), ends);
        }
        catch (UnknownTopicOrPartitionException failure)
        {
            await context.Io.WarnAsync($"{ErrorText.Of(failure)}");   // deleted since: the commits outlive the topic
            return (0, new Dictionary<int, long>(), new Dictionary<int, long>());
        }
    }

    private static void WriteText(ByteOutput output, GroupDescription group, IReadOnlyList<Row> rows)
    {
        var assignor = group.ProtocolName.Length > 0 ? $", assignor {group.ProtocolName}" : "";
        output.WriteLine($"group {group.GroupId}: {group.State}, {MessageFormat.Count(group.Members.Length, "member")}{assignor}");
        if (rows.Count + group.Members.Length == 0) return;
        output.WriteLine();
        var table = new TextTable("TOPIC", "PARTITION", "COMMITTED", "END", "LAG", "MEMBER", "CLIENT", "HOST");
        foreach (var (at, member) in rows)
        {
            table.Add(
                at.Partition.Topic, at.Partition.Partition, (object?)at.Committed ?? "no commit", at.End,
                new ColouredCell(at.Unread, at.Unread > 0 ? TextStyle.Warning : TextStyle.Plain),
                Name(member), member?.ClientId, member?.ClientHost);
        }

        foreach (var idle in group.Members.Except(rows.Select(row => row.Member)))
        {
            table.Add(null, null, null, null, null, Name(idle), idle!.ClientId, idle.ClientHost);
        }

        table.WriteTo(output);
    }

    /// <summary>Prefers a static member's instance id, which the operator recognizes.</summary>
    private static string? Name(GroupMember? member) =>
        member is { InstanceId.Length: > 0 } ? $"{member.InstanceId} (static)" : member?.MemberId;

    private static JsonObject ToJson(GroupDescription group, IReadOnlyList<Row> rows) => new()
    {
        ["group"] = group.GroupId,
        ["state"] = group.State,
        ["assignor"] = group.ProtocolName,
        ["members"] = group.Members.ToJson(
            member => new JsonObject
            {
                ["member"] = member.MemberId,
                ["instance"] = member.InstanceId.Length > 0 ? member.InstanceId : null,
                ["client"] = member.ClientId,
                ["host"] = member.ClientHost,
            }),
        ["unread"] = PartitionProgress.UnreadOf(rows.Select(row => row.Progress)),
        ["offsets"] = rows.Where(row => row.HasCommitOrMember).ToJson(ToJson),
        // The partitions of the group's topics that have neither a commit nor a member.
        ["otherPartitions"] = rows.Where(row => !row.HasCommitOrMember).ToJson(ToJson),
    };

    private static JsonObject ToJson(Row row) => new()
    {
        ["topic"] = row.Progress.Partition.Topic,
        ["partition"] = row.Progress.Partition.Partition,
        ["committed"] = row.Progress.Committed,
        ["end"] = row.Progress.End,
        ["lag"] = row.Progress.Lag,
        ["unread"] = row.Progress.Unread,
        ["member"] = row.Member?.MemberId,
    };
}
