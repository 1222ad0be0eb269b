using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Transactions;

namespace ActorBroker.Sessions.Handlers.Transactional;

/// <summary>Describes transactional IDs that this node coordinates.</summary>
internal sealed class DescribeTransactionsHandler() : RequestHandler<DescribeTransactionsRequest>(ApiKey.DescribeTransactions)
{
    protected override void Handle(PendingRequest request, DescribeTransactionsRequest body) => new Operation(request).Start(body);

    private sealed class Operation(PendingRequest request) : ScatterGatherOperation(request)
    {
        private readonly DescribeTransactionsResponse _response = new();

        protected override IResponse Response => _response;

        public void Start(DescribeTransactionsRequest body)
        {
            foreach (var id in body.TransactionalIds)
            {
                var subRequest = _response.TransactionStates.Count;
                _response.TransactionStates.Add(new() { TransactionalId = id });
                SendSubRequest(subRequest, Request.Node.Transactions, new DescribeTransaction(Request.SubRequestId(subRequest), id));
            }

            RespondWhenAllReplied();
        }

        protected override void ApplyReply(int subRequest, IReply reply)
        {
            var state = _response.TransactionStates[subRequest];
            if (reply is not TransactionDescribed { Error: TransactionError.None } described)
            {
                var error = reply switch
                {
                    TransactionResponded responded => responded.Error,
                    TransactionDescribed refused => refused.Error,
                    _ => TransactionError.CoordinatorNotAvailable,
                };
                state.ErrorCode = (short)error.ToErrorCode();
                return;
            }

            state.TransactionState = described.Status.ToString();
            state.TransactionTimeoutMs = (int)described.Timeout.TotalMilliseconds;
            (state.TransactionStartTimeMs, state.ProducerId, state.ProducerEpoch) =
                (described.StartedAt, described.ProducerId, described.ProducerEpoch);
            foreach (var topic in described.Partitions.GroupBy(partition => partition.Topic, StringComparer.Ordinal))
            {
                state.Topics.Add(new() { Topic = topic.Key, Partitions = [.. topic.Select(partition => partition.Partition)] });
            }
        }

        protected override void ApplyTimeout(int subRequest) =>
            _response.TransactionStates[subRequest].ErrorCode = (short)ErrorCode.CoordinatorNotAvailable;
    }
}
