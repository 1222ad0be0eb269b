using ActorBroker.Kafka;

namespace ActorBroker.Delays;

/// <summary>Why a batch with delayed records is rejected.</summary>
/// <param name="Message">The error message for the producer.</param>
/// <param name="Record">The index of the offending record; null if the error concerns the whole batch.</param>
internal sealed record DelayRefusal(ErrorCode Error, string Message, int? Record = null)
{
    public bool IsRetriable => Error.IsRetriable();
}
