using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Groups;
using ActorBroker.Groups.Consumers;
using ActorBroker.Groups.Sharing;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Sessions.Handlers.ConsumerGroups;
using ActorBroker.Sessions.Handlers.Records;
using ActorBroker.Shares;

namespace ActorBroker.Sessions.Sharing;

/// <summary>Returns share groups' start offsets from their coordinators, and computes the lag with the partitions' leaders.</summary>
internal sealed class DescribeShareGroupOffsetsHandler()
    : RequestHandler<DescribeShareGroupOffsetsRequest>(ApiKey.DescribeShareGroupOffsets)
{
    private const short FirstVersionWithLag = 1;

    protected override void Handle(PendingRequest request, DescribeShareGroupOffsetsRequest body) =>
        new Call(request, [.. body.Groups.DistinctBy(group => group.GroupId)]).Start();

    /// <summary>The parts are the groups, followed by the lookups of log ends.</summary>
    private sealed class Call(PendingRequest request, DescribeShareGroupOffsetsRequest.GroupData[] groups) : GatherCall(request)
    {
        private readonly DescribeShareGroupOffsetsResponse _response = new();
        private readonly List<Started[]> _lookups = [];

        protected override IResponse Response => _response;

        public void Start()
        {
            foreach (var (part, group) in groups.Index())
            {
                _response.Groups.Add(new() { GroupId = group.GroupId });
                Ask(part, Request.Node.Groups, new DescribeShareGroup(Request.Part(part), group.GroupId));
            }

            RespondWhenAllReplied();
        }

        protected override void Take(int part, IReply reply)
        {
            if (reply is EndsLookedUp found)
            {
                foreach (var (started, end) in _lookups[part - groups.Length].Zip(found.Ends))
                {
                    started.Data.Lag = end < 0 ? -1 : Math.Max(0, end - started.Progress);
                }
            }
            else if (reply is GroupRefused { Error: not GroupError.GroupNotFound } refused)
            {
                _response.Groups[part].ErrorCode = (short)refused.Error.ToErrorCode();
            }
            else
            {
                Describe(part, (reply as ShareGroupDescribed)?.Offsets ?? ImmutableDictionary<GroupPartition, StoredShare>.Empty);
            }
        }

        protected override void TimedOut(int part)
        {
            if (part < groups.Length)
            {
                _response.Groups[part].ErrorCode = (short)ErrorCode.CoordinatorNotAvailable;
            }
        }

        private void Describe(int part, ImmutableDictionary<GroupPartition, StoredShare> offsets)
        {
            var image = Request.Node.Metadata.Current;
            var wanted = groups[part].Topics?.Select(topic => (Name: topic.TopicName, Numbers: topic.Partitions))
                ?? PartitionSet.Of(offsets.Keys).ByTopic().Select(topic => (Name: image.Topic(topic.TopicId)?.Name ?? "", topic.Numbers))
                    .Where(topic => topic.Name.Length > 0 && MayDescribe(topic.Name));
            foreach (var (name, numbers) in wanted)
            {
                var error = MayDescribe(name) ? ErrorCode.None : ErrorCode.TopicAuthorizationFailed;
                var topic = error == ErrorCode.None ? image.Topic(name) : null;
                var described = new DescribeShareGroupOffsetsResponse.TopicData { TopicName = name, TopicId = topic?.Id ?? Guid.Empty };
                _response.Groups[part].Topics.Add(described);
                List<Started> started = [];
                foreach (var number in numbers)
                {
                    var stored = offsets.GetValueOrDefault(new GroupPartition(described.TopicId, number));
                    described.Partitions.Add(new()
                    {
                        PartitionIndex = number,
                        StartOffset = stored?.State.Start ?? -1,
                        LeaderEpoch = stored?.LeaderEpoch ?? 0,
                        ErrorCode = (short)error,
                    });
                    if (stored?.State.Start >= 0 && topic?.Partition(number) is not null && Request.Header.Version >= FirstVersionWithLag)
                    {
                        started.Add(new Started(described.Partitions[^1], stored.State.Progress));
                    }
                }

                LookUp(image, topic!, started);
            }
        }

        private void LookUp(ClusterImage image, TopicImage topic, List<Started> partitions)
        {
            foreach (var led in partitions.GroupBy(each =>
                CurrentLeaders.Of(Request.Node, image, topic, topic.Partitions[each.Data.PartitionIndex]).Leader))
            {
                var part = groups.Length + _lookups.Count;
                _lookups.Add([.. led]);
                int[] numbers = [.. led.Select(each => each.Data.PartitionIndex)];
                Ask(part, Request.Node.Shares, new LookUpEnds(Request.Part(part), led.Key, topic.Id, numbers));
            }
        }

        private bool MayDescribe(string topic) =>
            Request.Authentication.Permissions.Allows(AccessOperation.Describe, ResourceKind.Topic, topic);
    }

    private sealed record Started(DescribeShareGroupOffsetsResponse.PartitionData Data, long Progress);
}
