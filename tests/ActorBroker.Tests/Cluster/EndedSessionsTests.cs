using ActorBroker.Cluster;

namespace ActorBroker.Tests.Cluster;

public sealed class EndedSessionsTests
{
    [Fact]
    public void A_logout_survives_a_snapshot_and_is_forgotten_once_its_session_has_long_expired()
    {
        var bytes = StateSerializer.Write(MetadataState.Empty.Apply(new SessionEnded("ann", 5)).ToSnapshot());
        var ended = MetadataState.From((StoredCluster)StateSerializer.Read(StateSerializer.SnapshotManifest, bytes), 1).Image.EndedSessions;

        Assert.True(ended.With(new("bob", 5 + TimeSpan.MillisecondsPerDay)).Contains(new("ann", 5)));
        Assert.False(ended.Contains(new("ann", 4)) || ended.Contains(new("bob", 5)));
        Assert.Single(ended.With(new("bob", 3 * TimeSpan.MillisecondsPerDay)).All);
    }

    [Fact]
    public void Many_logouts_are_bounded_and_revive_no_session()
    {
        SessionEnded[] sessions = [.. Enumerable.Range(1, 3 * EndedSessions.PerUserMax).Select(start => new SessionEnded("ann", start))];

        var ended = sessions.Aggregate(EndedSessions.Empty, (all, session) => all.With(session));

        Assert.Equal(EndedSessions.PerUserMax, ended.All.Count());
        Assert.All(sessions, session => Assert.True(ended.Contains(session)));
        Assert.False(ended.Contains(new("ann", 1000)) || ended.Contains(new("bob", 1)));
    }
}
