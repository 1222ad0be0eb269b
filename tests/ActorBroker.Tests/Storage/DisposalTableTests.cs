using ActorBroker.Storage.Disposal;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Storage;

public sealed class DisposalTableTests
{
    private static readonly RemovedFolder[] Folders =
    [
        .. from reason in new[] { Removal.Unassigned, Removal.Unusable, Removal.Outdated, Removal.Unknown }
           from fate in Enum.GetValues<TopicFate>().Cast<TopicFate?>().Append(null)
           from flags in Flags.All(6)
           where fate == TopicFate.Trashed || !flags[0]
           select new RemovedFolder(reason, fate, flags[0], flags[1], flags[2], flags[3], flags[4], flags[5]),
    ];

    [Fact]
    public void A_directory_that_the_metadata_does_not_know_stays_with_an_alarm_even_on_a_full_disk() => Assert.All(
        Folders.Where(folder => folder is { Fate: TopicFate.Unknown } or { Reason: Removal.Unknown, Fate: null or TopicFate.Exists }),
        folder => Assert.Equal(DisposalVerdict.KeepWithAlarm, VerdictOn(folder)));

    [Fact]
    public void A_suspended_node_deletes_a_known_topic_only_if_it_is_deleted_and_space_is_short() => Assert.All(
        Folders.Where(folder => folder is { IsSuspended: true, Fate: not null } && VerdictOn(folder) == DisposalVerdict.Delete),
        folder => Assert.True(folder is { Fate: TopicFate.Deleted or TopicFate.Trashed, IsShortOfSpace: true }));

    [Fact]
    public void A_recorded_decision_raises_no_alarm_without_a_suspension() => Assert.All(
        Folders.Where(folder => !folder.IsSuspended && VerdictOn(folder) == DisposalVerdict.KeepWithAlarm),
        folder => Assert.True(folder is { Fate: TopicFate.Unknown } or { Reason: Removal.Unknown, Fate: null or TopicFate.Exists }));

    [Fact]
    public void A_directory_with_a_place_in_the_trash_is_never_deleted() => Assert.All(
        Folders.Where(folder => folder.HasPlaceInTrash), folder => Assert.NotEqual(DisposalVerdict.Delete, VerdictOn(folder)));

    [Fact]
    public void Only_the_records_of_an_outdated_unusable_or_rebuilt_log_are_kept_as_a_tail() => Assert.All(
        Folders.Where(folder => VerdictOn(folder) != DisposalVerdict.KeepWithAlarm),
        folder => Assert.Equal(
            folder is { KeepsTails: true, IsEmpty: false }
                and ({ Reason: Removal.Outdated or Removal.Unusable } or { Fate: TopicFate.Exists, IsRebuilding: true }),
            VerdictOn(folder) == DisposalVerdict.KeepAsTail));

    [Fact]
    public void A_suspension_never_keeps_less() =>
        Assert.All(Folders, folder => Assert.True(VerdictOn(folder with { IsSuspended = true }) >= VerdictOn(folder)));

    [Fact]
    public void Whatever_is_set_aside_has_a_reason() => Assert.All(
        Folders.Select(DisposalTable.ForFolder), each => Assert.Equal(each.Verdict >= DisposalVerdict.KeepAsTail, each.Why is not null));

    [Fact]
    public void A_tail_is_kept_as_far_as_it_may_have_been_committed() => Assert.All(Flags.All(2), flags =>
    {
        var (isSuspended, keepsTails) = (flags[0], flags[1]);
        var unsure = isSuspended ? DisposalVerdict.KeepWithAlarm : keepsTails ? DisposalVerdict.KeepAsTail : DisposalVerdict.Delete;
        Removal[] reasons = [Removal.UncommittedTail, Removal.RecoveredTail, Removal.UntrackedTail, Removal.CommittedTail];

        Assert.Equal(
            [DisposalVerdict.Delete, unsure, unsure, DisposalVerdict.KeepWithAlarm],
            reasons.Select(reason => DisposalTable.ForTail(reason, isSuspended, keepsTails)));
    });

    private static DisposalVerdict VerdictOn(RemovedFolder folder) => DisposalTable.ForFolder(folder).Verdict;
}
