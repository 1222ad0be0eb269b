using ActorBroker.Log;
using ActorBroker.Storage;
using ActorBroker.Testing;

namespace ActorBroker.Tests.Storage;

/// <summary>Tests which time a node trusts when clocks jump. Each clock is given as its error from the true time, so a correct clock has
/// the value 0. In a round, the node compares its clock with those of its peers once.</summary>
public sealed class ClockStateTests
{
    private const long Second = 1000, Minute = 60 * Second, Hour = 60 * Minute, Year = 365 * 24 * Hour;
    private const string Folder = "/data";
    private static readonly ClockSettings Settings = new(TimeSpan.FromSeconds(5), TimeSpan.FromHours(1));

    private readonly MemoryDisk _disk = new();
    private ClockState _state = new(Settings);
    private long _trueMs = 1_800_000_000_000;
    private long _monotonicMs;
    private long _ownClockErrorMs;

    public ClockStateTests() => _disk.CreateFolder(Folder);

    private MachineTime Machine => new(_trueMs + _ownClockErrorMs, _monotonicMs);

    private (long Now, long Deletion) Errors =>
        _state.Read(Machine) is var time ? (time.NowMs - _trueMs, time.DeletionMs - _trueMs) : default;

    private string? Problem => ClockDiagnosis.Of(_state, Machine, 1, unconfirmedMs: 2 * Minute).Problem;

    private string? Advice => ClockDiagnosis.Of(_state, Machine, 1, unconfirmedMs: 2 * Minute).Advice;

    [Theory]
    [InlineData(Year, 3, "365 days ahead of")]
    [InlineData(-Year, 3, "365 days behind")]
    [InlineData(Year, 2, "365 days ahead of")]
    [InlineData(-Year, 2, "365 days behind")]
    [InlineData(6 * Second, 4, "6 s ahead of")]
    public void A_jump_of_the_own_clock_changes_nothing_before_or_after_the_next_round(long jump, int nodes, string text)
    {
        Round(nodes, new long[nodes - 1]);
        _ownClockErrorMs = jump;
        Assert.Equal((0, 0), Errors);

        Round(nodes, new long[nodes - 1]);
        Assert.Equal((0, 0), Errors);
        Assert.StartsWith($"the clock of node 1 is {text} the cluster's time", Problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2, Year)]
    [InlineData(2, -Year)]
    [InlineData(3, Year)]
    [InlineData(3, -Year, 0L)]
    [InlineData(5, Year, Year, 0L, 0L)]
    [InlineData(5, Year, Year)]
    public void A_minority_of_wrong_clocks_changes_nothing(int nodes, params long[] peers)
    {
        Round(nodes, new long[nodes - 1]);
        Round(nodes, peers);

        Assert.Equal(((0L, 0L), (string?)null), (Errors, Problem));
    }

    /// <summary>A time that lacked the downtime would jump when the third node returns, and release delayed records early.</summary>
    [Theory]
    [InlineData(0, -Year)]
    [InlineData(-Year, 0)]
    [InlineData(0, Year)]
    [InlineData(Year, 0)]
    [InlineData(0, 30 * Minute)]
    public void Two_of_three_nodes_that_restart_with_one_wrong_clock_count_their_downtime(long own, long peer)
    {
        Round(3, 0, 0);
        Restart(Minute);
        _ownClockErrorMs = own;

        Round(3, peer);

        Assert.Equal(0, Errors.Now);
        Assert.InRange(Errors.Deletion, -Minute, 0);
    }

    /// <param name="responseMs">The part of a round trip of two seconds that the response took.</param>
    [Theory]
    [InlineData(0)]
    [InlineData(2 * Second)]
    public void A_slow_round_trip_does_not_move_the_time(long responseMs)
    {
        Round(3, 0, 0);
        _ownClockErrorMs = Year;
        var slow = new ClockSample(OffsetOf(-responseMs), RoundTripMs: 2 * Second);
        _state = _state.Compare(Machine, [slow, slow], 3);

        Assert.Equal((0, 0), Errors);
    }

    [Fact]
    public void A_majority_moves_the_time_at_once()
    {
        Round(3, 0, 0);
        Round(3, Year, Year);

        Assert.Equal((Year, Year), Errors);
    }

    [Fact]
    public void Isolated_node_continues_by_elapsed_time()
    {
        Round(3, 0, 0);
        _ownClockErrorMs = Year;
        Run(3 * Hour, () => _state);

        Assert.Equal((0, 0), Errors);
    }

    [Fact]
    public void A_new_node_deletes_nothing_until_a_majority_has_responded()
    {
        _ownClockErrorMs = Year;
        Round(5, 0);
        Assert.Equal(0, _state.Read(Machine).DeletionMs);
        Assert.Contains("cannot compare its clock", Problem, StringComparison.Ordinal);

        Round(5, 0, 0);
        Assert.Equal(0, Errors.Deletion);
    }

    [Theory]
    [InlineData(Year)]
    [InlineData(-Year)]
    public void A_node_that_restarts_with_a_wrong_clock_deletes_nothing_early_and_dates_nothing_long_ago(long jump)
    {
        Round(2, 0);
        Restart(downtime: Minute);
        _ownClockErrorMs = jump;
        Assert.Equal((jump > 0 ? jump : -Minute, jump > 0 ? -Minute : jump), Errors);

        _state = _state.Advance(Machine).Compare(Machine, [new(OffsetOf(0), OffsetOf(0), OffsetOf(0))], 2);
        Assert.Equal((0, 0), Errors);
    }

    [Fact]
    public void The_first_node_does_not_pass_its_wrong_time_to_the_second_as_supported()
    {
        _ownClockErrorMs = Year;
        RunAlone(Minute);
        Round(2, 0);

        Assert.Equal(0, Errors.Deletion);
        Assert.Contains("finds no majority of clocks that agree, and delays deletions by 365 days", Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void A_resumed_node_catches_up_in_the_next_round()
    {
        Round(3, 0, 0);
        _trueMs += 8 * Hour;
        Assert.Equal(-8 * Hour, Errors.Deletion);

        Round(3, 0, 0);
        Assert.Equal((0, 0), Errors);
    }

    [Fact]
    public void A_jump_of_the_monotonic_clock_counts_for_a_minute_at_most()
    {
        Round(3, 0, 0);
        (_ownClockErrorMs, _monotonicMs) = (Year, _monotonicMs + Year);
        Assert.Equal(Minute, Errors.Deletion);

        Round(3, 0, 0);
        Assert.Equal((0, 0), Errors);
    }

    [Fact]
    public void A_lone_node_delays_deletions_after_a_jump_forward_and_each_further_jump_waits_again()
    {
        RunAlone(Minute);
        _ownClockErrorMs = 10 * Minute;
        RunAlone(50 * Minute);
        Assert.Equal((10 * Minute, 0), Errors);
        Assert.Contains("jumped 10 min forward", Problem, StringComparison.Ordinal);

        _ownClockErrorMs = Year;
        RunAlone(20 * Minute);
        Assert.Equal((Year, 10 * Minute), Errors);
        RunAlone(Hour);
        Assert.Equal(((Year, Year), (string?)null), (Errors, Problem));
    }

    [Theory]
    [InlineData(Year)]
    [InlineData(-Year)]
    public void A_lone_node_forgets_a_jump_that_is_corrected_in_time(long jump)
    {
        RunAlone(Minute);
        _ownClockErrorMs = jump;
        RunAlone(50 * Minute);
        Assert.Equal((Math.Max(0, jump), Math.Min(0, jump)), Errors);

        _ownClockErrorMs = 0;
        RunAlone(Second);
        Assert.Equal(((0L, 0L), (string?)null), (Errors, Problem));
    }

    [Fact]
    public void Lone_node_treats_a_short_gap_as_downtime_and_waits_out_a_long_one_across_restarts()
    {
        RunAlone(Minute);
        Restart(downtime: 50 * Minute);
        RunAlone(Second);
        Assert.Equal(((0L, 0L), (string?)null), (Errors, Problem));

        Restart(downtime: Year);
        RunAlone(40 * Minute);
        Assert.Equal((0, -Year), Errors);
        Restart(downtime: 0);
        RunAlone(19 * Minute);
        Assert.Equal((0, -Year), Errors);
        RunAlone(2 * Minute);
        Assert.Equal((0, 0), Errors);
    }

    [Fact]
    public void A_night_s_stop_delays_deletions_and_is_no_problem_even_if_the_next_one_comes_before_the_delay_ends()
    {
        RunAlone(Minute);
        Restart(downtime: 14 * Hour);
        RunAlone(40 * Minute);
        Assert.Equal(((0L, -14 * Hour), (string?)null), (Errors, Problem));
        Assert.StartsWith("node 1 was stopped for 14 h; what expired meanwhile is kept for another 20", Advice, StringComparison.Ordinal);

        Restart(downtime: 23 * Hour);
        RunAlone(30 * Minute);
        Assert.Equal(((0L, -23 * Hour), (string?)null), (Errors, Problem));
        RunAlone(Hour);
        Assert.Equal(((0L, 0L), (string?)null, (string?)null), (Errors, Problem, Advice));
    }

    [Theory]
    [InlineData(5 * 24 * Hour, "jumped 5 days forward")]
    [InlineData(-14 * Hour, "jumped 14 h back")]
    public void A_start_with_a_time_that_no_ordinary_stop_explains_is_a_problem(long error, string text)
    {
        RunAlone(Minute);
        Restart(downtime: 0);
        _ownClockErrorMs = error;
        RunAlone(Second);

        Assert.Contains(text, Problem, StringComparison.Ordinal);
        Assert.Null(Advice);
    }

    [Theory]
    [InlineData(Minute)]
    [InlineData(2 * Hour)]
    public void A_jump_after_a_night_s_stop_is_a_problem(long runningMs)
    {
        RunAlone(Minute);
        Restart(downtime: 14 * Hour);
        RunAlone(runningMs);
        _ownClockErrorMs = 10 * Minute;
        RunAlone(Second);

        Assert.Contains("forward", Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Without_a_delay_a_lone_node_accepts_every_jump()
    {
        _state = new ClockState(Settings with { JumpDelay = TimeSpan.Zero });
        RunAlone(Second);
        _ownClockErrorMs = Year;
        RunAlone(Second);

        Assert.Equal((Year, Year), Errors);
    }

    [Fact]
    public void The_time_until_which_the_machine_was_behind_survives_a_restart()
    {
        Round(3, 0, 0);
        _ownClockErrorMs = -Year;
        Round(3, 0, 0);
        var behindUntil = _trueMs;
        _ownClockErrorMs = 0;
        Round(3, 0, 0);
        Restart(downtime: Minute);

        Assert.Equal(behindUntil, _state.Read(Machine).FileTimeMinMs);
    }

    [Fact]
    public void A_slow_first_response_does_not_move_the_time_ahead_when_the_own_clock_jumps_later()
    {
        const long RoundTripMs = 280;
        var sample = new ClockSample(OffsetOf(0), Estimate: OffsetOf(0), Supported: OffsetOf(0), RoundTripMs);
        Run(Second, () => _state.Compare(Machine, [sample], 3).Compare(Machine, [sample, sample], 3));
        _ownClockErrorMs = -Year;

        Assert.Equal((0, 0), Errors);
    }

    [Fact]
    public void A_damaged_file_counts_as_missing()
    {
        RunAlone(Second);
        ClockFile.Write(_disk, Folder, _state);
        var bytes = _disk.ReadAll($"{Folder}/{ClockFile.Name}")!;
        bytes[9] ^= 1;
        _disk.Replace($"{Folder}/{ClockFile.Name}", bytes);

        Assert.Equal(new RetentionTime(_trueMs, 0, 0), ClockFile.Read(_disk, Folder, new ClockState(Settings)).Read(Machine));
    }

    private long OffsetOf(long error) => _trueMs + error - _monotonicMs;

    private void Round(int nodes, params long[] peers) =>
        Run(Second, () => _state.Compare(Machine, [.. peers.Select(error => new ClockSample(OffsetOf(error)))], nodes));

    private void RunAlone(long ms) => Run(ms, () => _state.AdvanceStandalone(Machine));

    private void Run(long ms, Func<ClockState> update)
    {
        for (var end = _trueMs + ms; _trueMs < end;)
        {
            (_trueMs, _monotonicMs) = (_trueMs + Second, _monotonicMs + Second);
            _state = _state.Advance(Machine);
            _state = update();
        }
    }

    private void Restart(long downtime)
    {
        ClockFile.Write(_disk, Folder, _state);
        (_trueMs, _monotonicMs) = (_trueMs + downtime, 77);
        _state = ClockFile.Read(_disk, Folder, new ClockState(Settings) { UpdatedMs = _monotonicMs });
    }
}
