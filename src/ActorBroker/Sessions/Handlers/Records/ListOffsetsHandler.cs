using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;

namespace ActorBroker.Sessions.Handlers.Records;

/// <summary>Looks up offsets: earliest, latest or by timestamp.</summary>
internal sealed class ListOffsetsHandler() : RequestHandler<ListOffsetsRequest>(ApiKey.ListOffsets)
{
    private const long Latest = -1;
    private const long Earliest = -2;
    private const long MaxTimestamp = -3;
    private const long EarliestLocal = -4;
    private const long LastTiered = -5;
    private const long EarliestPendingUpload = -6;

    protected override void Handle(PendingRequest request, ListOffsetsRequest body) => new Call(request).Start(body);

    private static OffsetQuestion? QuestionFor(long timestamp) => timestamp switch
    {
        >= 0 => OffsetQuestion.AtTimestamp,
        Latest => OffsetQuestion.Latest,
        Earliest => OffsetQuestion.Earliest,
        MaxTimestamp => OffsetQuestion.MaxTimestamp,
        EarliestLocal => OffsetQuestion.EarliestLocal,
        LastTiered => OffsetQuestion.LastTiered,
        EarliestPendingUpload => OffsetQuestion.EarliestPendingUpload,
        _ => null,
    };

    private sealed class Call(PendingRequest request) : GatherCall(request)
    {
        private readonly List<ListOffsetsResponse.ListOffsetsPartitionResponse> _answers = [];
        private readonly ListOffsetsResponse _response = new();

        protected override IResponse Response => _response;

        public void Start(ListOffsetsRequest body)
        {
            foreach (var topic in body.Topics)
            {
                var topicAnswer = new ListOffsetsResponse.ListOffsetsTopicResponse { Name = topic.Name };
                _response.Topics.Add(topicAnswer);
                foreach (var partition in topic.Partitions)
                {
                    var answer = new ListOffsetsResponse.ListOffsetsPartitionResponse { PartitionIndex = partition.PartitionIndex };
                    topicAnswer.Partitions.Add(answer);
                    _answers.Add(answer);
                    AskFor(new TopicPartition(topic.Name, partition.PartitionIndex), partition, answer, body);
                }
            }

            AnswerWhenAllReplied();
        }

        protected override void Take(int part, IReply reply)
        {
            var answer = _answers[part];
            if (reply is OffsetFound found)
            {
                answer.Offset = found.Offset.Value;
                answer.Timestamp = found.Timestamp;
                answer.LeaderEpoch = found.Epoch.Value;
            }
            else if (reply is FetchRefused refused)
            {
                answer.ErrorCode = (short)refused.Error.ToErrorCode();
            }
        }

        protected override void TimedOut(int part) => _answers[part].ErrorCode = (short)ErrorCode.RequestTimedOut;

        private void AskFor(
            TopicPartition name, ListOffsetsRequest.ListOffsetsPartition wanted, ListOffsetsResponse.ListOffsetsPartitionResponse answer,
            ListOffsetsRequest body)
        {
            if (Request.Node.Partitions.FindLeader(name) is not { ServesReaders: true } route)
            {
                answer.ErrorCode = (short)MissingRoute.ErrorFor(Request.Node, name);
                return;
            }

            if (QuestionFor(wanted.Timestamp) is not { } question)
            {
                answer.ErrorCode = (short)ErrorCode.InvalidRequest;
                Request.TellRefusal($"{name}: unsupported timestamp {wanted.Timestamp}");
                return;
            }

            var part = _answers.Count - 1;
            Ask(part, route.Actor, new FindOffset(Request.Part(part), question, wanted.Timestamp, new LeaderEpoch(wanted.CurrentLeaderEpoch))
            {
                IsCommittedOnly = body.IsolationLevel == 1,
                ConfirmsLeader = body.ConfirmsLeader,
            });
        }
    }
}
