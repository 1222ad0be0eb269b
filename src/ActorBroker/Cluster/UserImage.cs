using System.Collections.Immutable;
using ActorBroker.Security.Sasl;

namespace ActorBroker.Cluster;

/// <summary>A user that can authenticate with a password on any node.</summary>
/// <param name="Credentials">One for each mechanism; at least one.</param>
internal sealed record UserImage(string Name, ImmutableArray<ScramCredential> Credentials)
{
    private const int NameLengthMax = 255;

    /// <summary>Why the user name is invalid; null if it is valid.</summary>
    public static string? ProblemOf(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return name.Length is 0 or > NameLengthMax ? $"a user's name has 1 to {NameLengthMax} characters, and this one {name.Length}"
            : name.Any(char.IsControl) || name.Trim() != name || name == "*"
            ? "a user's name has no control characters, does not begin or end with a blank, and is not *"
            : null;
    }
}
