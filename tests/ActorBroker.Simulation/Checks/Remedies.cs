using ActorBroker.Administration;
using ActorBroker.Administration.Alarms;
using ActorBroker.Administration.Doctor;
using ActorBroker.Backup.Trash;
using ActorBroker.Cli.Administration;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Partitions.Repair;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Checks;

/// <summary>An operator who does what <c>doctor</c> prints, and who has no backup, so accepts each loss.</summary>
internal sealed class Remedies(ScriptContext run)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    private BrokerAdmin Admin => run.Cluster.Admin;

    /// <summary>Whether the remedy is work on a machine or in the bucket, which no command does.</summary>
    public static bool IsManual(Finding finding) => Excuses.OfNodes.Contains(finding.Check) || finding.Check == "object-lost";

    /// <summary>Keeps applying them while a check runs, because one remedy, or the check's scrub, can reveal the next finding.</summary>
    public async Task ApplyDuringAsync(Func<Task> check)
    {
        await ApplyAsync();
        var checking = check();
        while (await Task.WhenAny(checking, run.World.Pause(Interval)) != checking) await ApplyAsync();
        await checking;
    }

    /// <summary>Reports the findings that outlast their own remedy.</summary>
    public async Task RequireEffectAsync()
    {
        var deadline = run.World.Now + (ClusterCheck.RecoveryMax / 2);
        for (var open = await ApplyAsync(); open is [var first, ..]; open = await ApplyAsync())
        {
            if (run.World.Now > deadline)
            {
                run.Report(SymptomKind.Unrepaired, first.Subject, $"`{first.CommandLine([])}` does not end the finding: {first.Text}");
                return;
            }

            await run.World.Pause(Interval);
        }
    }

    /// <returns>The findings whose remedies it has tried.</returns>
    private async Task<List<Finding>> ApplyAsync()
    {
        List<Finding> tried = [];
        if (await DoctorReport.ReadAsync(run) is not { } report) return tried;
        foreach (var finding in report.Findings)
        {
            if (RemedyOf(finding, report.Sample) is not { } remedy) continue;
            run.World.AddTrace("fault", "remedy", $"{finding.CommandLine([])}, for: {finding.Text}");
            tried.Add(finding);
            await run.TryAsync(ScriptContext.StepTimeout, remedy);
        }

        return tried;
    }

    private Func<Task>? RemedyOf(Finding finding, ClusterSample sample) => finding.Command switch
    {
        ["alarms", "accept", var id] => AcceptanceOf(Alarm.AllOf(sample.Metrics).First(alarm => alarm.Id == id), sample),
        ["trash", "purge", "--kind", var kind] => () => PurgeAsync(kind),
        ["topics", "repair", var topic, ..] => () => RepairAsync(topic),
        ["topics", "elect", var topic, "--accept-loss"] => () => ElectAsync(topic),
        ["transactions", "hanging", var topic, "--abort"] => () => AbortHangingAsync(topic),
        ["cluster", "describe"] when finding.Check == "offline" => () => ReviveAsync(finding.Subject),
        _ => null,
    };

    /// <summary>An entry about markers that differ stays, because its remedy begins with moving directories away.</summary>
    private Func<Task>? AcceptanceOf(Alarm alarm, ClusterSample sample)
    {
        var entries = alarm.Entries.Where(each => !each.Data.Text.EndsWith(LossLedger.MarkersDiffer, StringComparison.Ordinal)).ToList();
        return entries.Count == 0 ? null : () => Admin.AcceptAsync(alarm with { Entries = entries }, sample, default);
    }

    private async Task PurgeAsync(string kind)
    {
        var trash = await Admin.ListTrashAsync("", default);
        foreach (var item in trash.Items.Where(each => each.Entry.Kind == kind)) await Admin.PurgeTrashAsync(item, default);
    }

    private async Task RepairAsync(string topic)
    {
        int[] numbers = [.. PartitionsOf(topic).Select(name => name.Partition)];
        foreach (var node in run.Cluster.Running.ToList()) await Admin.RepairAsync(node.Id, topic, numbers, LossHandling.Force, default);
    }

    private async Task ElectAsync(string topic) => await Admin.ElectLeadersAsync(PartitionsOf(topic), mayLoseData: true);

    /// <summary>For a partition without a leader although all its nodes run, the text names a repair, and then the last resort.</summary>
    private async Task ReviveAsync(string topic)
    {
        await run.TryAsync(ScriptContext.StepTimeout / 2, () => RepairAsync(topic));
        await ElectAsync(topic);
    }

    private async Task AbortHangingAsync(string topic)
    {
        var open = await OpenTransactions.ReadAsync(Admin, PartitionsOf(topic), default);
        foreach (var producer in open.Hanging) await Admin.AbortInPartitionAsync(producer);
    }

    private TopicPartition[] PartitionsOf(string topic) => [.. run.Cluster.Partitions.Keys.Where(name => name.Topic == topic)];
}
