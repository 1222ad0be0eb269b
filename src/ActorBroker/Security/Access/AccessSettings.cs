using System.Collections.Immutable;

namespace ActorBroker.Security.Access;

/// <summary>Whether rules are kept on a node, and who stands above them.</summary>
/// <param name="IsOn">False: whoever reaches a port may do everything.</param>
/// <param name="SuperUsers">As principals.</param>
public sealed record AccessSettings(bool IsOn, ImmutableHashSet<string> SuperUsers)
{
    public static readonly AccessSettings Off = new(false, []);

    /// <summary>Rules let users read it, and no more; null: there is none.</summary>
    public string? AuditTopic { get; init; }
}
