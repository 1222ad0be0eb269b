using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Partitions;

/// <summary>Command: list the known idempotent and transactional producers. Answered by <see cref="ProducersListed"/> or
/// <see cref="FetchRefused"/>.</summary>
internal sealed record ListProducers(RequestId Id) : IPartitionMessage;

/// <summary>Reply: the producers that wrote recently or have an open transaction.</summary>
internal sealed record ProducersListed(RequestId Id, ImmutableArray<KnownProducer> Producers) : IPartitionMessage, IReply;
