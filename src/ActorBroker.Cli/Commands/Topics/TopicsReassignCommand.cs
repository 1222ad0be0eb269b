using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Topics;

/// <summary><c>topics reassign TOPIC[-PARTITION]</c></summary>
internal static class TopicsReassignCommand
{
    public static Command Create(CliIo io)
    {
        var name = new Argument<string>("TOPIC[-PARTITION]") { Description = "A topic, or one partition of it." };
        var one = OptionFactory.Number(
            "--partition", "Only this partition; use it when TOPIC-PARTITION is also a topic's name.", "N", 0, int.MaxValue);
        var to = OptionFactory.Nodes("--to", "Target nodes, one per replica. The first is the preferred leader.");
        var cancel = OptionFactory.Flag("--cancel", "Cancel reassignments and return to automatic placement.");
        var wait = OptionFactory.Flag("--wait", "Wait until the reassignment completes.");
        return new Command("reassign", "Reassign partitions to other nodes.") { name, one, to, cancel, wait }.WithAction(
            io, async context =>
        {
            var nodes = context.Get(to) is [_, ..] given ? given : null;    // an option that is not given yields an empty list
            if (nodes is null == !context.Get(cancel)) throw new UsageException("no target: give --to NODE, or --cancel");
            if (context.Get(cancel) && context.Get(wait)) throw new UsageException("there is nothing to wait for: give --cancel or --wait");
            if (await context.Admin.ListReassignmentsAsync(ct: context.Cancellation).IfSupportedAsync() is null)
            {
                throw new CliException("this broker does not support partition reassignment");
            }

            var (topic, partitions, hint) = await FindAsync(context, context.Get(name), (int?)context.Get(one));
            var chosen = nodes is not null
                ? await ReassignAsync(context, topic, partitions, nodes, context.Get(wait))
                : await CancelAsync(context, topic, partitions);
            var json = new JsonObject
            {
                ["topic"] = topic,
                ["partitions"] = chosen.ToJson(),
                [nodes is null ? "cancelled" : "to"] = nodes is null ? true : nodes is [var only] ? only.Value : nodes.ToJson(),
            };
            context.Report(DescribeOutcome(topic, chosen, nodes, context.Get(wait)) + hint, json);
        });
    }

    private static string DescribeOutcome(string topic, int[] partitions, NodeId[]? nodes, bool isDone)
    {
        var names = ReassignmentWait.Names(topic, partitions);
        return nodes is null ? $"returned to automatic placement: {names}"
            : partitions.Length == 0 ? $"all of it is on {MessageFormat.Nodes(nodes)} already"
            : $"{(isDone ? "moved" : "moving")} to {MessageFormat.Nodes(nodes)}: {names}";
    }

    /// <summary>Resolves a name to the topic of that name if it exists, and otherwise to a partition.</summary>
    /// <param name="wanted">The value of <c>--partition</c>.</param>
    /// <returns>The hint explains how to select the partition if the name is ambiguous, and is empty otherwise.</returns>
    private static async Task<(string Topic, IReadOnlyList<PartitionDescription> Partitions, string Hint)> FindAsync(
        CommandContext context, string name, int? wanted)
    {
        var topics = await context.Admin.ListTopicsWithHiddenAsync(context.Cancellation);
        var dash = name.LastIndexOf('-');
        var number = -1;
        var isPartition = wanted is null && dash > 0
            && int.TryParse(name.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out number);
        var other = isPartition ? topics.FirstOrDefault(topic => topic.Name == name[..dash]) : null;
        if (topics.FirstOrDefault(topic => topic.Name == name) is { } whole)
        {
            return wanted is { } chosen ? (name, [RequirePartition(whole, chosen)], "")
                : (name, whole.Partitions, other is null || number >= other.Partitions.Length
                    ? ""
                    : $"; for partition {number} of topic {other.Name} say `{other.Name} --partition {number}`");
        }

        return other is not null
            ? (other.Name, [RequirePartition(other, number)], "")
            : throw new CliException($"topic '{name}' does not exist: see `actorbroker topics list`");
    }

    private static PartitionDescription RequirePartition(TopicDescription topic, int number) =>
        topic.Partitions.FirstOrDefault(partition => partition.Number == number)
        ?? throw new CliException($"topic '{topic.Name}' has no partition {number}: it has {topic.Partitions.Length}");

    private static async Task<int[]> ReassignAsync(
        CommandContext context, string topic, IReadOnlyList<PartitionDescription> partitions, NodeId[] nodes, bool mustWait)
    {
        if (partitions.FirstOrDefault(partition => partition.Replicas.Length != nodes.Length) is { } other)
        {
            throw new CliException(
                $"{topic}-{other.Number} has {MessageFormat.Count(other.Replicas.Length, "replica")}, and --to names "
                    + $"{MessageFormat.Count(nodes.Length, "node")}: "
                + $"name as many, or change the number with `actorbroker topics alter {topic} --replication-factor {nodes.Length}`");
        }

        var chosen = partitions.Where(partition => !partition.Replicas.SequenceEqual(nodes)).Select(partition => partition.Number)
            .ToArray();
        // The request includes the partitions that are already on these nodes, so that automatic placement no longer moves them either.
        await context.Admin.ReassignPartitionsAsync(Names(topic, partitions), nodes, ct: context.Cancellation);
        if (mustWait && chosen.Length > 0)
        {
            var elsewhere = await context.UntilReassignedAsync(
                topic, chosen, partition => Array.TrueForAll(nodes, node => partition.Replicas.Contains(node)));
            if (elsewhere.Length > 0)
            {
                throw new CliException(
                    $"not moved to {MessageFormat.Nodes(nodes)}: "
                        + $"{ReassignmentWait.Names(topic, elsewhere.Select(partition => partition.Number))}; "
                        + "the reassignment was cancelled");
            }
        }

        return chosen;
    }

    private static async Task<int[]> CancelAsync(CommandContext context, string topic, IReadOnlyList<PartitionDescription> partitions)
    {
        var freed = await context.Admin.CancelReassignmentsAsync(Names(topic, partitions), ct: context.Cancellation);
        return freed.Count > 0
            ? [.. freed.Select(partition => partition.Partition)]
            : throw new CliException(
                $"topic '{topic}' has no reassignment in progress and no manual placement: see `actorbroker cluster describe`");
    }

    private static TopicPartition[] Names(string topic, IEnumerable<PartitionDescription> partitions) =>
        [.. partitions.Select(partition => new TopicPartition(topic, partition.Number))];
}
