using System.CommandLine;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Output;

namespace ActorBroker.Cli.Doctor;

/// <summary><c>doctor</c></summary>
internal static class DoctorCommand
{
    /// <summary>The number of findings shown per kind. An offline node causes one for every topic.</summary>
    private const int OfAKindMax = 3;
    private const string Indent = "         ";

    public static Command Create(CliIo io)
    {
        var strict = Opt.Flag("--strict", "Exit code 1 for warnings, too.");
        var all = Opt.Flag("--all", $"Show all findings, not only {OfAKindMax} of each kind.");
        return new Command("doctor", "Check the cluster and suggest fixes. Changes nothing; exit code 1 if there is a problem.")
        {
            strict,
            all,
        }.Does(io, async context =>
        {
            var load = await ClusterSample.ReadAsync(context.Admin, context.Cancellation);
            var found = await Diagnosis.FindAsync(context.Admin, context.ClientAsync, load, context.Cancellation);
            Finding[] findings = [.. found.OrderBy(finding => finding.Severity)];
            if (context.IsJson) WriteJson(context, findings);
            else WriteText(context, load, findings, context.Get(all) ? int.MaxValue : OfAKindMax);
            var worst = context.Get(strict) ? Severity.Warning : Severity.Problem;
            context.ExitCode = findings.Any(finding => finding.Severity <= worst) ? CommandLine.Failed : CommandLine.Ok;
        });
    }

    /// <summary>The options of this call that select the cluster.</summary>
    private static IEnumerable<string> OptionsOf(CommandContext context) =>
        new Option[] { SharedOptions.Bootstrap, SharedOptions.ClientConfig }
        .SelectMany(
            option => context.Parsed.GetResult(option) is { Implicit: false, Tokens: [.., var value] }
                ? [option.Name, value.Value]
                : Array.Empty<string>());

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
                ["remedy"] = finding.Remedy,
                ["command"] = finding.CommandLine(OptionsOf(context)),
            });
        }
    }

    private static void WriteText(CommandContext context, ClusterSample load, Finding[] findings, int ofAKindMax)
    {
        var (output, palette) = (context.Output, context.Output.Palette);
        foreach (var kind in findings.GroupBy(finding => (finding.Severity, finding.Check)))
        {
            var tone = kind.Key.Severity switch
            {
                Severity.Problem => Tone.Bad,
                Severity.Warning => Tone.Warning,
                Severity.Advice => Tone.Faint,
            };
            foreach (var finding in kind.Take(ofAKindMax))
            {
                output.WriteLine(
                    $"{palette.Paint(NameOf(finding.Severity).PadRight(Indent.Length), tone)}"
                        + $"{palette.Paint(TextTable.Printable(finding.Text), Tone.Head)}");
                output.WriteLine($"{Indent}{TextTable.Printable(finding.Remedy)}:");
                output.WriteLine($"{Indent}{palette.Paint(TextTable.Printable(finding.CommandLine(OptionsOf(context))), Tone.Command)}");
                output.WriteLine();
            }

            if (kind.Count() > ofAKindMax) output.WriteLine($"{Indent}… and {kind.Count() - ofAKindMax} more of this kind (--all)\n");
        }

        var (problems, warnings) = (findings.Count(finding => finding.Severity == Severity.Problem),
            findings.Count(finding => finding.Severity == Severity.Warning));
        var verdict = findings.Length == 0
            ? "nothing to change"
            : $"{Words.Count(problems, "problem")}, {Words.Count(warnings, "warning")}";
        if (findings.Count(finding => finding.Check == Diagnosis.NotChecked) is > 0 and var open)
        {
            verdict += $", {Words.Count(open, "check")} not made";
        }

        var groups = load.Groups.Select(group => group.GroupId).Union(load.CommittedOffsets.Select(position => position.GroupId)).Count();
        output.WriteLine(
            $"{Words.Count(load.State.Cluster.Nodes.Length, "node")}, "
                + $"{Words.Count(load.State.Topics.Count(topic => !topic.IsInternal), "topic")}, "
            + $"{(load.Unresponsive.Count > 0 ? "not all groups known" : Words.Count(groups, "group"))}: "
            + $"{palette.Paint(verdict, problems > 0 ? Tone.Bad : warnings > 0 ? Tone.Warning : Tone.Good)}");
    }
}
