using ActorBroker.Cli.Administration;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Topics;

/// <summary>Implements <c>--wait</c> for reassignments.</summary>
internal static class ReassignmentWait
{
    private static readonly TimeSpan MetadataPropagationMax = TimeSpan.FromSeconds(2);

    /// <summary>Waits until none of the partitions is being reassigned.</summary>
    /// <param name="isAtTarget">Whether a partition has reached its target.</param>
    /// <returns>The partitions that have not, because their reassignment was cancelled or replaced.</returns>
    public static Task<PartitionDescription[]> UntilReassignedAsync(
        this CommandContext context, string topic, int[] partitions, Predicate<PartitionDescription> isAtTarget) =>
        WaitAsync(context, topic, partitions, isAtTarget).WithAdvice("the reassignment continues: see `actorbroker cluster describe`, "
            + $"or cancel it with `actorbroker topics reassign {topic} --cancel`");

    /// <summary><c>orders-1, orders-2</c></summary>
    public static string Names(string topic, IEnumerable<int> partitions) =>
        string.Join(", ", partitions.Select(partition => new TopicPartition(topic, partition)));

    private static async Task<PartitionDescription[]> WaitAsync(
        CommandContext context, string topic, int[] partitions, Predicate<PartitionDescription> isAtTarget)
    {
        var progress = new ReassignmentProgress(context);
        while ((await context.Admin.ReadReassignmentsAsync(TrashNames.IsHiddenName(topic), timeout: null, context.Cancellation))
            .Count(move => move.Partition.Topic == topic && partitions.Contains(move.Partition.Partition)) is > 0 and var left)
        {
            await progress.WaitAsync($"{MessageFormat.Count(left, "partition")} of {partitions.Length} still to move");
        }

        // The node that answers the Metadata request may lag behind the metadata leader and still show the old replicas.
        var propagation = new Backoff(context.Io.Clock, MetadataPropagationMax);
        PartitionDescription[] elsewhere;
        do
        {
            var now = await context.Admin.TopicAsync(topic, context.Cancellation);
            elsewhere = [.. now.Partitions.Where(partition => partitions.Contains(partition.Number) && !isAtTarget(partition))];
        }
        while (elsewhere.Length > 0 && await propagation.WaitAsync(context.Cancellation));

        return elsewhere;
    }
}
