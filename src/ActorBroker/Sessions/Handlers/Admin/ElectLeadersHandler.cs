using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using PartitionResult = ActorBroker.Kafka.Messages.ElectLeadersResponse.PartitionResultData;

namespace ActorBroker.Sessions.Handlers.Admin;

/// <summary>Runs preferred leader elections (KIP-183), and unclean elections among the remaining replicas when the majority is lost
/// (KIP-460). Raft handles all other elections.</summary>
internal sealed class ElectLeadersHandler() : RequestHandler<ElectLeadersRequest>(ApiKey.ElectLeaders)
{
    private const sbyte Preferred = 0;
    private const sbyte Unclean = 1;

    protected override void Handle(PendingRequest request, ElectLeadersRequest body) => new Operation(request).Start(body);

    /// <summary>The result for a partition that gets no election, or null if it needs one.</summary>
    private static PartitionResult? ResultWithoutElection(ClusterImage image, TopicPartition name, bool isPreferred)
    {
        var (error, message) = image.WithHidden.Partition(name) is not { } partition
            ? (ErrorCode.UnknownTopicOrPartition, "there is no such partition")
            : isPreferred ? PreferredElectionResult(image, partition)
            : image.LeaderOf(partition) is var leader && leader != NodeId.None && partition.HasMajority(image.IsOnline)
                ? (ErrorCode.ElectionNotNeeded, $"node {leader} leads it")
            : (ErrorCode.None, "");
        return error == ErrorCode.None
            ? null
            : new PartitionResult { PartitionId = name.Partition, ErrorCode = (short)error, ErrorMessage = message };
    }

    private static (ErrorCode Error, string Message) PreferredElectionResult(ClusterImage image, PartitionImage partition)
    {
        var preferred = image.PreferredLeaderOf(partition);
        if (image.IsOnline(preferred) && image.LeaderOf(partition) == NodeId.None)
        {
            return (ErrorCode.PreferredLeaderNotAvailable, partition.MayHaveLostRecords
                ? "it may have lost committed records, and stays offline until the loss is accepted (--accept-loss)"
                : "it is offline until most of its replicas have elected a leader");
        }

        return !image.IsOnline(preferred)
            ? (ErrorCode.PreferredLeaderNotAvailable, $"its preferred leader is node {preferred}, which is offline")
            : partition.Leader == preferred ? (ErrorCode.ElectionNotNeeded, "its preferred leader is already the leader")
            : !image.IsInSync(partition, preferred)
            ? (ErrorCode.PreferredLeaderNotAvailable, $"its preferred leader, node {preferred}, lags behind")
            : (ErrorCode.None, "");
    }

    private sealed class Operation(PendingRequest request) : ScatterGatherOperation(request)
    {
        private const int AwaitLeader = 1;
        private readonly ElectLeadersResponse _response = new();

        /// <summary>The result of each partition in the election command that is sent to the controller, in the command's order.</summary>
        private readonly List<PartitionResult> _submitted = [];
        private ElectLeadersRequest? _postponed;

        protected override IResponse Response => _response;

        public void Start(ElectLeadersRequest body)
        {
            if (body.ElectionType is not (Preferred or Unclean))
            {
                _response.ErrorCode = (short)ErrorCode.InvalidRequest;
                Request.LogRejection($"there is no election of type {body.ElectionType}");
                Request.Reply(_response);
                return;
            }

            UseTimeout(body.TimeoutMs);
            if (Request.Node.Metadata.Leader == NodeId.None)
            {
                // Without a metadata leader the image may be stale. The DescribeQuorum reply arrives when it is current again.
                _postponed = body;
                SendSubRequest(AwaitLeader, Request.Node.Metadata.Controller, new DescribeQuorum(Request.SubRequestId(AwaitLeader)));
            }
            else
            {
                Elect(body);
            }

            RespondWhenAllReplied();
        }

        private void Elect(ElectLeadersRequest body)
        {
            var isPreferred = body.ElectionType == Preferred;
            var elected = SelectForElection(Request.Node.Metadata.Current, body.TopicPartitions, isPreferred);
            if (elected.Count > 0)
            {
                SendSubRequest(0, Request.Node.Metadata.Controller, isPreferred
                    ? new ElectPreferred(Request.SubRequestId(0), [.. elected])
                    : new ElectRemaining(Request.SubRequestId(0), [.. elected]));
            }
        }

        protected override void ApplyReply(int subRequest, IReply reply)
        {
            if (reply is QuorumDescribed)
            {
                Elect(_postponed!);
            }
            else if (reply is MovesPlanned { Refusals: var refusals })
            {
                Check.That(refusals.Length == _submitted.Count);
                for (var i = 0; i < _submitted.Count; i++)
                {
                    (_submitted[i].ErrorCode, _submitted[i].ErrorMessage) = refusals[i] is { } refusal
                        ? ((short)refusal.Error.ToErrorCode(), refusal.Message)
                        : ((short)0, null);
                }
            }
            else if (reply is ControllerRefused refused)
            {
                RefuseAll(refused.Error.ToErrorCode(), refused.Message);
            }
        }

        protected override void ApplyTimeout(int subRequest) =>
            RefuseAll(ErrorCode.RequestTimedOut, "timed out waiting for the result of the election");

        /// <summary>Fills in the results of partitions that get no election.</summary>
        /// <returns>The partitions that need one.</returns>
        private List<TopicPartition> SelectForElection(
            ClusterImage image, List<ElectLeadersRequest.TopicPartitionsData>? chosen, bool isPreferred)
        {
            List<TopicPartition> elected = [];
            var names = chosen?.Select(topic => (topic.Topic, Partitions: topic.Partitions.Distinct()))
                ?? image.Topics.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal)
                    .Select(topic => (topic.Name, topic.Partitions.Select(partition => partition.Number)));
            foreach (var (topic, partitions) in names)
            {
                List<PartitionResult> results = [];
                foreach (var number in partitions)
                {
                    var name = new TopicPartition(topic, number);
                    var response = ResultWithoutElection(image, name, isPreferred);
                    if (response is null)
                    {
                        response = new PartitionResult { PartitionId = number };
                        _submitted.Add(response);
                        elected.Add(name);
                    }
                    else if (chosen is null && response.ErrorCode == (short)ErrorCode.ElectionNotNeeded)
                    {
                        continue;    // Kafka omits these when the request names no partitions
                    }

                    results.Add(response);
                }

                if (results.Count > 0)
                {
                    _response.ReplicaElectionResults.Add(new() { Topic = topic, PartitionResult = results });
                }
            }

            return elected;
        }

        private void RefuseAll(ErrorCode error, string message)
        {
            if (_submitted.Count == 0)
            {
                _response.ErrorCode = (short)error;
            }

            foreach (var response in _submitted)
            {
                (response.ErrorCode, response.ErrorMessage) = ((short)error, message);
            }
        }
    }
}
