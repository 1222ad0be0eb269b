using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>A row that a target must have until its partition deletes it.</summary>
/// <param name="ExpiresMs">From this time on, since 1970, the server may delete the row by itself.</param>
/// <param name="ExpiryRules">The target's own settings from which that time follows.</param>
internal sealed record LastKey(string Key, long? ExpiresMs = null, string ExpiryRules = "");

/// <summary>What <see cref="LastKeys"/> asks of a store or an index.</summary>
internal interface IKeyProbe
{
    /// <summary>Whether the target lacks this row and all others, although the server cannot have deleted it.</summary>
    Task<bool> IsEmptiedAsync(string target, LastKey last, CancellationToken ct);

    /// <summary>Finds any row of a partition. Without an index for that, it tries only <see cref="LastKeys.SampleRows"/>.</summary>
    Task<LastKey?> FindKeyAsync(string target, TopicPartition partition, CancellationToken ct);
}
