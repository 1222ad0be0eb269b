using ActorBroker.Administration;
using ActorBroker.Administration.Doctor;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Checks;

/// <summary>The problems and warnings that <c>doctor</c> prints.</summary>
internal sealed record DoctorReport(ClusterSample Sample, Finding[] Findings)
{
    /// <returns>Null if the command fails.</returns>
    public static async Task<DoctorReport?> ReadAsync(ScriptContext run)
    {
        DoctorReport? report = null;
        await run.TryAsync(TimeSpan.FromMinutes(3), async () =>
        {
            var sample = await ClusterSample.ReadAsync(run.Cluster.Admin, default);
            var all = await Diagnosis.FindAsync(run.Cluster.Admin, () => Task.FromResult(run.Cluster.Client), sample, default);
            report = new(sample, [.. all.Where(each => each.Severity != Severity.Advice)]);
        });
        return report;
    }

    public override string ToString() => string.Join(", ", Findings.Select(Describe).Distinct());

    private static string Describe(Finding finding) =>
        string.Join(' ', finding.Ranges.Select(range => $"{range.Topic}:{range.Offsets}").Prepend(finding.Check));
}
