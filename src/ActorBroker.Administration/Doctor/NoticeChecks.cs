namespace ActorBroker.Administration.Doctor;

/// <summary>The findings that the nodes report as notices. Pure.</summary>
internal static class NoticeChecks
{
    public static IEnumerable<Finding> Of(ClusterSample sample) => sample.Metrics.Values.SelectMany(node => node.Notices).Distinct()
        .Select(notice => notice.Kind switch
        {
            CertificateNotices.Expiring or CertificateNotices.Expired => new Finding(
                notice.Kind == CertificateNotices.Expired ? Severity.Problem : Severity.Warning, notice.Kind, notice.Subject, notice.Text,
                "renew the file in broker.security.certificate, which the running node reloads, and check again", "doctor"),
            HungDiskNames.Notice => new Finding(
                Severity.Problem, notice.Kind, notice.Subject, notice.Text,
                "check the volume or its mount; the node recovers by itself once the disk responds", "doctor"),
            HungDiskNames.ErrorNotice => new Finding(
                Severity.Problem, notice.Kind, notice.Subject, notice.Text,
                "its log has the cause; the node recovers by itself once the disk works", "doctor"),
            TrashNames.SettingsDiffer => new Finding(
                Severity.Warning, notice.Kind, notice.Subject, notice.Text,
                "give all nodes the same value in their files, restart them, and check again", "doctor"),
            TrashNames.RestoreUnfinished => new Finding(
                Severity.Warning, notice.Kind, notice.Subject, $"topic {notice.Subject} is only partly restored, and read-only",
                "unless its restore is still running, continue it", "trash", "restore", notice.Text, "--as", notice.Subject),
            TrashNames.PossibleLoss => new Finding(
                Severity.Warning, notice.Kind, notice.Subject, notice.Text,
                "if `trash list` has a tail entry with these records, `trash restore` it before it expires; otherwise produce them again. "
                + "Reset the groups that had read past that offset, and then end the alarm",
                "trash", "purge", notice.Subject, "--kind", notice.Kind),
            TrashNames.UncheckedRecords => new Finding(
                Severity.Warning, notice.Kind, notice.Subject, notice.Text,
                "do that, and then end the alarm, which deletes no records", "trash", "purge", notice.Subject, "--kind", notice.Kind),
            TrashNames.Rollback => new Finding(
                Severity.Problem, notice.Kind, "", notice.Text,
                "retention, compaction and uploads are suspended until you purge this entry; read docs/data-is-missing.md first",
                "trash", "list"),
            _ => new Finding(
                notice.Kind == TrashNames.SetAside ? Severity.Problem : Severity.Warning, notice.Kind, notice.Subject, notice.Text,
                "no recorded decision has deleted this data, so it stays until you purge it; see docs/data-is-missing.md", "trash", "list"),
        });
}
