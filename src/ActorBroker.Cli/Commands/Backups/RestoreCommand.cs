using System.CommandLine;
using ActorBroker.Backup;
using ActorBroker.Cli.Input;
using ActorBroker.Client;

namespace ActorBroker.Cli.Commands.Backups;

/// <summary><c>restore FOLDER</c></summary>
internal sealed class RestoreCommand
{
    private readonly Argument<string> _folder = new("FOLDER") { Description = "Directory, s3://BUCKET/PREFIX or az://CONTAINER/PREFIX." };
    private readonly Option<string?> _topics = OptionFactory.Text(
        "--topics", "Only these topics. Default: all in the last backup.", "NAME,PREFIX*");
    private readonly Option<string?> _groups = OptionFactory.Text(
        "--groups", "Only the committed offsets of these groups; '' for none. Default: all.", "NAME,PREFIX*");
    private readonly Option<string?> _prefix = OptionFactory.Text(
        "--prefix", "Prefix for the restored topics' names. Groups are then restored only with --groups.", "TEXT");
    private readonly Option<string[]> _configs = OptionFactory.Many(
        "--config", "A setting for all restored topics, such as retention.ms=-1; NAME= is the cluster's default; may be repeated.",
        "NAME=VALUE");
    private readonly Option<bool> _renumber = OptionFactory.Flag(
        "--renumber", "Restart the offsets at 0, and translate the committed offsets.");
    private readonly Option<bool> _noSecurity = OptionFactory.Flag(
        "--no-security", "Leave out users, ACLs and quotas, as --topics and --prefix do.");
    private readonly Option<bool> _noTables = OptionFactory.Flag(
        "--no-tables", "Leave out the topics' tables. An enabled table is built anew from the restored records.");

    public static Command Create(CliIo io)
    {
        var it = new RestoreCommand();
        return new Command("restore", "Restore topics, tables, groups and connectors from a backup.")
        {
            it._folder, it._topics, it._groups, it._prefix, it._configs, it._renumber, it._noSecurity, it._noTables,
        }.WithAction(io, it.RunAsync);
    }

    private async Task RunAsync(CommandContext context)
    {
        var options = new RestoreOptions(
            new NameFilter("--topics", context.Get(_topics)),
            new NameFilter("--groups", context.Get(_groups)),
            context.Get(_prefix) ?? "",
            OptionFactory.Pairs("--config", context.Get(_configs)))
        {
            Renumbers = context.Get(_renumber),
            HasTables = !context.Get(_noTables),
            HasSecurity = !context.Get(_noSecurity) && context.Get(_topics) is null && context.Get(_prefix) is null,
        };
        await context.Admin.DescribeClusterAsync(ct: context.Cancellation);    // fails at once if the cluster is unreachable
        using var store = StoreUrl.OpenIfUrl(context.Get(_folder), context.Io);
        using var folder = BackupFolder.Claim(BackupFolder.RootOf(context.Get(_folder), store, context.Io.Clock), mayBeNew: false);
        using var admin = context.RetryingAdmin();
        var run = new RestoreRun(admin, folder, context.Io.ForBackup(), options) { StartClient = context.ClientAsync };
        var (topics, groups) = await run.RunAsync(context.Cancellation).WithAdvice("the same command resumes the restore");
        context.Report(
            topics + run.Connectors == 0
                ? "nothing is left to restore"
                : $"restored "
                    + $"{MessageFormat.Count(topics, "topic")}"
                    + (run.Tables == 0 ? "" : $" with {MessageFormat.Count(run.Tables, "table")}")
                    + (run.Connectors == 0 ? "" : $", {MessageFormat.Count(run.Connectors, "paused connector")}")
                    + $"{(groups == 0 ? "" : $" and the committed offsets of {MessageFormat.Count(groups, "group")}")}: "
                    + $"{run.Progress.Summary}",
            new()
            {
                ["folder"] = folder.Path,
                ["topics"] = topics,
                ["tables"] = run.Tables,
                ["connectors"] = run.Connectors,
                ["groups"] = groups,
                ["records"] = run.Progress.Records,
                ["bytes"] = run.Progress.Bytes,
                ["seconds"] = Math.Round(run.Progress.Elapsed.TotalSeconds, 3),
            });
    }
}
