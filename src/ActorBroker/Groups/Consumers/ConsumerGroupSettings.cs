using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Messages.Configuration;

namespace ActorBroker.Groups.Consumers;

/// <summary>broker.groups.consumer.* – documented in reference.conf, where the defaults are.</summary>
/// <param name="Assignors">The assignors that members may request. The first is the default.</param>
internal sealed record ConsumerGroupSettings(
    TimeSpan HeartbeatIntervalMin, TimeSpan HeartbeatIntervalMax, TimeSpan SessionTimeout, ImmutableArray<string> Assignors)
{
    /// <summary>The target number of heartbeats per second from a whole group. The minimum and maximum intervals take precedence.</summary>
    private const int HeartbeatsPerSecond = 100;

    /// <summary>The target rate for members that are reconciling.</summary>
    private const int BusyHeartbeatsPerSecond = 1000;
    private static readonly TimeSpan BusyIntervalMin = TimeSpan.FromMilliseconds(100);

    /// <summary>The shortest time between two target assignments. It is zero unless the group overrides it.</summary>
    internal TimeSpan AssignmentInterval { get; private init; }

    public static ConsumerGroupSettings Read(SettingsReader at)
    {
        ArgumentNullException.ThrowIfNull(at);
        var longest = TimeSpan.FromHours(1);
        var intervalMin = at.Duration("heartbeat-interval-min", TimeSpan.FromMilliseconds(10), longest);
        var intervalMax = at.Duration("heartbeat-interval-max", intervalMin, longest);
        string[] assignors = [.. at.Text("assignors").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)];
        return new ConsumerGroupSettings(
            intervalMin,
            intervalMax,
            SessionTimeout: at.Duration("session-timeout", intervalMax, TimeSpan.FromDays(1)),
            assignors.Length > 0 && assignors.All(name => PartitionAssignors.Find(name) is not null)
                ? [.. assignors]
                : throw at.Wrong("assignors", "must list one or more of: uniform, range"));
    }

    /// <summary>A member's heartbeat interval. It is shorter in small groups, because partitions move only with heartbeats.</summary>
    /// <param name="isBusy">The member has partitions to revoke or receive.</param>
    internal TimeSpan HeartbeatInterval(int members, bool isBusy)
    {
        var interval = Clamp(TimeSpan.FromSeconds((double)members / HeartbeatsPerSecond), HeartbeatIntervalMin, HeartbeatIntervalMax);
        return isBusy ? Clamp(TimeSpan.FromSeconds((double)members / BusyHeartbeatsPerSecond), BusyIntervalMin, interval) : interval;
    }

    internal ConsumerGroupSettings With(GroupConfigured? own) => own is null ? this : new(
        Milliseconds(own.HeartbeatIntervalMs) ?? HeartbeatIntervalMin,
        Milliseconds(own.HeartbeatIntervalMs) ?? HeartbeatIntervalMax,
        Milliseconds(own.SessionTimeoutMs) ?? SessionTimeout,
        Assignors)
    {
        AssignmentInterval = Milliseconds(own.AssignmentIntervalMs) ?? TimeSpan.Zero,
    };

    private static TimeSpan? Milliseconds(int? value) => value is { } ms ? TimeSpan.FromMilliseconds(ms) : null;

    private static TimeSpan Clamp(TimeSpan value, TimeSpan min, TimeSpan max) =>
        value > max ? max : value > min ? value : min < max ? min : max;
}
