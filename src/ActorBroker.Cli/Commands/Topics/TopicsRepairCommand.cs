using System.CommandLine;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Topics;

/// <summary><c>topics repair TOPIC</c></summary>
internal static class TopicsRepairCommand
{
    public static Command Create(CliIo io)
    {
        var name = new Argument<string>("TOPIC") { Description = "The topic." };
        var partition = OptionFactory.Number("--partition", "Only this partition; otherwise all.", "N", 0, int.MaxValue);
        var accept = OptionFactory.Flag(
            "--accept-loss", "Give up damaged records of which no copy is left. Consumers then skip their offsets.");
        var force = OptionFactory.Flag(
            "--force", "With --accept-loss: also if a copy may exist elsewhere, or a transaction marker may be lost.");
        return new Command("repair", "Retry the repair of known damage, and show the result.") { name, partition, accept, force }
            .WithAction(io, async context =>
        {
            if (context.Get(force) && !context.Get(accept)) throw new UsageException("--force needs --accept-loss");
            var topic = await context.Admin.TopicAsync(context.Get(name), context.Cancellation);
            var chosen = topic.Partitions.Where(each => each.Number == (context.Get(partition) ?? each.Number)).ToArray();
            if (chosen.Length == 0)
            {
                throw new CliException(
                    $"{topic.Name} has no partition {context.Get(partition)}; it has 0 to {topic.Partitions.Length - 1}");
            }

            var loss = context.Get(force) ? LossHandling.Force : context.Get(accept) ? LossHandling.Accept : LossHandling.Keep;
            var results = await RepairAsync(context, topic.Name, chosen, loss);
            Print(context, topic.Name, results);
            if (!context.IsJson && results.Exists(each => each.Result == RepairResult.Lost))
            {
                context.Output.WriteAdvice(
                    $"That was the known damage. `actorbroker cluster scrub {topic.Name} --decode` checks all records.");
            }

            await context.Output.FlushAsync(context.Cancellation);
            if (Remedy(results, loss) is { } remedy) throw new CliException(remedy);
        });
    }

    /// <summary>Repairs one node at a time, so that if damaged records are given up, all replicas of a partition lose the same
    /// ones.</summary>
    private static async Task<List<RepairResult>> RepairAsync(
        CommandContext context, string topic, PartitionDescription[] partitions, LossHandling loss)
    {
        List<RepairResult> results = [];
        var replicas = partitions.SelectMany(partition => partition.Replicas, (partition, node) => (Partition: partition, Node: node));
        foreach (var onNode in replicas.GroupBy(each => each.Node, each => each.Partition).OrderBy(each => each.Key.Value))
        {
            var isOffline = onNode.ToLookup(partition => partition.Offline.Contains(onNode.Key), partition => partition.Number);
            results.AddRange(isOffline[true].Select(
                number => new RepairResult(new TopicPartition(topic, number), onNode.Key, -1, -1, RepairResult.Unknown, "it is offline")));
            if (isOffline.Contains(false))
            {
                var found = await context.Admin.RepairAsync(onNode.Key, topic, [.. isOffline[false]], loss, context.Cancellation);
                results.AddRange([.. found.SelectMany(each => each.SplitAtLosses([.. results, .. found]))]);
            }
        }

        return [.. results.OrderBy(each => each.Partition.Partition).ThenBy(each => each.First).ThenBy(each => each.Node.Value)];
    }

    private static void Print(CommandContext context, string topic, List<RepairResult> results)
    {
        if (results.Count == 0 && !context.IsJson)
        {
            context.Report($"no damage is known in {topic}; `actorbroker cluster scrub {topic} --decode` checks all its records", []);
            return;
        }

        var table = new TextTable("PARTITION", "NODE", "OFFSETS", "RESULT", "DETAIL");
        foreach (var each in results)
        {
            table.Add(each.Partition, each.Node, each.First < 0 ? "-" : $"{each.First}..{each.Last}", each.Result, each.Detail);
        }

        context.List(table, results, each => new()
        {
            ["topic"] = each.Partition.Topic,
            ["partition"] = each.Partition.Partition,
            ["node"] = each.Node.Value,
            ["firstOffset"] = each.First < 0 ? null : each.First,
            ["lastOffset"] = each.First < 0 ? null : each.Last,
            ["result"] = each.Result,
            ["detail"] = each.Detail,
        });
    }

    private static string? Remedy(List<RepairResult> results, LossHandling loss)
    {
        if (results.Find(result => result.Result == RepairResult.Damaged) is { } damaged)
        {
            return $"offsets {damaged.First}..{damaged.Last} of {damaged.Partition} are still damaged. " + loss switch
            {
                LossHandling.Keep =>
                    "Bring back a replica or a file that has them and restart its node, or give them up with --accept-loss",
                LossHandling.Accept => "Bring back a copy, or give them up despite the details above with --accept-loss --force",
                _ => "Fix the cause that is shown, and run this command again",
            };
        }

        return loss != LossHandling.Force && results.Find(result => result.Result == RepairResult.Unknown) is { } unknown
            ? $"the replica of {unknown.Partition} on node {unknown.Node} was not checked: {unknown.Detail}"
            : null;
    }
}
