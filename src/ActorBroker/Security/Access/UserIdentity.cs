using System.Collections.Frozen;

namespace ActorBroker.Security.Access;

/// <summary>An authenticated user.</summary>
internal sealed record UserIdentity(string Name)
{
    public static readonly UserIdentity Anonymous = new(ClientPermissions.Anonymous);

    /// <summary>The principals of the groups in the user's token, such as <c>Group:analysts</c>.</summary>
    public FrozenSet<string> Groups { get; init; } = [];

    /// <summary>When the user's token expires; null without a token.</summary>
    public DateTimeOffset? Until { get; init; }
}
