namespace ActorBroker.Client;

/// <summary>A delivery callback. Exactly one method is called per record, and an instance can serve many records.</summary>
/// <remarks>Runs inside the producer's actor, so it must not block or throw.</remarks>
public interface ISendOutcome
{
    /// <summary>The record's timestamp in Unix milliseconds. The producer stores it here for the <see cref="RecordMetadata"/>.</summary>
    long TimestampMs { get; set; }

    /// <summary>The broker has acknowledged the record.</summary>
    void Succeed(in RecordMetadata metadata);

    /// <param name="error">As <see cref="Producer{TKey, TValue}.SendAsync"/> throws it.</param>
    void Fail(Exception error);
}
