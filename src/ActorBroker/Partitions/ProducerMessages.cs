using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Partitions;

/// <summary>Command: list the known idempotent and transactional producers. Answered by <see cref="ProducersListed"/> or
/// <see cref="FetchRefused"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ListProducers(RequestId Id) : IPartitionMessage;

/// <summary>Reply: the producers that wrote recently or have an open transaction.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ProducersListed(RequestId Id, ImmutableArray<KnownProducer> Producers) : IPartitionMessage, IReply;
