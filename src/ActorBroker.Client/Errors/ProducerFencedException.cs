namespace ActorBroker.Client;

/// <summary>Another producer took the transactional ID, or the transaction timed out. The open transaction is aborted, unless
/// <see cref="MayBeCommitted"/> is true.</summary>
public class ProducerFencedException(string message, Exception? innerException = null)
    : BrokerException(SessionError.ProducerFenced, false, message, innerException)
{
    /// <summary>The commit's response was lost, so the transaction may have been committed before the fencing.</summary>
    public bool MayBeCommitted { get; init; }
}
