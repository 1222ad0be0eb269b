using System.Collections.Frozen;
using System.Text.Json;
using ActorBroker.Messages;

namespace ActorBroker.Security.Sasl;

/// <summary>Reads a user's groups from the claims of a token.</summary>
internal static class TokenGroups
{
    /// <param name="claim">A claim's name, or a path such as <c>realm_access.roles</c>.</param>
    /// <param name="groups">The groups' principals. Null if the token has no such claim, as for a user without groups.</param>
    /// <returns>Why the groups are unknown, or null. Such a token must be refused, or it would escape the groups' deny ACLs.</returns>
    public static string? Read(JsonElement claims, string claim, out FrozenSet<string>? groups)
    {
        groups = null;
        if (Find(claims, $"_claim_names.{claim}") is not null || (claim == "groups" && Find(claims, "hasgroups") is not null))
        {
            return "its token omits the user's groups because there are too many: use application roles, or have the provider send "
                + "only the groups that are assigned to the application (broker.security.oauth.groups-claim)";
        }

        if (Find(claims, claim) is not { ValueKind: not JsonValueKind.Null } value) return null;

        JsonElement[] names = value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [value];
        if (Array.Exists(names, name => name.ValueKind != JsonValueKind.String))
        {
            return $"its token's claim {claim} is neither a name nor a list of names (broker.security.oauth.groups-claim)";
        }

        groups = names.Select(name => GroupAcls.Prefix + name.GetString()).ToFrozenSet(StringComparer.Ordinal);
        return null;
    }

    /// <summary>Names may contain dots themselves, as in <c>https://example.com/groups</c>. The longest name wins.</summary>
    private static JsonElement? Find(JsonElement parent, ReadOnlySpan<char> path)
    {
        if (parent.ValueKind != JsonValueKind.Object) return null;
        if (parent.TryGetProperty(path, out var whole)) return whole;

        for (var dot = path.LastIndexOf('.'); dot > 0; dot = path[..dot].LastIndexOf('.'))
        {
            if (parent.TryGetProperty(path[..dot], out var child) && Find(child, path[(dot + 1)..]) is { } found) return found;
        }

        return null;
    }
}
