using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Partitions;

/// <summary>Command: tell which idempotent and transactional producers are known. Answered by <see cref="ProducersListed"/> or <see cref="FetchRefused"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ListProducers(RequestId Id) : IPartitionMessage;

/// <summary>Reply: those that wrote lately, and all with an open transaction.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ProducersListed(RequestId Id, ImmutableArray<KnownProducer> Producers) : IPartitionMessage, IReply;
