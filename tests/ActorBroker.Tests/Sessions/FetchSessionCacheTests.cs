using ActorBroker.Kafka;
using ActorBroker.Sessions.Fetching;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Sessions;

/// <summary>Eviction in a fetch session cache with two slots.</summary>
public sealed class FetchSessionCacheTests
{
    private readonly FetchSessions _sessions = new(2, Guid.NewGuid);

    [Fact]
    public void A_full_cache_keeps_young_sessions()
    {
        Open(0, partitions: 1);
        Open(0, partitions: 1);

        Assert.Null(Open(119, partitions: 5));
        Assert.Equal(2, _sessions.Count);
    }

    [Fact]
    public void Session_unused_for_two_minutes_is_evicted()
    {
        var unused = Open(0, partitions: 9)!;
        var used = Open(0, partitions: 9)!;
        Use(100, used, 1);

        Assert.NotNull(Open(121, partitions: 1));

        Assert.Equal((0, used.Id), (_sessions.IdOf(unused), _sessions.IdOf(used)));
    }

    [Fact]
    public void Old_active_session_is_evicted_only_by_a_larger_one()
    {
        var small = Open(0, partitions: 2)!;
        var large = Open(0, partitions: 5)!;
        Use(100, small, 1);
        Use(100, large, 1);

        Assert.Null(Open(130, partitions: 2));
        Assert.NotNull(Open(130, partitions: 3));

        Assert.Equal((0, large.Id), (_sessions.IdOf(small), _sessions.IdOf(large)));
    }

    [Fact]
    public void A_session_serves_one_fetch_at_a_time()
    {
        var session = Open(0, partitions: 1)!;
        var next = KafkaRequests.FetchAll("t", []);
        (next.SessionId, next.SessionEpoch) = (session.Id, 1);

        Assert.Equal(ErrorCode.None, _sessions.Open(next, usesTopicIds: false, TimeSpan.Zero, "alice", out _));
        next.SessionEpoch = 2;
        Assert.Equal(ErrorCode.InvalidFetchSessionEpoch, _sessions.Open(next, usesTopicIds: false, TimeSpan.Zero, "alice", out _));
    }

    [Fact]
    public void A_session_belongs_to_a_user()
    {
        var session = Open(0, partitions: 1)!;
        var next = KafkaRequests.FetchAll("t", []);
        (next.SessionId, next.SessionEpoch) = (session.Id, 1);

        Assert.Equal(ErrorCode.FetchSessionIdNotFound, _sessions.Open(next, usesTopicIds: false, TimeSpan.Zero, "eve", out _));
        Assert.Equal(ErrorCode.None, _sessions.Open(next, usesTopicIds: false, TimeSpan.Zero, "alice", out _));
    }

    [Theory, InlineData(-1), InlineData(0)]
    public void No_other_user_ends_a_session(int epoch)
    {
        var session = Open(0, partitions: 1)!;
        var end = KafkaRequests.FetchAll("t", []);
        (end.SessionId, end.SessionEpoch) = (session.Id, epoch);

        _sessions.Open(end, usesTopicIds: false, TimeSpan.Zero, "eve", out _);
        Assert.Equal(session.Id, _sessions.IdOf(session));
        _sessions.Open(end, usesTopicIds: false, TimeSpan.Zero, "alice", out _);
        Assert.Equal(0, _sessions.IdOf(session));
    }

    private FetchSession? Open(int second, int partitions)
    {
        var request = KafkaRequests.FetchAll("t", new long[partitions]);
        request.SessionEpoch = 0;
        Assert.Equal(ErrorCode.None, _sessions.Open(request, usesTopicIds: false, TimeSpan.FromSeconds(second), "alice", out var session));
        session?.Leave(TimeSpan.FromSeconds(second));
        return session;
    }

    private void Use(int second, FetchSession session, int epoch)
    {
        var request = KafkaRequests.FetchAll("t", []);
        (request.SessionId, request.SessionEpoch) = (session.Id, epoch);
        Assert.Equal(ErrorCode.None, _sessions.Open(request, usesTopicIds: false, TimeSpan.FromSeconds(second), "alice", out _));
        session.Leave(TimeSpan.FromSeconds(second));
    }
}
