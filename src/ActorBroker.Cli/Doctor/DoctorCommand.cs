using System.CommandLine;
using ActorBroker.Administration;
using ActorBroker.Administration.Doctor;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Output;

namespace ActorBroker.Cli.Doctor;

/// <summary><c>doctor</c></summary>
internal static class DoctorCommand
{
    /// <summary>The number of findings shown per kind. An offline node causes one for every topic.</summary>
    private const int FindingsPerKindMax = 3;
    private const string Indent = "         ";

    public static Command Create(CliIo io)
    {
        var strict = OptionFactory.Flag("--strict", "Exit code 1 for warnings, too.");
        var all = OptionFactory.Flag("--all", $"Show all findings, not only {FindingsPerKindMax} of each kind.");
        var explain = OptionFactory.Text("--explain", "Only show what a check or a Prometheus alert means, and its remedy.", "NAME");
        return new Command("doctor", "Check the cluster and suggest fixes. Changes nothing; exit code 1 for a problem or a missed check.")
        {
            strict,
            all,
            explain,
        }.WithAction(io, async context =>
        {
            if (context.Get(explain) is { } name)
            {
                Explain(context, name);
                return;
            }

            var sample = await ClusterSample.ReadAsync(context.Admin, context.Cancellation);
            var found = await Diagnosis.FindAsync(context.Admin, context.ClientAsync, sample, context.Cancellation);
            var options = ClusterOptions.Of(context.Parsed);
            Finding[] findings = [.. found.Select(finding => finding.WithOptions(options)).OrderBy(finding => finding.Severity)];
            if (context.IsJson) WriteJson(context, findings);
            else WriteText(context, sample, findings, context.Get(all) ? int.MaxValue : FindingsPerKindMax);
            var worst = context.Get(strict) ? Severity.Warning : Severity.Problem;
            var isComplete = findings.All(finding => finding.Check != Diagnosis.NotChecked);
            var isHealthy = findings.All(finding => finding.Severity > worst);
            context.ExitCode = isComplete && isHealthy ? CommandLine.Ok : CommandLine.Failed;
        });
    }

    private static void Explain(CommandContext context, string name)
    {
        var check = CheckCatalog.All.FirstOrDefault(each => each.Name == name || each.Alerts.Contains(name))
            ?? throw new UsageException($"there is no check or alert '{name}'. The checks are: "
                + string.Join(", ", CheckCatalog.All.Select(each => each.Name).Order(StringComparer.Ordinal)));
        if (context.IsJson)
        {
            context.Json.Write(new()
            {
                ["severity"] = NameOf(check.Severity),
                ["check"] = check.Name,
                ["meaning"] = check.Meaning,
                ["remedy"] = check.Remedy,
                ["page"] = $"docs/{check.Page}",
            });
            return;
        }

        context.Output.WriteLine($"{check.Name} ({NameOf(check.Severity)})\n\n{check.Meaning}\n\n{check.Remedy}\n\nSee docs/{check.Page}");
    }

    private static string NameOf(Severity severity) => severity.ToString().ToLowerInvariant();

    private static void WriteJson(CommandContext context, Finding[] findings)
    {
        foreach (var finding in findings)
        {
            context.Json.Write(new()
            {
                ["severity"] = NameOf(finding.Severity),
                ["check"] = finding.Check,
                ["subject"] = finding.Subject.Length == 0 ? null : finding.Subject,
                ["finding"] = finding.Text,
                ["meaning"] = finding.Definition.Meaning,
                ["remedy"] = finding.Remedy,
                ["command"] = finding.CommandLine(ClusterOptions.Of(context.Parsed)),
            });
        }
    }

    private static void WriteText(CommandContext context, ClusterSample sample, Finding[] findings, int ofAKindMax)
    {
        var (output, palette) = (context.Output, context.Output.Palette);
        foreach (var kind in findings.GroupBy(finding => (finding.Severity, finding.Check)))
        {
            var tone = kind.Key.Severity switch
            {
                Severity.Problem => TextStyle.Bad,
                Severity.Warning => TextStyle.Warning,
                Severity.Advice => TextStyle.Faint,
            };
            foreach (var finding in kind.Take(ofAKindMax))
            {
                output.WriteLine(
                    $"{palette.Paint(NameOf(finding.Severity).PadRight(Indent.Length), tone)}"
                        + $"{palette.Paint(TextTable.Printable(finding.Text), TextStyle.Head)}");
                output.WriteLine($"{Indent}{TextTable.Printable(finding.Remedy)}:");
                var command = finding.CommandLine(ClusterOptions.Of(context.Parsed));
                output.WriteLine($"{Indent}{palette.Paint(TextTable.Printable(command), TextStyle.Command)}");
                output.WriteLine();
            }

            if (kind.Count() > ofAKindMax) output.WriteLine($"{Indent}… and {kind.Count() - ofAKindMax} more of this kind (--all)\n");
            if (kind.Key.Severity != Severity.Advice)
            {
                var more = $"what it means for your data: {CommandLine.Name} doctor --explain {kind.Key.Check}";
                output.WriteLine($"{Indent}{palette.Paint(TextTable.Printable(more), TextStyle.Faint)}\n");
            }
        }

        var (problems, warnings) = (findings.Count(finding => finding.Severity == Severity.Problem),
            findings.Count(finding => finding.Severity == Severity.Warning));
        var verdict = findings.Length == 0
            ? "nothing to change"
            : $"{MessageFormat.Count(problems, "problem")}, {MessageFormat.Count(warnings, "warning")}";
        if (findings.Count(finding => finding.Check == Diagnosis.NotChecked) is > 0 and var open)
        {
            verdict += $", {MessageFormat.Count(open, "check")} not made";
        }

        var groups = sample.Groups.Select(group => group.GroupId).Union(sample.CommittedOffsets.Select(position => position.GroupId))
            .Count();
        output.WriteLine(
            $"{MessageFormat.Count(sample.State.Cluster.Nodes.Length, "node")}, "
                + $"{MessageFormat.Count(sample.State.Topics.Count(topic => !topic.IsInternal), "topic")}, "
            + $"{(sample.Unresponsive.Count > 0 ? "not all groups known" : MessageFormat.Count(groups, "group"))}: "
            + $"{palette.Paint(verdict, problems > 0 ? TextStyle.Bad : warnings > 0 ? TextStyle.Warning : TextStyle.Good)}");
    }
}
