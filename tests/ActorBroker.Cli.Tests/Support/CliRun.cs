using System.Text;
using System.Text.Json;

namespace ActorBroker.Cli.Tests.Support;

/// <summary>The result of running the command line in the test's process, with captured streams.</summary>
internal sealed record CliRun(int ExitCode, byte[] OutputBytes, string Error)
{
    public string Output => Encoding.UTF8.GetString(OutputBytes);

    public string[] Lines => Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    public IReadOnlyList<JsonElement> Json => [.. Lines.Select(line => JsonElement.Parse(line))];

    public static Task<CliRun> OfAsync(params string[] args) => WithInputAsync([], args);

    public static Task<CliRun> WithInputAsync(string input, params string[] args) => WithInputAsync(Encoding.UTF8.GetBytes(input), args);

    public static Task<CliRun> WithInputAsync(byte[] input, params string[] args) => OnClockAsync(TimeProvider.System, input, args);

    public static async Task<CliRun> OnClockAsync(TimeProvider clock, byte[] input, string[] args)
    {
        using var output = new MemoryStream();
        using var stdin = new MemoryStream(input);
        using var error = new StringWriter { NewLine = "\n" };
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var exitCode = await CommandLine.RunAsync(
            WithOneBootstrap(args), new CliIo(stdin, output, error, IsInteractive: false, clock), limit.Token);
        return new CliRun(exitCode, output.ToArray(), error.ToString());
    }

    /// <summary>Replaces the record's generated <c>ToString</c>, which would read <see cref="Json"/> and throw if the output is not
    /// JSON.</summary>
    public override string ToString() => $"exit code {ExitCode}: {Output}{Error}";

    /// <summary>Asserts that the run succeeded.</summary>
    public CliRun Ok()
    {
        Assert.True(ExitCode == 0, $"exit code {ExitCode}: {Error}");
        return this;
    }

    /// <summary>Asserts that the run failed with one line on standard error.</summary>
    public CliRun FailedWith(int exitCode)
    {
        Assert.Equal(exitCode, ExitCode);
        Assert.StartsWith("error: ", Error, StringComparison.Ordinal);
        Assert.Single(Error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        return this;
    }

    /// <summary>A test's helpers add the cluster's address to each command, also to a printed one that has it already.</summary>
    private static string[] WithOneBootstrap(string[] args)
    {
        int[] at = [.. Enumerable.Range(1, Math.Max(0, args.Length - 1)).Where(i => args[i - 1] is "--bootstrap" or "-b")];
        return at is [var first, var second] && args[first] == args[second] ? [.. args[..(second - 1)], .. args[(second + 1)..]] : args;
    }
}
