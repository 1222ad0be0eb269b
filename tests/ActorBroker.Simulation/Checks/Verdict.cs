using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Checks;

/// <summary>Judges symptoms. Within the fault budget, clients must notice nothing. Beyond it, <c>doctor</c> must say what they see.
/// </summary>
internal sealed class Verdict(ScriptContext run)
{
    public List<Symptom> Violations { get; } = [];

    public int Excused { get; private set; }

    /// <summary>After a loss, even an excused one, the model no longer describes the cluster.</summary>
    public bool EndsRun { get => field || Violations.Count > 0; set; }

    /// <summary>Takes the symptoms that have been reported.</summary>
    /// <param name="mayShow">Whether the faults allow symptoms at all.</param>
    /// <returns>Whether an alarm has excused one.</returns>
    public Task<bool> JudgeAsync(bool mayShow, string when = "") => JudgeAsync(mayShow, when, (symptom, report) =>
        (run.Budget.LeavesNoEvidence && symptom.Kind is not (SymptomKind.Destruction or SymptomKind.Flapping or SymptomKind.Divergence))
        || new Excuses(report?.Findings, run.Topics.ConvertAll(topic => topic.Name)).Cover(symptom));

    /// <summary>Takes the symptoms that the remedies have left. Only a finding whose remedy is not simulated still counts, and only if
    /// the remedies have not caused it.</summary>
    /// <param name="before">What <c>doctor</c> reported before them.</param>
    public Task JudgeRemediesAsync(DoctorReport before) => JudgeAsync(mayShow: true, " after the remedies", (symptom, report) =>
        symptom.Kind is SymptomKind.Stop or SymptomKind.Unrepaired
        && before.Findings.Any(Remedies.IsManual) && report?.Findings.Any(Remedies.IsManual) == true);

    private async Task<bool> JudgeAsync(bool mayShow, string when, Func<Symptom, DoctorReport?, bool> isExcused)
    {
        Symptom[] symptoms = [.. run.Symptoms];
        if (symptoms.Length == 0) return false;
        var (report, before) = (await DoctorReport.ReadAsync(run), Excused);
        run.Symptoms.RemoveRange(0, symptoms.Length);
        var said = report is null ? "cannot connect" : $"reports [{report}]";
        foreach (var symptom in symptoms)
        {
            if (mayShow && isExcused(symptom, report))
            {
                Excused++;
                run.World.AddTrace("fault", "excused", $"{symptom}{when}; doctor {said}");
            }
            else
            {
                var text = $"{symptom.Text}{when}; {(mayShow ? "beyond" : "within")} the fault budget, doctor {said}";
                Violations.Add(symptom with { Text = text, IsBeyondBudget = mayShow });
            }
        }

        return Excused > before;
    }
}
