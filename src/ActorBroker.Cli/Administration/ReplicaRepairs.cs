using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Administration;

/// <summary>What a repair does about damaged records of which it finds no copy. <c>Keep</c> leaves them damaged. <c>Accept</c> gives them
/// up if every other replica and the object store have answered. <c>Force</c> gives them up even if a copy may exist, or a transaction
/// marker may be among them. The numeric values are part of the wire protocol.</summary>
internal enum LossHandling : sbyte
{
    Keep = 0,
    Accept = 1,
    Force = 2,
}

/// <param name="First">The first offset of the damaged range. It is −1, like <paramref name="Last"/>, if the replica has not
/// answered.</param>
/// <param name="Result">One of the constants.</param>
internal sealed record RepairResult(TopicPartition Partition, NodeId Node, long First, long Last, string Result, string Detail)
{
    public const string Repaired = "repaired", Lost = "lost", Damaged = "damaged", Unknown = "unknown";

    /// <summary>Marks the parts of a repaired range as lost that another replica has given up, because there the repair has only copied the
    /// gap in the log.</summary>
    public IEnumerable<RepairResult> SplitAtLosses(IReadOnlyList<RepairResult> others)
    {
        var gap = others.Where(other => other.Result == Lost && other.Partition == Partition && other.First <= Last && First <= other.Last)
            .MinBy(other => other.First);
        if (Result != Repaired || gap is null) return [this];
        var lost = this with { First = Math.Max(First, gap.First), Last = Math.Min(Last, gap.Last), Result = Lost };
        RepairResult[] before = First < lost.First ? [this with { Last = lost.First - 1 }] : [];
        return [.. before, lost, .. lost.Last < Last ? (this with { First = lost.Last + 1 }).SplitAtLosses(others) : []];
    }
}

/// <summary>Has one node repair the known damage of its replicas.</summary>
internal static class ReplicaRepairs
{
    /// <summary>The share of the client's request timeout for which the node waits for repairs. The rest leaves the node time to send the
    /// results of the partitions that are done.</summary>
    private const double ServerTimeoutFraction = 0.8;

    public static async Task<RepairResult[]> RepairAsync(
        this BrokerAdmin admin, NodeId node, string topic, IReadOnlyList<int> partitions, LossHandling loss, CancellationToken ct)
    {
        var failure = $"Could not repair {topic} on node {node}";
        var request = new DeleteRecordsRequest
        {
            Repair = (sbyte)loss,
            TimeoutMs = (int)Math.Min(admin.Options.RequestTimeout.TotalMilliseconds * ServerTimeoutFraction, int.MaxValue),
            Topics = [new() { Name = topic, Partitions = [.. partitions.Select(PartitionOf)] }],
        };
        var response = await admin.Brokers.RetryAsync(failure, async end => await admin.Brokers.RequestAsync<DeleteRecordsResponse>(
            await admin.Brokers.ConnectToNodeAsync(node, end), request, end, mayTakeLong: true), timeout: null, ct);
        return [.. response.Topics.SelectMany(each => each.Partitions).SelectMany(each =>
        {
            var (name, error) = (new TopicPartition(topic, each.PartitionIndex), (ErrorCode)each.ErrorCode);
            if (error == ErrorCode.TopicAuthorizationFailed)
            {
                KafkaErrors.ThrowIf(each.ErrorCode, failure, "this client needs Delete on the topic");
            }

            return response.IsRepair && error == ErrorCode.None
                ? each.DamagedRanges.Select(range => new RepairResult(
                    name, node, range.FirstOffset, range.LastOffset, range.Result, range.Detail))
                : [new RepairResult(
                    name, node, -1, -1, RepairResult.Unknown, response.IsRepair ? DescribeError(error) : "it is no ActorBroker node")];
        })];
    }

    private static DeleteRecordsRequest.DeleteRecordsPartition PartitionOf(int number) => new() { PartitionIndex = number, Offset = 0 };

    private static string DescribeError(ErrorCode error) => error == ErrorCode.RequestTimedOut
        ? "its repair is still running; run this command again"
        : "the replica is not running; see `actorbroker doctor`";
}
