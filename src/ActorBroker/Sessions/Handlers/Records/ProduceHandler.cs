using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Keys;
using ActorBroker.Topics;
using ActorBroker.Validation;
using ActorBroker.Workarounds;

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
    private const short FirstVersionWithImplicitPartitionAdd = 12;

    /// <summary>Produce path 2/8: validates each batch, and sends one <see cref="Append"/> per partition through its
    /// <see cref="PartitionRef"/>. Next: <see cref="PartitionActor.OnCommand"/>.</summary>
    protected override void Handle(PendingRequest request, ProduceRequest body)
    {
        request.Quotas.Spend(QuotaKey.ProducerByteRate, request.FrameBytes);
        var operation = new Operation(request, body);
        if (request.Header.Version < FirstVersionWithBatches)
        {
            operation.RefuseAll(
                ErrorCode.UnsupportedVersion,
                $"it carries a record format from before Kafka 0.11, which is not kept; clients that speak version "
                    + $"{FirstVersionWithBatches} can write");
            return;
        }

        if (body.Acks is not (-1 or 0 or 1))
        {
            operation.RefuseAll(ErrorCode.InvalidRequiredAcks, $"acks={body.Acks}; valid values are 0, 1 and -1 (all)");
            return;
        }

        operation.Start();
    }

    /// <summary>One produce request in progress.</summary>
    private sealed class Operation(PendingRequest request, ProduceRequest body) : ScatterGatherOperation(request)
    {
        private readonly List<(SentBatch Sent, ProduceResponse.PartitionProduceResponse Response)> _parts = new(1);
        private readonly ProduceResponse _response = new();
        /// <summary>The sub-requests (one per partition) whose batches contain delayed records. Their responses have no base
        /// offset.</summary>
        private HashSet<int>? _delayed;
        private PartitionerAdoptions? _adoptions;
        private string? _firstError;
        private string? _refusal;
        private int _recordErrorsLeft = BatchRefusal.RecordsMax;

        protected override IResponse Response => _response;

        private TimeSpan Timeout =>
            TimeSpan.FromMilliseconds(Math.Clamp(body.TimeoutMs, 1, Request.Node.Settings.RequestTimeout.TotalMilliseconds));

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
                    // Copy is an extension field with which a cluster link writes batches at their original offsets.
                    if (partition.Copy is null)
                    {
                        Append(new TopicPartition(topic.Name, partition.Index), partition, response);
                    }
                    else
                    {
                        Copy(new TopicPartition(topic.Name, partition.Index), partition, response);
                    }
                }
            }

            RespondWhenAllReplied(Timeout);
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

        protected override void ApplyReply(int subRequest, IReply reply)
        {
            var (sent, response) = _parts[subRequest];
            if (_adoptions?.Find(subRequest) is { } held)
            {
                ContinueAdoption(subRequest, held, reply);
            }
            else if (reply is Appended && Request.Sequences.NeedsEpochBump(sent))
            {
                Refuse(response, ErrorCode.UnknownProducerId, sent.Partition.ToString(), ReusedSequence(sent));
            }
            else if (reply is Appended appended)
            {
                response.BaseOffset = _delayed?.Contains(subRequest) == true ? -1 : appended.BaseOffset.Value;
                response.LogAppendTimeMs = appended.LogAppendTime;
                response.LogStartOffset = appended.LogStart.Value;
                Request.Sequences.End(sent, ErrorCode.None);
            }
            else if (reply is AppendRefused refused)
            {
                var message = refused.Error == AppendError.SequenceReused ? ReusedSequence(sent) : null;
                var mayOvertakeRetries = ClientWorkarounds.MayOvertakeRetries(Request.ClientSoftware);
                var error = Request.Sequences.End(sent, CodeOf(refused, sent), mayOvertakeRetries);
                Refuse(response, error, sent.Partition.ToString(), message);
                response.LogStartOffset = refused.LogStart.Value;
            }
            else if (reply is BatchRejected rejected)
            {
                Refuse(sent, rejected, response);
            }
            else if (reply is ConditionRefused condition)
            {
                Refuse(sent, condition, response);
            }
        }

        /// <summary>The batch may still have been written. Sequence numbers deduplicate the client's retry.</summary>
        protected override void ApplyTimeout(int subRequest)
        {
            var (sent, response) = _parts[subRequest];
            if (_adoptions?.Find(subRequest) is not null)
            {
                Request.Sequences.Begin(sent);
                Request.Sequences.End(sent, ErrorCode.NotEnoughReplicas);
                _adoptions.Release(subRequest);
            }

            Refuse(response, ErrorCode.RequestTimedOut, sent.Partition.ToString());
        }

        /// <param name="hasWaited">The batch has already waited for the controller.</param>
        /// <param name="adopted">The partitioner that the controller has accepted from this batch, or null.</param>
        private void Append(
            TopicPartition partition, ProduceRequest.PartitionProduceData data, ProduceResponse.PartitionProduceResponse response,
            bool hasWaited = false, string? adopted = null)
        {
            var (bytes, subRequest) = (data.Records.GetValueOrDefault(), _parts.Count);
            var sent = SentBatch.Of(partition, bytes.Span);
            _parts.Add((sent, response));
            var route = Request.Node.Partitions.FindLeader(partition);
            var refusal = Admit(partition, route, data, adopted, out var admitted);
            if (refusal is { Adopts: { } partitioner } && !hasWaited)
            {
                BeginAdoption(subRequest, (_adoptions ??= new(Request)).Hold(subRequest, partition, data, partitioner), route!);
                return;
            }

            var isAfterUnwritten = Request.Sequences.Begin(sent);
            if (refusal is not null)
            {
                Refuse(sent, refusal, response);
                return;
            }

            if (admitted.Split is not null)
            {
                (_delayed ??= []).Add(subRequest);
            }

            var batch = Take(route!.Settings, bytes, admitted);
            var append = admitted.ToAppend(Request.SubRequestId(subRequest), batch, (Acks)body.Acks, isAfterUnwritten, TransactionOf(sent));
            Check.That(BatchView.ReadHeader(bytes.Span, int.MaxValue, out var view) == BatchError.None);
            var (producer, settings) = (ProducerOf(partition, route), route.Settings.Validation);
            if (Request.ValidationQueueFor(route.Settings) is { } queue && !queue.MaySkip(partition, settings, producer, view))
            {
                var whole = admitted.Split is null ? batch.Share() : Request.Lease(bytes);
                ExpectReply(subRequest);
                queue.Add(partition, new(append.Id, producer, settings, whole, Timeout) { Then = (route.Actor, append) }, Request.Session);
                return;
            }

            Request.Node.Producers?.OnBatch(producer, view);
            SendSubRequest(subRequest, route.Actor, append);
        }

        private void BeginAdoption(int subRequest, PartitionerAdoptions.HeldBatch held, PartitionRoute route)
        {
            if (_adoptions!.TryValidate(held, route.Settings, ProducerOf(held.Partition, route), Timeout))
            {
                ExpectReply(subRequest);
            }
            else
            {
                SendSubRequest(subRequest, Request.Node.Metadata.Controller, held.Adoption);
            }
        }

        private void ContinueAdoption(int subRequest, PartitionerAdoptions.HeldBatch held, IReply reply)
        {
            var (sent, response) = _parts[subRequest];
            if (reply is BatchAccepted)
            {
                SendSubRequest(subRequest, Request.Node.Metadata.Controller, held.Adoption);
                return;
            }

            if (reply is BatchRejected rejected)
            {
                Request.Sequences.Begin(sent);
                Refuse(sent, rejected, response);
            }
            else
            {
                Append(sent.Partition, held.Data, response, hasWaited: true, reply is TopicReady ? held.Partitioner : null);
            }

            _adoptions!.Release(subRequest);
        }

        private TopicProducer ProducerOf(TopicPartition partition, PartitionRoute route) =>
            new(route.TopicId, partition.Topic, Request.Authentication.Permissions.User, Request.Header.ClientId ?? "")
            {
                TransactionalId = body.TransactionalId,
            };

        private void Copy(
            TopicPartition partition, ProduceRequest.PartitionProduceData data, ProduceResponse.PartitionProduceResponse response)
        {
            var subRequest = _parts.Count;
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
                Request.CountCopy(route.TopicId, data.Records.GetValueOrDefault().Span);
                var batches = data.Records is { Length: > 0 } records ? Request.Lease(records) : BatchLease.CopyOf([]);
                SendSubRequest(subRequest, route.Actor, new Append(Request.SubRequestId(subRequest), batches, Acks.All)
                {
                    Copy = CopyAdmission.RangeOf(data.Copy!),
                    CurrentEpoch = epoch,
                });
            }
        }

        /// <summary>Returns null for a non-transactional batch.</summary>
        private BatchTransaction? TransactionOf(in SentBatch sent) =>
            body.TransactionalId is { } id && sent.IsTransactional
                ? new BatchTransaction(
                    id, sent.ProducerId, sent.ProducerEpoch, Request.Header.Version >= FirstVersionWithImplicitPartitionAdd)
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
            _ => refused.Error.ToErrorCode().OrNotLeader(Request.Node, sent.Partition),
        };

        private AdmissionRefusal? Admit(
            TopicPartition partition, PartitionRoute? route, ProduceRequest.PartitionProduceData data, string? adopted,
            out AdmittedBatch admitted)
        {
            admitted = default;
            if (TopicNames.IsInternal(partition.Topic))
            {
                return new(ErrorCode.InvalidTopicException, $"{partition.Topic} is an internal topic");
            }

            if (route is null)
            {
                return new(MissingRoute.ErrorFor(Request.Node, partition), null);
            }

            if (route.IsOffline)
            {
                return new(ErrorCode.KafkaStorageError, $"{partition} is offline after a storage error");
            }

            var admission = new ProduceAdmission(Request.Node, Request.Authentication.Permissions)
            {
                TransactionalId = body.TransactionalId,
                BytesAvailable = Request.BytesAvailable,
                AcceptsZstd = Request.Header.Version >= FirstVersionWithZstd,
                RequiresKeyIndex = data.RequiresKeyIndex,
                Adopted = adopted,
            };
            return ProduceAdmission.CheckWritable(Request.Node, partition, route) ?? (data.Records is { Length: > 0 } bytes
                ? admission.Admit(partition, route.Settings, bytes.Span, out admitted)
                : new(ErrorCode.InvalidRecord, "a partition without a record batch"));
        }

        /// <summary>Makes the broker's own copy of a batch that has passed all checks.</summary>
        private BatchLease Take(TopicSettings topic, ReadOnlyMemory<byte> bytes, in AdmittedBatch admitted)
        {
            if (admitted.Split is { } split)
            {
                Request.ChargeMemory(split.Batch.Length + (split.Held?.Length ?? 0));
                return BatchLease.CopyOf(split.Batch);
            }

            if (admitted.Recompressed is { } recompressed)
            {
                Request.ChargeMemory(recompressed.Length);
            }

            var taken = admitted.Recompressed ?? Request.Lease(bytes);
            BatchAdmission.FixMaxTimestamp(topic, taken, admitted.MaxTimestamp);
            return taken;
        }

        private void Refuse(in SentBatch sent, AdmissionRefusal refusal, ProduceResponse.PartitionProduceResponse response)
        {
            foreach (var index in refusal.InvalidRecords.Take(_recordErrorsLeft))
            {
                response.RecordErrors.Add(new() { BatchIndex = index });    // clients fall back to the partition's message
                _recordErrorsLeft--;
            }

            if (refusal.Record is { } record)
            {
                response.RecordErrors.Add(new() { BatchIndex = record, BatchIndexErrorMessage = refusal.Message });
            }

            if (refusal.Error == ErrorCode.TopicAuthorizationFailed)
            {
                Request.Audit(nameof(ApiKey.Produce), sent.Partition.Topic, refusal.Message);
            }

            Refuse(response, refusal.Error.OrNotLeader(Request.Node, sent.Partition), sent.Partition.ToString(), refusal.Message);
            Request.Sequences.End(sent, refusal.Error);
        }

        /// <summary>Every client retries NOT_ENOUGH_REPLICAS, and knows from it that nothing was written.</summary>
        private void Refuse(in SentBatch sent, BatchRejected rejected, ProduceResponse.PartitionProduceResponse response)
        {
            foreach (var (index, reason) in rejected.Records.Take(_recordErrorsLeft))
            {
                response.RecordErrors.Add(new() { BatchIndex = index, BatchIndexErrorMessage = reason });
            }

            _recordErrorsLeft -= response.RecordErrors.Count;
            var error = Request.Sequences.End(sent, rejected.IsRetriable ? ErrorCode.NotEnoughReplicas : ErrorCode.InvalidRecord);
            Refuse(response, error, sent.Partition.ToString(), $"{sent.Partition}: {rejected.Message}");
            _refusal ??= response.ErrorMessage;    // clients such as librdkafka show only the error code
        }

        private void Refuse(in SentBatch sent, ConditionRefused refused, ProduceResponse.PartitionProduceResponse response)
        {
            foreach (var each in refused.Conflicts.Take(Math.Max(1, _recordErrorsLeft)))
            {
                response.RecordErrors.Add(
                    new() { BatchIndex = each.Record, BatchIndexErrorMessage = each.ToString(), CurrentVersion = each.Current });
            }

            _recordErrorsLeft -= response.RecordErrors.Count;
            var error = Request.Sequences.End(sent, refused.Conflicts.Count == 0 ? ErrorCode.NotEnoughReplicas : ErrorCode.InvalidRecord);
            Refuse(response, error, sent.Partition.ToString(), $"{sent.Partition}: {refused.Message}");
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
