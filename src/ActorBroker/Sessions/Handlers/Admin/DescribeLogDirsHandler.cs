using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using FolderResult = ActorBroker.Kafka.Messages.DescribeLogDirsResponse.DescribeLogDirsResult;
using TopicResult = ActorBroker.Kafka.Messages.DescribeLogDirsResponse.DescribeLogDirsTopic;

namespace ActorBroker.Sessions.Handlers.Admin;

/// <summary>Reports the size of each local replica and the free disk space (KIP-113, KIP-827). A failed partition is listed as a separate
/// log directory with an error.</summary>
internal sealed class DescribeLogDirsHandler() : RequestHandler<DescribeLogDirsRequest>(ApiKey.DescribeLogDirs)
{
    protected override void Handle(PendingRequest request, DescribeLogDirsRequest body) => new Operation(request).Start(body);

    private sealed class Operation(PendingRequest request) : ScatterGatherOperation(request)
    {
        /// <summary>The sub-request number of the disk measurement; partitions are numbered from 1.</summary>
        private const int Disk = 0;

        private readonly DescribeLogDirsResponse _response = new();
        private readonly FolderResult _folder = new() { LogDir = request.Node.Storage.DataFolder };
        private readonly SortedDictionary<string, TopicResult> _topics = new(StringComparer.Ordinal);
        private readonly List<TopicPartition> _requested = [];

        protected override IResponse Response => _response;

        public void Start(DescribeLogDirsRequest body)
        {
            _response.Results.Add(_folder);
            SendSubRequest(Disk, Request.Node.Host, new MeasureDisk(Request.SubRequestId(Disk)));
            var routes = Request.Node.Partitions.Routes;
            if (body.Topics is null)
            {
                foreach (var (name, route) in routes)
                {
                    Measure(name, route);
                }
            }
            else
            {
                foreach (var name in body.Topics.SelectMany(
                    topic => topic.Partitions.Select(number => new TopicPartition(topic.Topic, number))).Distinct())
                {
                    if (routes.TryGetValue(name, out var route))
                    {
                        Measure(name, route);
                    }
                }
            }

            RespondWhenAllReplied();
        }

        protected override void ApplyReply(int subRequest, IReply reply)
        {
            if (reply is DiskMeasured disk)
            {
                (_folder.TotalBytes, _folder.UsableBytes) = (disk.Total, disk.Usable);
                _folder.ErrorCode = (short)(disk.HasFailed ? ErrorCode.KafkaStorageError : ErrorCode.None);
            }
            else if (reply is LogMeasured log)
            {
                var (topic, number) = _requested[subRequest - 1];
                if (!_topics.TryGetValue(topic, out var response))
                {
                    _topics.Add(topic, response = new TopicResult { Name = topic });
                }

                // A replica never ends before its own high watermark, so its lag is 0. With one log directory there are no future replicas.
                response.Partitions.Add(new() { PartitionIndex = number, PartitionSize = log.Bytes, OffsetLag = 0, IsFutureKey = false });
            }
        }

        /// <summary>Sub-requests that time out are omitted.</summary>
        protected override void ApplyTimeout(int subRequest)
        {
        }

        protected override void Finish()
        {
            foreach (var topic in _topics.Values)
            {
                topic.Partitions.Sort((one, other) => one.PartitionIndex.CompareTo(other.PartitionIndex));
                _folder.Topics.Add(topic);
            }

            base.Finish();
        }

        private void Measure(TopicPartition name, PartitionRoute route)
        {
            if (route.IsOffline)
            {
                var folder = Request.Node.Storage.FolderOf(Request.Node.Metadata.Current.StoredNameOf(name));
                _response.Results.Add(new FolderResult { LogDir = folder, ErrorCode = (short)ErrorCode.KafkaStorageError });
                return;
            }

            _requested.Add(name);
            SendSubRequest(_requested.Count, route.Actor, new MeasureLog(Request.SubRequestId(_requested.Count)));
        }
    }
}
