using System.Collections.Frozen;
using System.Net;
using ActorBroker.Messages;

namespace ActorBroker.Security.Access;

/// <summary>Everything about a client that an ACL can match.</summary>
internal sealed record AclSubject(string Principal, string Host)
{
    /// <inheritdoc cref="UserIdentity.Groups"/>
    public FrozenSet<string> Groups { get; init; } = [];

    /// <summary><see cref="Host"/> is only that of a proxy on this machine, so an ACL for that address denies, but does not allow.
    /// </summary>
    public bool IsBehindLocalProxy { get; init; }

    /// <summary>Parsed once, for the first ACL that names a host.</summary>
    public IPAddress? Address => field ??= AddressRanges.OfClient(Host);

    public bool Is(string principal) => principal == AccessRule.AllUsers || principal == Principal || Groups.Contains(principal);

    public bool MayRead(string topic, AclTable acls) =>
        acls.Allows(this, AccessOperation.Read, ResourceKind.Topic, topic)
        && acls.Allows(this, AccessOperation.Describe, ResourceKind.Topic, topic);

    public bool Equals(AclSubject? other) =>
        other is not null && Principal == other.Principal && Host == other.Host && IsBehindLocalProxy == other.IsBehindLocalProxy
        && (ReferenceEquals(Groups, other.Groups) || Groups.SetEquals(other.Groups));

    public override int GetHashCode() => HashCode.Combine(Principal, Host, Groups.Count);
}
