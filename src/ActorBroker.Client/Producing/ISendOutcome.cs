namespace ActorBroker.Client;

/// <summary>A delivery callback. Exactly one method is called per record, and an instance can serve many records.</summary>
/// <remarks>Runs inside the producer's actor, so it must not block or throw.</remarks>
public interface ISendOutcome
{
    /// <summary>Milliseconds since 1970, UTC; kept here from the moment the record is in a batch, for its <see cref="RecordMetadata"/>.</summary>
    long TimestampMs { get; set; }

    /// <summary>The broker has it.</summary>
    void Succeed(in RecordMetadata metadata);

    /// <param name="error">As <see cref="Producer{TKey, TValue}.SendAsync"/> throws it.</param>
    void Fail(Exception error);
}
