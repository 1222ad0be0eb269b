using ActorBroker.Cluster;
using ActorBroker.Delays;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Topics;

namespace ActorBroker.Sessions.Handlers.Records;

/// <summary>Handles Produce requests.</summary>
/// <remarks>Versions 0 to 2 carry unsupported record formats and get an error. They are still advertised, because librdkafka up to 2.11
/// stops compressing, or falls back to such a format, if the minimum version is above 0.</remarks>
internal sealed class ProduceHandler() : RequestHandler<ProduceRequest>(ApiKey.Produce)
{
    private const short FirstVersionWithBatches = 3;
    private const short FirstVersionWithZstd = 7;
    private const short FirstVersionWithAbortable = 11;

    /// <summary>Partitions become part of a transaction when they are written to (KIP-890).</summary>
    private const short FirstVersionThatJoins = 12;

    /// <summary>Produce path 2/8: validates each batch, and sends one <see cref="Append"/> per partition through its
    /// <see cref="PartitionRef"/>. Next: <see cref="PartitionActor.OnCommand"/>.</summary>
    protected override void Handle(PendingRequest request, ProduceRequest body)
    {
        request.Quotas.Spend(QuotaKey.ProducerByteRate, request.FrameBytes);
        var call = new Call(request, body);
        if (request.Header.Version < FirstVersionWithBatches)
        {
            call.RefuseAll(
                ErrorCode.UnsupportedVersion,
                $"it carries a record format from before Kafka 0.11, which is not kept; clients that speak version "
                    + $"{FirstVersionWithBatches} can write");
            return;
        }

        if (body.Acks is not (-1 or 0 or 1))
        {
            call.RefuseAll(ErrorCode.InvalidRequiredAcks, $"acks={body.Acks}; valid values are 0, 1 and -1 (all)");
            return;
        }

        call.Start();
    }

    /// <summary>One produce request in progress.</summary>
    private sealed class Call(PendingRequest request, ProduceRequest body) : GatherCall(request)
    {
        private readonly List<(SentBatch Sent, ProduceResponse.PartitionProduceResponse Response)> _parts = new(1);
        private readonly ProduceResponse _response = new();
        private HashSet<int>? _delayed;
        private string? _firstError;
        private string? _refusal;
        private int _recordErrorsLeft = BatchRefusal.RecordsMax;

        protected override IResponse Response => _response;

        public void Start()
        {
            foreach (var topic in body.TopicData)
            {
                var topicResponse = new ProduceResponse.TopicProduceResponse { Name = topic.Name };
                _response.Responses.Add(topicResponse);
                foreach (var partition in topic.PartitionData)
                {
                    var response = new ProduceResponse.PartitionProduceResponse { Index = partition.Index, BaseOffset = -1 };
                    topicResponse.PartitionResponses.Add(response);
                    if (partition.Copy is null)
                    {
                        Append(new TopicPartition(topic.Name, partition.Index), partition.Records, response);
                    }
                    else
                    {
                        Copy(new TopicPartition(topic.Name, partition.Index), partition, response);
                    }
                }
            }

            RespondWhenAllReplied(
                TimeSpan.FromMilliseconds(Math.Clamp(body.TimeoutMs, 1, Request.Node.Settings.RequestTimeout.TotalMilliseconds)));
        }

        public void RefuseAll(ErrorCode error, string message)
        {
            foreach (var topic in body.TopicData)
            {
                var topicResponse = new ProduceResponse.TopicProduceResponse { Name = topic.Name };
                _response.Responses.Add(topicResponse);
                foreach (var partition in topic.PartitionData)
                {
                    var response = new ProduceResponse.PartitionProduceResponse { Index = partition.Index, BaseOffset = -1 };
                    topicResponse.PartitionResponses.Add(response);
                    Refuse(response, error, topic.Name, message);
                }
            }

            Finish();
        }

        protected override void Take(int part, IReply reply)
        {
            var (sent, response) = _parts[part];
            if (reply is Appended && Request.Sequences.NeedsEpochBump(sent))
            {
                Refuse(response, ErrorCode.UnknownProducerId, sent.Partition.ToString(), ReusedSequence(sent));
            }
            else if (reply is Appended appended)
            {
                response.BaseOffset = _delayed?.Contains(part) == true ? -1 : appended.BaseOffset.Value;
                response.LogAppendTimeMs = appended.LogAppendTime;
                response.LogStartOffset = appended.LogStart.Value;
                Request.Sequences.End(sent, ErrorCode.None);
            }
            else if (reply is AppendRefused refused)
            {
                var message = refused.Error == AppendError.SequenceReused ? ReusedSequence(sent) : null;
                Refuse(response, Request.Sequences.End(sent, CodeOf(refused, sent)), sent.Partition.ToString(), message);
                response.LogStartOffset = refused.LogStart.Value;
            }
        }

        /// <summary>The batch may still have been written. Sequence numbers deduplicate the client's retry.</summary>
        protected override void TimedOut(int part) =>
            Refuse(_parts[part].Response, ErrorCode.RequestTimedOut, _parts[part].Sent.Partition.ToString());

        private void Append(TopicPartition partition, ReadOnlyMemory<byte>? records, ProduceResponse.PartitionProduceResponse response)
        {
            var sent = SentBatch.Of(partition, records is { } given ? given.Span : default);
            var isAfterUnwritten = Request.Sequences.Begin(sent);
            _parts.Add((sent, response));
            var route = Request.Node.Partitions.FindLeader(partition);
            var error = Admit(partition, route, records, response, out var batch, out var split, out var message);
            if (error != ErrorCode.None)
            {
                Refuse(response, error.OrElsewhere(Request.Node, partition), partition.ToString(), message);
                Request.Sequences.End(sent, error);
                return;
            }

            var part = _parts.Count - 1;
            if (split is not null)
            {
                (_delayed ??= []).Add(part);
            }

            Ask(part, route!.Actor, new Append(Request.Part(part), batch!, (Acks)body.Acks)
            {
                IsAfterUnwritten = isAfterUnwritten,
                Transaction = TransactionOf(sent, batch!),
                Held = split?.Held,
                RecordsSent = split?.Records ?? 0,
            });
        }

        private void Copy(
            TopicPartition partition, ProduceRequest.PartitionProduceData data, ProduceResponse.PartitionProduceResponse response)
        {
            var part = _parts.Count;
            _parts.Add((SentBatch.Of(partition, default), response));
            if (Request.Node.Partitions.FindLeader(partition) is not { } route)
            {
                Refuse(response, MissingRoute.ErrorFor(Request.Node, partition), partition.ToString());
            }
            else if (CopyAdmission.Check(Request, partition, route, data, out var epoch) is var (error, message))
            {
                Refuse(response, error, partition.ToString(), message);
            }
            else
            {
                var batches = data.Records is { Length: > 0 } records ? Request.Lease(records) : BatchLease.CopyOf([]);
                Ask(part, route.Actor, new Append(Request.Part(part), batches, Acks.All)
                {
                    Copy = CopyAdmission.RangeOf(data.Copy!),
                    CurrentEpoch = epoch,
                });
            }
        }

        /// <summary>Returns null for a non-transactional batch.</summary>
        private BatchTransaction? TransactionOf(in SentBatch sent, BatchLease batch) =>
            body.TransactionalId is { } id && BatchView.Of(batch).IsTransactional
                ? new BatchTransaction(id, sent.ProducerId, sent.ProducerEpoch, Request.Header.Version >= FirstVersionThatJoins)
                : null;

        private static string ReusedSequence(in SentBatch sent) =>
            $"{sent.Partition}: producer {sent.ProducerId} has reused sequence numbers of epoch {sent.ProducerEpoch} for other records; "
            + "abort the transaction, if there is one, and bump the epoch or create a new producer";

        /// <summary>Clients that know TRANSACTION_ABORTABLE abort their transaction and continue.</summary>
        private ErrorCode CodeOf(AppendRefused refused, in SentBatch sent) => refused switch
        {
            { IsUnderReplicated: true } => ErrorCode.NotEnoughReplicasAfterAppend,
            { Error: AppendError.InvalidTransaction } when sent.IsTransactional && Request.Header.Version >= FirstVersionWithAbortable
                => ErrorCode.TransactionAbortable,
            _ => refused.Error.ToErrorCode().OrElsewhere(Request.Node, sent.Partition),
        };

        /// <param name="taken">The batch to append, or null.</param>
        /// <param name="split">Null if the batch has no delayed records.</param>
        private ErrorCode Admit(
            TopicPartition partition, PartitionRoute? route, ReadOnlyMemory<byte>? records,
            ProduceResponse.PartitionProduceResponse response,
            out BatchLease? taken, out SplitBatch? split, out string? message)
        {
            (taken, split, message) = (null, null, null);
            if (TopicNames.IsInternal(partition.Topic))
            {
                message = $"{partition.Topic} is an internal topic";
                return ErrorCode.InvalidTopicException;
            }

            if (route is null)
            {
                return MissingRoute.ErrorFor(Request.Node, partition);
            }

            if (route.Fenced is not null)
            {
                message = $"{partition} is offline after a storage error";
                return ErrorCode.KafkaStorageError;
            }

            message = route.Settings.Link.WhyReadOnly(partition.Topic);
            if (message is not null)
            {
                return route.Settings.Link.WriteError;
            }

            message = FullDisk.WhyRefused(Request.Node, partition, route);
            if (message is not null)
            {
                return FullDisk.ErrorOf(Request.Node, partition);
            }

            if (records is not { Length: > 0 } bytes)
            {
                message = "a partition without a record batch";
                return ErrorCode.InvalidRecord;
            }

            if (BatchAdmission.Check(
                partition, route.Settings, bytes.Span, Request.Node.Clock, out var batch, out var times) is { } refusal)
            {
                return Refuse(refusal, response, out message);
            }

            if (batch.Codec == CompressionCodec.Zstd && Request.Header.Version < FirstVersionWithZstd)
            {
                return ErrorCode.UnsupportedCompressionType;
            }

            if (batch.IsTransactional && string.IsNullOrEmpty(body.TransactionalId))
            {
                message = $"{partition}: a batch of a transaction, in a request without a transactional id";
                return ErrorCode.InvalidTxnState;
            }

            times = times with { MayAskForDelay = times.MayAskForDelay && !CopyAdmission.IsMirrored(body.TransactionalId, batch) };
            var error = DelayAdmission.MayWait(route.Settings, times)
                ? Split(partition, route.Settings, batch, response, out split, out message)
                : ErrorCode.None;
            return error != ErrorCode.None
                ? error
                : Take(partition, route.Settings, bytes, split, times.Newest, response, out taken, out message);
        }

        private ErrorCode Split(
            TopicPartition partition, TopicSettings topic, BatchView batch, ProduceResponse.PartitionProduceResponse response,
            out SplitBatch? split, out string? message)
        {
            var node = Request.Node;
            var admission = new DelayAdmission(node.Node, node.Metadata, node.TopicDefaults, Request.Authentication.Permissions);
            var refusal = admission.Split(
                partition, topic, batch, node.Clock.GetUtcNow().ToUnixTimeMilliseconds(), Request.RoomLeft, out split);
            message = refusal?.Message;
            if (refusal?.Record is { } record)
            {
                response.RecordErrors.Add(new() { BatchIndex = record, BatchIndexErrorMessage = message });
            }

            if (refusal?.Error == ErrorCode.TopicAuthorizationFailed)
            {
                Request.Audit(nameof(ApiKey.Produce), partition.Topic, message);
            }

            return refusal?.Error ?? ErrorCode.None;
        }

        /// <summary>Makes the broker's own copy of a batch that has passed all checks.</summary>
        private ErrorCode Take(
            TopicPartition partition, TopicSettings topic, ReadOnlyMemory<byte> bytes, SplitBatch? split, long maxTimestamp,
            ProduceResponse.PartitionProduceResponse response, out BatchLease? taken, out string? message)
        {
            message = null;
            if (split is not null)
            {
                taken = BatchLease.CopyOf(split.Batch);
                Request.HoldMore(split.Batch.Length + (split.Held?.Length ?? 0));
                return ErrorCode.None;
            }

            Check.That(BatchView.ReadHeader(bytes.Span, bytes.Length, out var batch) == BatchError.None);
            if (BatchAdmission.Recompress(partition, topic, batch, Request.RoomLeft, out taken) is { } tooLarge)
            {
                return Refuse(tooLarge, response, out message);
            }

            if (taken is null)
            {
                taken = Request.Lease(bytes);
            }
            else
            {
                Request.HoldMore(taken.Length);
            }

            BatchAdmission.Correct(topic, taken, maxTimestamp);
            return ErrorCode.None;
        }

        private ErrorCode Refuse(BatchRefusal refusal, ProduceResponse.PartitionProduceResponse response, out string message)
        {
            message = refusal.Message;
            foreach (var record in refusal.Records.Take(_recordErrorsLeft))
            {
                response.RecordErrors.Add(new() { BatchIndex = record });    // clients fall back to the partition's message
            }

            _recordErrorsLeft -= response.RecordErrors.Count;
            return refusal.Error.ToErrorCode();
        }

        private void Refuse(ProduceResponse.PartitionProduceResponse response, ErrorCode error, string what, string? message = null)
        {
            response.ErrorCode = (short)error;
            response.BaseOffset = -1;
            response.ErrorMessage = message;
            _firstError ??= message ?? $"{what} {error}";
            if (!error.IsRetriable() || error == ErrorCode.CorruptMessage)
            {
                _refusal ??= message ?? $"{what} {error}";
            }
        }

        protected override void Finish()
        {
            if (body.Acks != 0)
            {
                if (_refusal is not null)
                {
                    Request.LogRejection(_refusal);
                }

                CurrentLeaders.AddTo(_response, Request.Header.Version, Request.Node);
                Request.Reply(_response);
            }
            else if (_firstError is not null)
            {
                Request.CloseConnection($"a produce request with acks=0 failed: {_firstError}");
            }
            else
            {
                Request.ReplyNothing();
            }
        }
    }
}
