using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Cli.Tests.Remedies;

/// <summary>An operator who knows only what <c>doctor</c> prints.</summary>
/// <param name="options">The options that select the cluster.</param>
internal sealed class DoctorUser(params string[] options)
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);

    private readonly HashSet<string> _reported = ["not-checked"];

    /// <summary>Waits for a finding.</summary>
    /// <param name="subject">Null for any.</param>
    /// <param name="command">How its command begins.</param>
    public async Task<PrintedFinding> ExpectAsync(string check, string? subject, string command)
    {
        _reported.Add(check);
        var run = await AwaitAsync(each => Find(each) is not null, $"{check} of {subject} with `{command}`");
        return Find(run)!;

        PrintedFinding? Find(CliRun run) => FindingsOf(run).FirstOrDefault(finding => finding.Check == check
            && (subject is null || finding.Subject == subject)
            && finding.Command.StartsWith($"actorbroker {command}", StringComparison.Ordinal));
    }

    /// <summary>Waits for a finding, and runs its command, which must succeed.</summary>
    /// <returns>The command's output.</returns>
    public async Task<string> FollowAsync(string check, string? subject, string command) =>
        await (await ExpectAsync(check, subject, command)).RunAsync();

    /// <summary>Waits until <c>doctor --strict</c> passes, makes all checks, and has dropped even the advice that was expected.</summary>
    public Task ExpectQuietAsync() =>
        AwaitAsync(run => run.ExitCode == 0 && !FindingsOf(run).Any(finding => _reported.Contains(finding.Check)), "quiet");

    private static IEnumerable<PrintedFinding> FindingsOf(CliRun run) =>
        run.Lines.Select(line => JsonSerializer.Deserialize<PrintedFinding>(line, JsonSerializerOptions.Web)!);

    /// <summary>The short timeout spares the wait for a node that is down. A run that it cuts short is repeated.</summary>
    private Task<CliRun> AwaitAsync(Func<CliRun, bool> isWanted, string wanted) => ActorBroker.Tests.Support.Eventually.GetAsync(
        () => CliRun.OfAsync(["doctor", "--json", "--strict", "--timeout", "6", .. options]), isWanted, TimeLimit, "doctor", wanted);
}

/// <summary>One line of <c>doctor --json</c>.</summary>
internal sealed partial record PrintedFinding(string Check, string? Subject, string Finding, string Remedy, string Command)
{
    /// <summary>Runs the command as a shell would, and asserts that it succeeds.</summary>
    /// <returns>Its output.</returns>
    public async Task<string> RunAsync()
    {
        var run = await TryAsync();
        Assert.True(run.ExitCode == 0, $"{Command}: {run}");
        return run.Output;
    }

    public Task<CliRun> TryAsync() => CliRun.OfAsync([.. WordsOf(Command).Skip(1)]);

    /// <summary>Runs the first command that the remedy's sentence quotes, as it is printed.</summary>
    public Task RunQuotedAsync() => (this with { Command = Remedy.Split('`')[1] }).RunAsync();

    private static IEnumerable<string> WordsOf(string line)
    {
        Assert.True(string.IsNullOrWhiteSpace(Word().Replace(line, "")), $"a shell would interpret a part of: {line}");
        return Word().Matches(line).Select(word => string.Concat(word.Groups["part"].Captures.Select(part => part.Value)));
    }

    [GeneratedRegex(@"(?:'(?<part>[^']*)'|\\(?<part>.)|(?<part>[\w.,:=/@-]))+")]
    private static partial Regex Word();
}
