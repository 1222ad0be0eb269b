namespace ActorBroker.Administration.Doctor;

/// <summary>What holds for every finding of one check.</summary>
/// <param name="Name">For scripts, and the anchor in the runbook.</param>
/// <param name="Page">The section of the manual that has the details, relative to <c>docs/</c>.</param>
/// <param name="Meaning">What the condition means for the user's data.</param>
/// <param name="Remedy">What to do. An empty line separates its cases. <c>doctor</c> prints it before a finding's command, so it ends with
/// what that command does.</param>
internal sealed record CheckDefinition(string Name, Severity Severity, string Page, string Meaning, string Remedy)
{
    public string Meaning { get; } = Unwrapped(Meaning);

    public string Remedy { get; } = Unwrapped(Remedy);

    /// <summary>The Prometheus alerts whose <c>runbook_url</c> leads here.</summary>
    public IReadOnlyList<string> Alerts { get; init; } = [];

    /// <summary>False for a condition that only the history of the metrics shows, and so only an alert.</summary>
    public bool IsReportedByDoctor { get; init; } = true;

    /// <summary>The remedy in the form of <see cref="Finding.Remedy"/>.</summary>
    private string LeadIn => char.ToLowerInvariant(Remedy[0]) + Remedy[1..].TrimEnd('.');

    /// <summary>A finding with this check's remedy. One whose remedy depends on the case is constructed with its own.</summary>
    public Finding FindingOf(string subject, string text, params IReadOnlyList<string> command) =>
        new(this, subject, text, LeadInTo(command), command);

    /// <summary>A finding that no command ends, so it suggests another check.</summary>
    public Finding FindingOf(string subject, string text) => new(this, subject, text, $"{LeadIn}. Then check again", "doctor");

    /// <summary>Whether a command of the runbook is this one, with placeholders in capitals.</summary>
    private static bool IsTemplateOf(string template, IReadOnlyList<string> command) =>
        template.Split(' ') is ["actorbroker", .. var words] && words.Length == command.Count
        && words.Zip(command).All(pair => pair.First == pair.Second || pair.First.Any(char.IsAsciiLetterUpper));

    /// <summary>The runbook spells the command out, which <c>doctor</c> would print twice.</summary>
    private string LeadInTo(IReadOnlyList<string> command)
    {
        if (LeadIn.Split('`') is not [.. var before, var last, var after] || !IsTemplateOf(last, command)) return LeadIn;
        var start = string.Join('`', before);
        return $"{start}{(start.EndsWith(". ", StringComparison.Ordinal) ? "This" : "this")} command{after}";
    }

    private static string Unwrapped(string text) =>
        string.Join("\n\n", text.ReplaceLineEndings("\n").Split("\n\n").Select(paragraph => paragraph.Replace('\n', ' ')));
}
