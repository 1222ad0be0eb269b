using ActorBroker.Administration.Alarms;
using ActorBroker.Administration.Doctor.Catalog;

namespace ActorBroker.Administration.Doctor;

/// <summary>The findings that the nodes report as notices, and that end with their cause. Pure.</summary>
internal static class NoticeChecks
{
    public static IEnumerable<Finding> Of(ClusterSample sample) =>
        from notice in sample.Metrics.Values.SelectMany(node => node.Notices).Distinct()
        where !Alarm.Kinds.Contains(notice.Kind)    // a node of 1.5.0 repeats its alarms as notices
        select notice.Kind == TrashNames.RestoreUnfinished
            ? StorageDefinitions.RestoreUnfinished.FindingOf(
                notice.Subject, $"topic {notice.Subject} is only partly restored, and read-only",
                "trash", "restore", notice.Text, "--as", notice.Subject)
            : CheckCatalog.Reported(notice.Kind).FindingOf(notice.Subject, notice.Text);
}
