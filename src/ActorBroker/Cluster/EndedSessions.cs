using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorBroker.Cluster;

/// <summary>Event: a user has logged out of a console session that all nodes accept. It needs <c>ClusterFeature.Logouts</c>.</summary>
/// <param name="StartedAtMs">The time of the login, which tells a user's sessions apart.</param>
internal sealed record SessionEnded(
    [property: JsonPropertyName("User")] string User,
    [property: JsonPropertyName("StartedAtMs")] long StartedAtMs) : IMetadataEvent;

/// <summary>The console sessions that are logged out, until they would have expired. Immutable.</summary>
internal sealed class EndedSessions
{
    /// <summary>At this limit, the user's sessions that began before all the listed ones count as ended too. A user can therefore neither
    /// fill the metadata, nor revive a session by ending others.</summary>
    public const int PerUserMax = 100;

    /// <summary>A session lasts a day at most. The second day allows for clocks that differ.</summary>
    private const long KeptMs = 2 * TimeSpan.MillisecondsPerDay;

    public static readonly EndedSessions Empty = new([]);

    private readonly ImmutableDictionary<string, long[]> _startsByUser;

    public EndedSessions(IEnumerable<SessionEnded> sessions) => _startsByUser = sessions.GroupBy(session => session.User)
        .ToImmutableDictionary(user => user.Key, user => user.Select(each => each.StartedAtMs).Distinct().Order().TakeLast(PerUserMax)
            .ToArray());

    public IEnumerable<SessionEnded> All => _startsByUser.OrderBy(user => user.Key, StringComparer.Ordinal)
        .SelectMany(user => user.Value, (user, start) => new SessionEnded(user.Key, start));

    public bool Contains(SessionEnded session) => _startsByUser.TryGetValue(session.User, out var starts)
        && (starts.Contains(session.StartedAtMs) || (starts.Length == PerUserMax && session.StartedAtMs < starts[0]));

    /// <summary>The state machine has no clock, so the new session's start decides which others have expired.</summary>
    public EndedSessions With(SessionEnded ended) => new(All.Where(each => each.StartedAtMs > ended.StartedAtMs - KeptMs).Append(ended));
}
