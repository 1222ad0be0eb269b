using ActorBroker.Log;
using ActorBroker.Partitions.Recovery;
using ActorBroker.Raft;
using ActorBroker.Tests.Support;
using OpenedLog = ActorBroker.Partitions.Recovery.OpenedLog;

namespace ActorBroker.Tests.Partitions;

public sealed class LogInspectionTests
{
    private static readonly Offset End = new(10);
    private static readonly HardState New = HardState.New(new Raft.Membership([new ReplicaId(1)]));
    private static readonly HardState CommittedPastEnd = New with { CommitHint = 20 };
    private static readonly HardState StartsPastEnd = New with { Controls = new ControlEntries(20, 20, []) };

    private static readonly EmptyFolder[] Folders =
    [
        .. from stored in new[] { null, New, New.WithoutLog(), CommittedPastEnd }
           from flags in Flags.All(5)
           select new EmptyFolder
           {
               Stored = stored,
               HasPeers = flags[0],
               MayBeUnflushed = flags[1],
               HasNote = flags[2],
               WasPassivatedEmpty = flags[3],
               BeginsPassivated = flags[4],
           },
    ];

    private static readonly OpenedLog[] Logs =
    [
        .. from state in new[] { New, CommittedPastEnd, StartsPastEnd }
           from end in new[] { Offset.Zero, End }
           from closedEnd in new Offset?[] { null, Offset.Zero, End, End + 1 }
           from flags in Flags.All(9)
           where flags[3] || !flags[8]
           let report = new RecoveryReport(flags[0], 0, end, null, 0, null, 0, 0, []) { MayLackTail = flags[1], HadFailedFlush = flags[2] }
           select new OpenedLog(state, report, end, closedEnd)
           {
               HasPeers = flags[3],
               HasWrongEpochs = flags[4],
               HasStoredState = flags[5],
               AcknowledgedUnflushed = flags[6],
               MayHaveRebooted = flags[7],
               IsSuperseded = flags[8],
           },
    ];

    [Fact]
    public void An_empty_folder_is_opened_only_among_peers_and_if_its_files_need_not_exist() => Assert.All(Folders, folder => Assert.Equal(
        folder is { HasPeers: true } and ({ MayBeUnflushed: true } or { WasPassivatedEmpty: true, HasNote: false }),
        LogInspection.OfEmptyFolder(folder) is null));

    [Fact]
    public void A_log_is_missing_if_its_note_or_its_state_shows_that_it_existed() => Assert.All(
        Folders.Where(folder => LogInspection.OfEmptyFolder(folder) is not null),
        folder => Assert.Equal(
            folder is { HasNote: true } or { Stored.CommitHint: > 0 } or { Stored: not null, HasPeers: false }
                or { Stored.Power.MayLackTail: false, BeginsPassivated: true } ? LogEvidence.Missing : LogEvidence.Absent,
            LogInspection.OfEmptyFolder(folder)));

    [Fact]
    public void An_intact_log_has_no_sign_of_a_loss() => Assert.All(Judged(LogEvidence.Intact), log =>
    {
        Assert.Same(New, log.State);
        Assert.False(log.Report.MayLackTail || log.IsSuperseded || log.End < log.ClosedEnd);
        Assert.False(log.HasPeers && (log.HasWrongEpochs || log.End > log.ClosedEnd));
    });

    [Fact]
    public void A_log_is_unflushed_only_if_an_interruption_can_have_taken_acknowledged_records() => Assert.All(
        Judged(LogEvidence.Intact).Concat(Judged(LogEvidence.Unflushed)),
        log => Assert.Equal(
            log is { AcknowledgedUnflushed: true, Report.WasClean: false } && (log.MayHaveRebooted || log.Report.HadFailedFlush)
                && log.End != log.ClosedEnd && (log.End == End || log.HasStoredState),
            LogInspection.OfOpenedLog(log) == LogEvidence.Unflushed));

    [Fact]
    public void A_sole_voter_can_use_every_log_that_opens() => Assert.All(Judged(LogEvidence.Unusable), log => Assert.True(log.HasPeers));

    [Fact]
    public void A_log_that_is_shorter_than_when_it_was_closed_is_a_proven_loss() => Assert.All(
        Logs.Where(log => log.End < log.ClosedEnd), log => Assert.True(LogInspection.OfOpenedLog(log) >= LogEvidence.Shortened));

    [Fact]
    public void A_further_sign_of_a_loss_never_improves_the_evidence() => Assert.All(Logs, log => Assert.All(
        [
            log with { HasWrongEpochs = true }, log with { MayHaveRebooted = true }, log with { AcknowledgedUnflushed = true },
            log with { IsSuperseded = log.HasPeers }, log with { Report = log.Report with { WasClean = false } },
            log with { Report = log.Report with { MayLackTail = true } }, log with { Report = log.Report with { HadFailedFlush = true } },
        ],
        (OpenedLog worse) => Assert.True(LogInspection.OfOpenedLog(worse) >= LogInspection.OfOpenedLog(log))));

    private static OpenedLog[] Judged(LogEvidence evidence)
    {
        var logs = Array.FindAll(Logs, log => LogInspection.OfOpenedLog(log) == evidence);
        Assert.NotEmpty(logs);
        return logs;
    }
}
