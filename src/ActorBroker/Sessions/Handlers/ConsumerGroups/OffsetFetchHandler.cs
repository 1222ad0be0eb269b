using System.Collections.Immutable;
using ActorBroker.Groups;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Workarounds;

namespace ActorBroker.Sessions.Handlers.ConsumerGroups;

/// <summary>Returns committed offsets: of one group up to version 7, and of several from version 8.</summary>
internal sealed class OffsetFetchHandler() : RequestHandler<OffsetFetchRequest>(ApiKey.OffsetFetch)
{
    private const short FirstVersionWithTopicIds = 10;
    private const short FirstVersionWithManyGroups = 8;

    protected override void Handle(PendingRequest request, OffsetFetchRequest body)
    {
        var names = body.Groups.SelectMany(group => group.Topics ?? [], (_, topic) => topic.Name);
        UndeleteWait.Then(request, names.Concat((body.Topics ?? []).Select(topic => topic.Name)), () => Fetch(request, body));
    }

    private static void Fetch(PendingRequest request, OffsetFetchRequest body)
    {
        if (request.Header.Version >= FirstVersionWithManyGroups)
        {
            new BatchedGroups(request, body).Start();
            return;
        }

        ImmutableArray<TopicPartition>? wanted = body.Topics is { } topics
            ? [.. topics.SelectMany(topic => topic.PartitionIndexes.Select(partition => new TopicPartition(topic.Name, partition)))]
            : null;
        new GroupOperation<OffsetsFetched>(request, RespondOne, Refuse)
            .Send(new FetchOffsets(request.SubRequestId(0), body.GroupId, wanted) { IsStable = body.RequireStable });

        OffsetFetchResponse Refuse(GroupError error) => RefuseOne(wanted ?? [], error, PartitionError(request, body, error));
    }

    private static OffsetFetchResponse RespondOne(OffsetsFetched fetched)
    {
        var response = new OffsetFetchResponse { ErrorCode = (short)fetched.Error.ToErrorCode() };
        foreach (var topic in fetched.Offsets.GroupBy(offset => offset.Partition.Topic, StringComparer.Ordinal))
        {
            response.Topics.Add(new()
            {
                Name = topic.Key,
                Partitions = [.. topic.Select(offset => new OffsetFetchResponse.OffsetFetchResponsePartition
                {
                    PartitionIndex = offset.Partition.Partition,
                    ErrorCode = (short)(fetched.Unstable.Contains(offset.Partition) ? ErrorCode.UnstableOffsetCommit : ErrorCode.None),
                    CommittedOffset = fetched.Unstable.Contains(offset.Partition) ? -1 : offset.Offset?.Offset.Value ?? -1,
                    CommittedLeaderEpoch = offset.Offset?.Epoch.Value ?? -1,
                    Metadata = offset.Offset?.Metadata ?? "",
                })],
            });
        }

        return response;
    }

    /// <summary>The error of each partition when the whole group is refused.</summary>
    /// <remarks>Without an error on each partition, a client that reads only the partitions would conclude that nothing is committed.
    /// </remarks>
    private static ErrorCode PartitionError(PendingRequest request, OffsetFetchRequest body, GroupError error) =>
        ClientWorkarounds.OffsetFetchPartitionError(
            request.ClientSoftware, request.Header.Version, body.RequireStable, error.ToErrorCode());

    private static OffsetFetchResponse RefuseOne(ImmutableArray<TopicPartition> wanted, GroupError error, ErrorCode partitionError)
    {
        var response = RespondOne(new OffsetsFetched(default, error, [.. wanted.Select(partition => (partition, (CommittedOffset?)null))]));
        foreach (var partition in response.Topics.SelectMany(topic => topic.Partitions))
        {
            partition.ErrorCode = (short)partitionError;
        }

        return response;
    }

    private sealed class BatchedGroups(PendingRequest request, OffsetFetchRequest body) : ScatterGatherOperation(request)
    {
        private readonly OffsetFetchResponse _response = new();

        protected override IResponse Response => _response;

        public void Start()
        {
            foreach (var group in body.Groups)
            {
                var subRequest = _response.Groups.Count;
                var response = new OffsetFetchResponse.OffsetFetchResponseGroup { GroupId = group.GroupId };
                _response.Groups.Add(response);
                if (Request.Header.Version >= FirstVersionWithTopicIds)
                {
                    FindNames(group.Topics, response);
                }

                ImmutableArray<TopicPartition>? wanted = group.Topics is { } topics
                    ? [.. topics.SelectMany(topic => topic.PartitionIndexes.Select(partition => new TopicPartition(topic.Name, partition)))]
                    : null;
                SendSubRequest(subRequest, Request.Node.Groups,
                    new FetchOffsets(
                        Request.SubRequestId(subRequest), group.GroupId, wanted, group.MemberId ?? "",
                        group.MemberEpoch)
                    { IsStable = body.RequireStable });
            }

            RespondWhenAllReplied();
        }

        /// <summary>Resolves topic IDs to the names that the coordinator uses. Unknown IDs get their error here.</summary>
        private void FindNames(
            List<OffsetFetchRequest.OffsetFetchRequestTopics>? topics, OffsetFetchResponse.OffsetFetchResponseGroup response) =>
                topics?.RemoveAll(topic =>
        {
            if (Request.Node.Metadata.Current.Topic(topic.TopicId) is { } known)
            {
                topic.Name = known.Name;
                return false;
            }

            response.Topics.Add(Refused(topic, ErrorCode.UnknownTopicId));
            return true;
        });

        private static OffsetFetchResponse.OffsetFetchResponseTopics Refused(
            OffsetFetchRequest.OffsetFetchRequestTopics topic, ErrorCode error)
        {
            var partitions = topic.PartitionIndexes.Select(partition => new OffsetFetchResponse.OffsetFetchResponsePartitions
            {
                PartitionIndex = partition,
                CommittedOffset = -1,
                Metadata = "",
                ErrorCode = (short)error,
            });
            return new() { Name = topic.Name, TopicId = topic.TopicId, Partitions = [.. partitions] };
        }

        private void Refuse(int subRequest, GroupError error)
        {
            var response = _response.Groups[subRequest];
            response.ErrorCode = (short)error.ToErrorCode();
            response.Topics.AddRange(
                (body.Groups[subRequest].Topics ?? []).Select(topic => Refused(topic, PartitionError(Request, body, error))));
        }

        protected override void ApplyReply(int subRequest, IReply reply)
        {
            var response = _response.Groups[subRequest];
            if (reply is not OffsetsFetched fetched)
            {
                Refuse(subRequest, (reply as GroupRefused)?.Error ?? GroupError.CoordinatorNotAvailable);
                return;
            }

            response.ErrorCode = (short)fetched.Error.ToErrorCode();
            foreach (var (index, topic) in fetched.Offsets.GroupBy(offset => offset.Partition.Topic, StringComparer.Ordinal).Index())
            {
                // As in Kafka, these precede the unknown topic IDs.
                response.Topics.Insert(index, new()
                {
                    Name = topic.Key,
                    TopicId = Request.Node.Metadata.Current.Topic(topic.Key)?.Id ?? Guid.Empty,
                    Partitions = [.. topic.Select(offset => new OffsetFetchResponse.OffsetFetchResponsePartitions
                    {
                        PartitionIndex = offset.Partition.Partition,
                        ErrorCode = (short)(fetched.Unstable.Contains(offset.Partition) ? ErrorCode.UnstableOffsetCommit : ErrorCode.None),
                        CommittedOffset = fetched.Unstable.Contains(offset.Partition) ? -1 : offset.Offset?.Offset.Value ?? -1,
                        CommittedLeaderEpoch = offset.Offset?.Epoch.Value ?? -1,
                        Metadata = offset.Offset?.Metadata ?? "",
                    })],
                });
            }
        }

        protected override void ApplyTimeout(int subRequest) => Refuse(subRequest, GroupError.CoordinatorNotAvailable);
    }
}
