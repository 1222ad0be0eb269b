using System.Collections.Immutable;
using ActorBroker.Security.Login;

namespace ActorBroker.Cluster;

/// <summary>Somebody who can log in with a password, at each node of the cluster.</summary>
/// <param name="Credentials">One for each mechanism; at least one.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UserImage(string Name, ImmutableArray<ScramCredential> Credentials)
{
    private const int LettersMax = 255;

    /// <summary>Why nobody can be called so; null: somebody can.</summary>
    public static string? ProblemOf(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return name.Length is 0 or > LettersMax ? $"a user's name has 1 to {LettersMax} letters, and this one {name.Length}"
            : name.Any(char.IsControl) || name.Trim() != name || name == "*" ? "a user's name has no control characters, does not begin or end with a blank, and is not *"
            : null;
    }
}
