using ActorBroker.Kafka;

namespace ActorBroker.Delays;

/// <summary>Why a batch in which records would wait is not taken.</summary>
/// <param name="Message">For the producer's people.</param>
/// <param name="Record">Place of the record it is about, from 0; null: it is about the batch.</param>
internal sealed record DelayRefusal(ErrorCode Error, string Message, int? Record = null)
{
    public bool IsRetriable => Error.IsRetriable();
}
