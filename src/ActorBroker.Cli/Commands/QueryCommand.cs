using System.CommandLine;
using System.CommandLine.Parsing;
using System.Diagnostics;
using ActorBroker.Cli.Input;

namespace ActorBroker.Cli.Commands;

/// <summary><c>query</c>. DuckDB is large, so the engine is a separate tool, which runs this same command line.</summary>
internal static class QueryCommand
{
    public const string Name = "query", Program = "actorbroker-query";

    public static readonly Argument<string> Sql = new("SQL") { Description = "One SELECT in DuckDB's dialect. Topics are its tables." };

    public static readonly Option<string> Format = OptionFactory.Choice("--format", "Output format.", "table", "table", "csv", "json");

    public static readonly Option<string?> Since = OptionFactory.Text(
        "--since", $"Only rows with this record timestamp or a later one; older files are not read. {Times.TimestampHelp}", "TIME");

    public static readonly Option<string?> Catalog = OptionFactory.Text(
        "--catalog", "Read tables and schemas through a node, as in http://HOST:9644/iceberg. Default: from the bucket.", "URL");

    public static readonly Option<string?> Cache = OptionFactory.Text(
        "--cache", "Directory for downloaded table files. Default: the user's local application data.", "DIR");

    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(5);

    public static Command Create(CliIo io) =>
        new Command(Name, $"Run SQL over topics: each one's Iceberg table plus the log after it. Needs the tool {Program}.")
        {
            Sql, Format, Since, Catalog, Cache,
        }.WithAction(io, io.QueryEngine ?? StartEngineAsync);

    private static Task StartEngineAsync(CommandContext context) =>
        RunEngineAsync(context, context.Parsed.Tokens.Where(token => token.Type != TokenType.Command).Select(token => token.Value));

    /// <exception cref="CliException">The engine is not installed.</exception>
    public static async Task RunEngineAsync(CommandContext context, IEnumerable<string> arguments)
    {
        using var engine = Process.Start(FindEngine(), arguments);
        await engine.WaitForExitAsync(context.Cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Ctrl-C reaches both processes, so the engine gets time to remove its temporary files and exit. Any other signal reaches only this
        // process, which then has to kill the engine.
        if (!engine.WaitForExit(ExitTimeout))
        {
            engine.Kill();
            context.Cancellation.ThrowIfCancellationRequested();
        }

        context.ExitCode = engine.ExitCode;
    }

    /// <summary>Beside this program, or on the PATH. <see cref="Process"/> itself would also search the current directory.</summary>
    private static string FindEngine()
    {
        var path = Environment.GetEnvironmentVariable("PATH") ?? "";
        string[] folders =
            [AppContext.BaseDirectory, Path.GetDirectoryName(Environment.ProcessPath) ?? "", .. path.Split(Path.PathSeparator)];
        var name = OperatingSystem.IsWindows() ? $"{Program}.exe" : Program;
        return folders.Where(folder => Path.IsPathRooted(folder)).Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists)
            ?? throw new CliException(
                $"queries need the tool {Program}, which is neither beside this program nor on the PATH. The Debian package, the archives "
                + "and the image whose tag ends in -query include it. With the .NET SDK, in a clone: dotnet pack, then "
                + "dotnet tool install --global ActorBroker.Query --source artifacts/package/release");
    }
}
