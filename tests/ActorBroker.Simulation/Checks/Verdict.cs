using ActorBroker.Administration;
using ActorBroker.Administration.Doctor;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Checks;

/// <summary>Judges symptoms. Within the fault budget, clients must notice nothing. Beyond it, <c>doctor</c> must say what they see.
/// </summary>
internal sealed class Verdict(ScriptContext run)
{
    /// <summary>The checks of <c>doctor</c> that tell of lost or wrong data. Add a new alarm to one of these lists.</summary>
    private static readonly string[] LossAlarms = ["damage", "records-lost", "object-lost", "set-aside", "rollback", "possible-loss"];

    private static readonly string[] StopAlarms =
    [
        .. LossAlarms, "no-metadata-leader", "node-away", "node-silent", "offline", "too-few-in-sync", "storage-error", "disk-full",
        "slow-disk", "hung-disk", "kafka-link-broken", "hanging-transaction", "connector-failing",
    ];

    private static readonly string[] Alarms = [.. StopAlarms, "under-replicated", "object-store", "upload-lag"];

    public List<Symptom> Violations { get; } = [];

    public int Excused { get; private set; }

    /// <summary>After a loss, even an excused one, the model no longer describes the cluster.</summary>
    public bool EndsRun { get => field || Violations.Count > 0; set; }

    /// <summary>Takes the symptoms that have been reported.</summary>
    /// <param name="mayShow">Whether the faults allow symptoms at all.</param>
    /// <returns>Whether an alarm has excused one.</returns>
    public async Task<bool> JudgeAsync(bool mayShow, string when = "")
    {
        Symptom[] symptoms = [.. run.Symptoms];
        if (symptoms.Length == 0) return false;
        var (findings, before) = (await DiagnoseAsync(), Excused);
        run.Symptoms.RemoveRange(0, symptoms.Length);
        var said = findings is null ? "cannot connect" : $"reports [{string.Join(' ', findings.Select(each => each.Check).Distinct())}]";
        foreach (var symptom in symptoms)
        {
            var isExcusable = mayShow && symptom.Kind is not (SymptomKind.Destruction or SymptomKind.Flapping);
            if (isExcusable && (run.Budget.LeavesNoEvidence || findings is null || findings.Any(finding => Explains(finding, symptom))))
            {
                Excused++;
                run.World.AddTrace("fault", "excused", $"{symptom}; doctor {said}");
            }
            else
            {
                var text = $"{symptom.Text}{when}; {(mayShow ? "beyond" : "within")} the fault budget, doctor {said}";
                Violations.Add(symptom with { Text = text, IsBeyondBudget = mayShow });
            }
        }

        return Excused > before;
    }

    /// <summary>Wrong data needs an alarm that names its topic. A stop may also come from a node or an internal topic.</summary>
    private bool Explains(Finding finding, Symptom symptom) => symptom.Kind switch
    {
        _ when finding.Subject != symptom.Subject && symptom.Subject.Length > 0 && run.TopicsOf(finding.Subject).Count > 0 => false,
        SymptomKind.Unrepaired => true,
        SymptomKind.Stop => StopAlarms.Contains(finding.Check),
        _ => LossAlarms.Contains(finding.Check)
            && (symptom.Subject.Length == 0 || finding.Subject == symptom.Subject
                || finding.Subject is "" or "__schemas" or "__transaction_state"),
    };

    /// <returns>The alarms; null if the command fails, which an operator cannot overlook either.</returns>
    private async Task<Finding[]?> DiagnoseAsync()
    {
        Finding[]? findings = null;
        await run.TryAsync(TimeSpan.FromMinutes(3), async () =>
        {
            var sample = await ClusterSample.ReadAsync(run.Cluster.Admin, default);
            var all = await Diagnosis.FindAsync(run.Cluster.Admin, () => Task.FromResult(run.Cluster.Client), sample, default);
            findings = [.. all.Where(each => each.Severity != Severity.Advice && Alarms.Contains(each.Check))];
        });
        return findings;
    }
}
