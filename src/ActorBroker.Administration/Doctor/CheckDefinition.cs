namespace ActorBroker.Administration.Doctor;

/// <summary>What holds for every finding of one check.</summary>
/// <param name="Name">For scripts, and the anchor in the runbook.</param>
/// <param name="Page">The section of the manual that has the details, relative to <c>docs/</c>.</param>
/// <param name="Meaning">What the condition means for the user's data.</param>
/// <param name="Remedy">What to do. An empty line separates its cases.</param>
internal sealed record CheckDefinition(string Name, Severity Severity, string Page, string Meaning, string Remedy)
{
    public string Meaning { get; } = Unwrapped(Meaning);

    public string Remedy { get; } = Unwrapped(Remedy);

    /// <summary>The Prometheus alerts whose <c>runbook_url</c> leads here.</summary>
    public IReadOnlyList<string> Alerts { get; init; } = [];

    /// <summary>False for a condition that only the history of the metrics shows, and so only an alert.</summary>
    public bool IsReportedByDoctor { get; init; } = true;

    private static string Unwrapped(string text) =>
        string.Join("\n\n", text.ReplaceLineEndings("\n").Split("\n\n").Select(paragraph => paragraph.Replace('\n', ' ')));
}
