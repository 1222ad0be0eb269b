using System.Text.RegularExpressions;
using ActorBroker.Administration.Doctor;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>Renders the catalogue of checks as a page, and links the Prometheus alerts to it.</summary>
internal static partial class Runbook
{
    public const string Page = "docs/reference/runbook.md", AlertsFile = "config/prometheus/alerts.yml";

    public static string Render() =>
        string.Concat(CheckCatalog.Sections.Select(section => $"\n## {section.Title}\n{string.Concat(section.Checks.Select(Render))}"));

    public static IEnumerable<string> AlertsIn(string rules) => AlertUpToAnnotations().Matches(rules).Select(rule => rule.Groups[2].Value);

    public static string WithLinks(string rules) => AlertUpToAnnotations().Replace(rules, rule =>
    {
        var check = CheckCatalog.All.Single(each => each.Alerts.Contains(rule.Groups[2].Value));
        return $"{rule.Groups[1].Value}          runbook_url: {Page}#{check.Name}\n";
    });

    private static string Render(CheckDefinition check)
    {
        var severity = check.IsReportedByDoctor ? $"{check.Severity} in `doctor`" : "Only an alert";
        var alerts = string.Concat(check.Alerts.Select(alert => $" · `{alert}`"));
        return $"\n### {check.Name}\n\n{severity}{alerts} · [Details](../{check.Page})\n\n{check.Meaning}\n\n{check.Remedy}\n";
    }

    [GeneratedRegex(@"(- alert: (\w+)\n.*?annotations:\n)(?: +runbook_url: [^\n]*\n)?", RegexOptions.Singleline)]
    private static partial Regex AlertUpToAnnotations();
}
