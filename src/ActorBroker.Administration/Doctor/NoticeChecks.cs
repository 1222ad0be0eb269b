using ActorBroker.Administration.Alarms;

namespace ActorBroker.Administration.Doctor;

/// <summary>The findings that the nodes report as notices, and that end with their cause. Pure.</summary>
internal static class NoticeChecks
{
    public static IEnumerable<Finding> Of(ClusterSample sample) =>
        from notice in sample.Metrics.Values.SelectMany(node => node.Notices).Distinct()
        where !Alarm.Kinds.Contains(notice.Kind)    // a node of 1.5.0 repeats its alarms as notices
        select notice.Kind == TrashNames.RestoreUnfinished
            ? new Finding(
                notice.Kind, notice.Subject, $"topic {notice.Subject} is only partly restored, and read-only",
                "unless its restore is still running, continue it", "trash", "restore", notice.Text, "--as", notice.Subject)
            : new Finding(CheckCatalog.Reported(notice.Kind), notice.Subject, notice.Text, RemedyOf(notice.Kind), "doctor");

    private static string RemedyOf(string kind) => kind switch
    {
        CertificateNotices.Expiring or CertificateNotices.Expired =>
            "renew the files in broker.security.certificate and certificate-key, which the running node reloads, and check again",
        HungDiskNames.Notice => "check the volume or its mount; the node recovers by itself once the disk responds",
        HungDiskNames.ErrorNotice => "its log has the cause; the node recovers by itself once the disk works",
        TrashNames.SettingsDiffer => "give all nodes the same value in their files, restart them, and check again",
        _ => "use the tool of the nodes' release, which knows the remedy",
    };
}
