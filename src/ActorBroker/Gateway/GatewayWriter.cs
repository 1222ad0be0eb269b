using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Door;
using ActorBroker.Observability;
using ActorBroker.Partitions;
using ActorBroker.Security.Access;
using ActorBroker.Sessions;
using ActorBroker.Validation;
using Akka.Actor;

namespace ActorBroker.Gateway;

/// <summary>Takes the gateway's records to their partitions: encodes each as a batch, and passes it through <see cref="ProduceAdmission"/>
/// and schema validation, like that of a Kafka producer.</summary>
/// <remarks>Owner: the <see cref="GatewayActor"/>, which gets the replies.</remarks>
/// <param name="permissions">Null for the internal gateway, whose records need no checks.</param>
/// <param name="begin">Registers a request that awaits a reply.</param>
internal sealed class GatewayWriter(
    NodeServices node, GatewaySettings settings, ClientPermissions? permissions, IActorRef self, Func<GatewayRequest, RequestId> begin)
{
    /// <summary>The records that await schema validation. A costly one delays only its sender's records for its topic.</summary>
    private readonly Dictionary<(string Topic, string ClientId), ValidationQueue> _validating = [];
    private readonly BatchWriter _writer = new();

    /// <returns>The request's ID if it waits for its topic to adopt <see cref="GatewayRequest.Adopts"/>; otherwise null.</returns>
    public RequestId? Append(GatewayRequest request, Produce produce, PartitionRoute route)
    {
        if (ProduceAdmission.CheckWritable(node, request.ResolvedPartition, route) is { } unwritable)
        {
            request.Fail(unwritable.Message!, unwritable.IsRetriable, self);
            return null;
        }

        var bytes = Encode(produce);
        var refusal = Admit(request, route, bytes, out var admitted);
        if (refusal is { Adopts: { } partitioner })
        {
            request.Adopts = partitioner;
            return BeginAdoption(request, route, bytes);
        }

        if (refusal is not null)
        {
            request.Fail(refusal.Message!, refusal.IsRetriable, self);
            return null;
        }

        request.IsDelayed = admitted.Split is not null;
        var batch = admitted.Recompressed ?? BatchLease.CopyOf(admitted.Split?.Batch ?? bytes);
        Send(request, route, bytes, admitted.ToAppend(begin(request), batch, Acks.All, isAfterUnwritten: false, transaction: null));
        return null;
    }

    /// <summary>Asks the controller to fix the partitioner.</summary>
    public void Adopt(RequestId id, GatewayRequest request) =>
        node.Metadata.Controller.Tell(ConditionAdmission.Adoption(id, request.Topic, request.Adopts!), self);

    public void ForgetIdleSenders()
    {
        foreach (var (sender, _) in _validating.Where(each => each.Value.IsEmpty).ToArray())
        {
            _validating.Remove(sender);
        }
    }

    private byte[] Encode(Produce produce)
    {
        _writer.Clear();
        _writer.Add(
            produce.TimestampMs ?? node.Clock.GetUtcNow().ToUnixTimeMilliseconds(),
            NullableBytes.From(produce.Key),
            NullableBytes.From(produce.Value),
            [.. produce.Headers.Select(header => new RecordHeader(header.Name, header.Value?.ToArray()))]);
        return _writer.ToArray();
    }

    private AdmissionRefusal? Admit(GatewayRequest request, PartitionRoute route, byte[] bytes, out AdmittedBatch admitted)
    {
        admitted = default;
        if (bytes.Length > route.Settings.BatchBytesMax)
        {
            return AdmissionRefusal.Of(new BatchRefusal(
                BatchError.TooLarge,
                $"the record has {bytes.Length} bytes; the limit is {route.Settings.BatchBytesMax} (max.message.bytes)"));
        }

        if (permissions is not null)
        {
            return new ProduceAdmission(node, permissions).Admit(request.ResolvedPartition, route.Settings, bytes, out admitted);
        }

        var tooLarge = BatchAdmission.Recompress(request.ResolvedPartition, route.Settings, ViewOf(bytes), int.MaxValue, out var packed);
        admitted = admitted with { Recompressed = packed };
        return tooLarge is null ? null : AdmissionRefusal.Of(tooLarge);
    }

    /// <summary>A record that schema validation refuses must not choose the partitioner, so it is validated first.</summary>
    private RequestId BeginAdoption(GatewayRequest request, PartitionRoute route, byte[] bytes)
    {
        var (id, validation) = (begin(request), route.Settings.Validation);
        if (validation.IsOn && !validation.OnlyWarns)
        {
            var command = new ValidateBatch(id, ProducerOf(request, route), validation, BatchLease.CopyOf(bytes), settings.RequestTimeout);
            QueueOf(request, route)!.Add(request.ResolvedPartition, command, self);
        }
        else
        {
            Adopt(id, request);
        }

        return id;
    }

    /// <summary>Sends a record to its partition, through schema validation if its topic has that.</summary>
    /// <param name="bytes">The record as it was sent.</param>
    private void Send(GatewayRequest request, PartitionRoute route, byte[] bytes, Append append)
    {
        if (permissions is not null)
        {
            var (partition, producer, validation) = (request.ResolvedPartition, ProducerOf(request, route), route.Settings.Validation);
            if (QueueOf(request, route) is { } queue && !queue.MaySkip(partition, validation, producer, ViewOf(bytes)))
            {
                var command = new ValidateBatch(append.Id, producer, validation, BatchLease.CopyOf(bytes), settings.RequestTimeout);
                queue.Add(partition, command with { Then = (route.Actor, append) }, self);
                return;
            }

            node.Producers?.OnBatch(producer, ViewOf(bytes));
        }

        route.Actor.Tell(append, self);
    }

    private ValidationQueue? QueueOf(GatewayRequest request, PartitionRoute route)
    {
        if (!_validating.TryGetValue((request.Topic, request.ClientId), out var queue) && route.Settings.Validation.IsOn)
        {
            _validating.Add((request.Topic, request.ClientId), queue = new(node.Validation!));
        }

        return queue;
    }

    private TopicProducer ProducerOf(GatewayRequest request, PartitionRoute route) =>
        new(route.TopicId, request.Topic, settings.User, request.ClientId) { Path = ClientPath.Gateway };

    private static BatchView ViewOf(byte[] bytes)
    {
        Check.That(BatchView.ReadHeader(bytes, bytes.Length, out var view) == BatchError.None);
        return view;
    }
}
