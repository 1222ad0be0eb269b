using ActorBroker.Log;

namespace ActorBroker.Storage;

/// <summary>Both of a machine's clocks at one moment, in milliseconds.</summary>
/// <param name="WallMs">The time of day, which can jump.</param>
/// <param name="MonotonicMs">Elapsed time, which stands still while the machine is suspended.</param>
internal readonly record struct MachineTime(long WallMs, long MonotonicMs)
{
    /// <summary>Stays the same until the time of day jumps.</summary>
    public long Offset => WallMs - MonotonicMs;

    public static MachineTime Of(TimeProvider machine) =>
        new(machine.GetUtcNow().ToUnixTimeMilliseconds(), (long)machine.GetElapsedTime(0).TotalMilliseconds);
}

internal enum ClockMode
{
    /// <summary>The node has started or resumed, and has not compared its clock since.</summary>
    Unconfirmed,

    /// <summary>There is no other node that could report its time.</summary>
    Alone,

    /// <summary>A majority of the nodes has reported its clocks.</summary>
    Majority,
}

/// <summary>A clock jump that a node without peers does not trust yet.</summary>
/// <param name="ByMs">Negative for a jump back; 0 if there is no jump.</param>
/// <param name="WaitedMs">The node's running time since the jump.</param>
internal readonly record struct ClockJump(long ByMs, long WaitedMs);

/// <summary>One node's clocks as another node has measured them. Each is an offset from the measuring node's monotonic clock.</summary>
/// <param name="Machine">A lower bound of the machine's time of day.</param>
/// <param name="Estimate">Its <see cref="ClockState.Estimate"/>, once that is confirmed.</param>
/// <param name="Supported">Its <see cref="ClockState.Supported"/>.</param>
/// <param name="RoundTripMs">Each time may be later by this much, because it was read between the request and the response.</param>
internal readonly record struct ClockSample(long Machine, long? Estimate = null, long? Supported = null, long RoundTripMs = 0);

/// <summary>What a node believes about the time of day, and the rules that change it. Pure.</summary>
/// <remarks>Times are kept as offsets from the monotonic clock, so a jump of the time of day changes nothing until these rules accept it.
/// While the machine's time of day stays close to the kept times, it is used unchanged.</remarks>
internal sealed record ClockState(ClockSettings Settings)
{
    /// <summary>A node without peers accepts a change of its clock of up to this size at once.</summary>
    public const long StepMaxMs = TimeSpan.MillisecondsPerMinute;

    /// <summary>A node without peers cannot distinguish downtime from a clock jump, and treats up to this much as downtime.</summary>
    public const long DowntimeMaxMs = TimeSpan.MillisecondsPerHour;

    /// <summary>The monotonic clock is trusted for only this long after an update, because it can jump too, when a virtual machine
    /// resumes.</summary>
    private const long ValidMs = TimeSpan.MillisecondsPerMinute;

    public ClockMode Mode { get; init; }

    /// <summary>The monotonic time of the last update.</summary>
    public long UpdatedMs { get; init; }

    /// <summary>The offset of the node's estimated time; null before the first update of a new data directory.</summary>
    public long? Estimate { get; init; }

    /// <summary>The offset of a time that the clocks of a majority have reached, which is safe for deleting by age. Null until a majority
    /// has reported, and while the node has no peers.</summary>
    public long? Supported { get; init; }

    public ClockJump Jump { get; init; }

    /// <summary>The machine's offset when the node started or resumed, while a <see cref="Jump"/> from that moment is pending. If the
    /// offset is still the same, no part of the jump happened while the node ran.</summary>
    public long? StartOffset { get; init; }

    /// <summary>See <see cref="RetentionTime.FileTimeMinMs"/>.</summary>
    public long FileTimeMinMs { get; init; }

    private long ToleranceMs => Mode == ClockMode.Alone ? StepMaxMs : (long)Settings.SkewMax.TotalMilliseconds;

    /// <summary>The times for stamping new data and for deleting old data. Without a current majority, the later of the estimate and the
    /// machine's clock stamps new data, and the earlier one decides on deletions.</summary>
    public RetentionTime Read(MachineTime time)
    {
        if (Estimate is not { } estimate)
        {
            return new RetentionTime(time.WallMs, 0, FileTimeMinMs);
        }

        var counted = Math.Min(time.MonotonicMs, UpdatedMs + ValidMs);
        var (now, deletion) =
            (SnapToWallClock(counted + estimate, time.WallMs), SnapToWallClock(counted + (Supported ?? estimate), time.WallMs));
        return Mode == ClockMode.Majority && counted == time.MonotonicMs
            ? new RetentionTime(now, Math.Min(now, deletion), FileTimeMinMs)
            : new RetentionTime(Math.Max(now, time.WallMs), Math.Min(deletion, time.WallMs), FileTimeMinMs);
    }

    /// <summary>Accounts for the time since the last update. Call it before <c>AdvanceStandalone</c> or <c>Compare</c>.</summary>
    public ClockState Advance(MachineTime time)
    {
        var (elapsed, read) = (time.MonotonicMs - UpdatedMs, Read(time));
        var unconfirmedElapsed = Math.Max(0, elapsed - ValidMs);
        return this with
        {
            Mode = unconfirmedElapsed > 0 ? ClockMode.Unconfirmed : Mode,
            UpdatedMs = time.MonotonicMs,
            Estimate = Estimate - unconfirmedElapsed,
            Supported = Supported - unconfirmedElapsed,
            Jump = Jump.ByMs == 0 ? default : Jump with { WaitedMs = Jump.WaitedMs + elapsed - unconfirmedElapsed },
            FileTimeMinMs = time.WallMs < read.NowMs - StepMaxMs ? read.NowMs : Math.Min(FileTimeMinMs, read.NowMs),
        };
    }

    /// <summary>Updates a node without peers. It follows the machine's clock, but accepts a jump only after the jump has lasted for
    /// <see cref="ClockSettings.JumpDelay"/>.</summary>
    public ClockState AdvanceStandalone(MachineTime time)
    {
        var alone = this with { Mode = ClockMode.Alone, Supported = null, Estimate = time.Offset, Jump = default, StartOffset = null };
        if ((Supported ?? Estimate) is not { } trusted)
        {
            return alone;
        }

        var by = time.Offset - trusted;
        var forwardMax = Mode == ClockMode.Unconfirmed && Jump.ByMs == 0 ? DowntimeMaxMs : StepMaxMs;
        if (by >= -StepMaxMs && by <= forwardMax)
        {
            return alone;
        }

        // Accept only the part of the jump that has lasted long enough. A further jump must wait out the delay again.
        var jump = Math.Sign(by) != Math.Sign(Jump.ByMs) ? new ClockJump(by, 0)
            : Math.Abs(by) < Math.Abs(Jump.ByMs) ? Jump with { ByMs = by }
            : Jump;
        var waiting = alone with { StartOffset = Mode == ClockMode.Unconfirmed ? time.Offset : StartOffset };
        return jump.WaitedMs >= Settings.JumpDelay.TotalMilliseconds
            ? (waiting with { Estimate = trusted + jump.ByMs }).AdvanceStandalone(time)
            : waiting with { Estimate = trusted, Jump = jump };
    }

    /// <summary>Moves the time as little as possible into the range that a majority supports. Without a majority nothing changes.</summary>
    /// <param name="peers">The responses to one round of requests.</param>
    /// <param name="nodeCount">The nodes of which a majority is needed, with this one.</param>
    public ClockState Compare(MachineTime time, IReadOnlyCollection<ClockSample> peers, int nodeCount)
    {
        long[] clocks = [.. peers.Select(peer => peer.Machine).Append(time.Offset).Order()];
        var majority = (Math.Max(nodeCount, clocks.Length) / 2) + 1;
        if (clocks.Length < majority)
        {
            return this;
        }

        // A majority's clocks have reached `earliest`, and a majority's have not passed `latest`. Both are the median if all of an odd
        // number of nodes respond.
        var earliest = clocks[^majority];
        var latest = peers.Select(peer => peer.Machine + peer.RoundTripMs).Append(time.Offset).Order().ElementAt(majority - 1);
        var estimate = Mode == ClockMode.Unconfirmed ? FirstEstimate(time, peers, clocks) : Estimate;
        var supported = peers.Select(peer => Mode == ClockMode.Majority ? null : peer.Supported).Append(Supported).Max();
        var deletion = Math.Clamp(supported ?? earliest, earliest, latest);
        return this with
        {
            Mode = ClockMode.Majority,
            Estimate = Math.Clamp(estimate ?? latest, deletion, latest),
            Supported = deletion,
            Jump = default,
        };
    }

    private long? FirstEstimate(MachineTime time, IReadOnlyCollection<ClockSample> peers, long[] clocks)
    {
        if (peers.Select(peer => peer.Estimate + peer.RoundTripMs).Append(Estimate).Max() is not { } known)
        {
            return null;
        }

        // The first responses wait for new connections, so they tell the time less exactly than an own clock that agrees with them.
        return SnapToWallClock(peers.All(peer => peer.Estimate is null) ? AfterDowntime(known, clocks) : known, time.Offset);
    }

    /// <summary>No node has counted the time since all of them stopped. A clock before the recorded time is wrong, so the earliest other
    /// one tells the downtime, within the limit that a node without peers has.</summary>
    private long AfterDowntime(long recorded, long[] clocks) => Math.Max(recorded, clocks
        .Where(clock => clock >= recorded - ToleranceMs && clock <= recorded + DowntimeMaxMs).DefaultIfEmpty(recorded).Min());

    private long SnapToWallClock(long trustedMs, long wallMs) => Math.Abs(trustedMs - wallMs) <= ToleranceMs ? wallMs : trustedMs;
}
