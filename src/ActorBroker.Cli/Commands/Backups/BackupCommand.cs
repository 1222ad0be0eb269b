using System.CommandLine;
using ActorBroker.Backup;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Input;
using ActorBroker.Client;

namespace ActorBroker.Cli.Commands.Backups;

/// <summary><c>backup FOLDER</c></summary>
internal sealed class BackupCommand
{
    private const string ResumeAdvice = "the same command resumes from there";
    private readonly Argument<string> _folder = new("FOLDER")
    {
        Description = "Directory, s3://BUCKET/PREFIX or az://CONTAINER/PREFIX. An existing backup is updated incrementally.",
    };
    private readonly Option<string?> _topics = OptionFactory.Text(
        "--topics", "Only these topics. Default: all except internal topics.", "NAME,PREFIX*");
    private readonly Option<string?> _groups = OptionFactory.Text(
        "--groups", "Only the committed offsets of these groups; '' for none. Default: all.", "NAME,PREFIX*");
    private readonly Option<bool> _prune = OptionFactory.Flag(
        "--prune", "Remove data of the selected topics that the cluster has deleted.");
    private readonly Option<bool> _check = OptionFactory.Flag("--check", "Verify the backup's checksums, without a cluster.");
    private readonly Option<bool> _noSecurity = OptionFactory.Flag("--no-security", "Leave out users, ACLs and quotas, as --topics does.");
    private readonly Option<bool> _noTables = OptionFactory.Flag(
        "--no-tables", "Leave out the topics' tables. The backup keeps any earlier copies.");
    private readonly Option<bool> _skipDenied = OptionFactory.Flag(
        "--skip-denied", "Succeed without the settings, groups and delayed records that this user may not read.");

    public static Command Create(CliIo io)
    {
        var it = new BackupCommand();
        return new Command("backup", "Back up topics, tables, groups and connectors to a directory or an object store.")
        {
            it._folder, it._topics, it._groups, it._prune, it._check, it._noSecurity, it._noTables, it._skipDenied,
        }.WithAction(io, it.RunAsync);
    }

    private Task RunAsync(CommandContext context) => context.Get(_check) ? CheckAsync(context) : BackUpAsync(context);

    private async Task CheckAsync(CommandContext context)
    {
        using var store = StoreUrl.OpenIfUrl(context.Get(_folder), context.Io);
        using var folder = BackupFolder.Open(BackupFolder.RootOf(context.Get(_folder), store, context.Io.Clock));
        var (damage, read) = await FolderCheck.RunAsync(folder, context.Io.ForBackup(), context.Cancellation);
        foreach (var each in damage) await context.Io.Error.WriteLineAsync(each);
        if (damage.Count > 0)
        {
            throw new CliException(
                $"the backup in '{folder.Path}' is damaged in {MessageFormat.Count(damage.Count, "place")}, named above");
        }

        var tables = folder.Catalog!.Topics.Count(topic => topic.Table is not null);
        var contents = $"{MessageFormat.Count(folder.Catalog.Topics.Count, "topic")}, {read.Summary}"
            + (tables == 0 ? "" : $", {MessageFormat.Count(tables, "table")}");
        if (folder.Catalog.Ended is null)
        {
            throw new CliException(
                $"the backup in '{folder.Path}' is not finished: a run {folder.Catalog.WhyUnfinished()}, and the next one of these topics "
                    + $"completes it. What is there is undamaged: {contents}");
        }

        if (folder.Catalog.Omitted is [_, ..] omitted)
        {
            throw new CliException($"the backup in '{folder.Path}' lacks {string.Join("; ", omitted)}: grant that, and back up again. "
                + $"What is there is undamaged: {contents}");
        }

        context.Report(
            $"the backup in '{folder.Path}' is whole: {contents}; its last run began {folder.Catalog.Begun:yyyy-MM-dd HH:mm} UTC",
            new()
            {
                ["folder"] = folder.Path,
                ["cluster"] = folder.Catalog.Cluster,
                ["begun"] = folder.Catalog.Begun,
                ["topics"] = folder.Catalog.Topics.Count,
                ["tables"] = tables,
                ["records"] = read.Records,
                ["bytes"] = read.Bytes,
            });
    }

    private async Task BackUpAsync(CommandContext context)
    {
        // Fails before creating the folder if the cluster is unreachable.
        await context.Admin.DescribeClusterAsync(ct: context.Cancellation);
        using var store = StoreUrl.OpenIfUrl(context.Get(_folder), context.Io);
        using var folder = BackupFolder.Claim(BackupFolder.RootOf(context.Get(_folder), store, context.Io.Clock), mayBeNew: true);
        var pendingDelayed = await PendingDelayedRecords.CountAsync(context.Admin, context.Cancellation);
        using var admin = context.RetryingAdmin();
        var run = new BackupRun(admin, folder, context.Io.ForBackup(), admin.Options.RequestTimeout)
        {
            Manifests = context.Get(_noTables) ? null : new ManifestReader(),
        };
        var (topicNames, groupNames) = (new NameFilter("--topics", context.Get(_topics)), new NameFilter("--groups", context.Get(_groups)));
        var topics = await run.RunAsync(topicNames, groupNames, context.Get(_prune), context.Cancellation)
            .WithAdvice($"what was copied is in '{folder.Path}', and {ResumeAdvice}");
        List<string> denied = [.. run.Denied];
        await HiddenNames.ProbeAsync(admin, topicNames, groupNames, denied.Add, context.Cancellation);
        await SettingsBackup.TakeAsync(admin, folder, groupNames, denied.Add, context.Cancellation);
        if (topicNames.IsAll && !context.Get(_noSecurity))
        {
            await SecurityBackup.TakeAsync(admin, folder, context.Io.Error.WriteLine, denied.Add, context.Cancellation);
        }

        folder.Catalog!.Omitted = context.Get(_skipDenied) ? [] : denied;
        folder.Save();
        foreach (var each in denied) await context.Io.WarnAsync($"NOT backed up: {each}");
        await RequireTopicsAsync(context, run, topics);
        var missing = run.HasDelayed ? 0 : await WarnOfDelayedAsync(context, topics, pendingDelayed);
        RequireRest(run, folder.Catalog.Omitted.Count);
        if (run.Tables is not null) await RequireNoOrphanAsync(context, folder.Catalog, topicNames);
        Report(context, folder, run, topics.Count, missing);
    }

    /// <summary>Fails if the cluster has the only copy of a table whose topic is gone.</summary>
    private static async Task RequireNoOrphanAsync(CommandContext context, BackupCatalog catalog, NameFilter topics)
    {
        var copied = catalog.Topics.Where(topic => topic.Table is not null).Select(topic => topic.Id).ToHashSet();
        var orphans = await OrphanedTable.ListAsync(context);
        if (orphans.Find(table => topics.Matches(table.Topic) && !copied.Contains(table.TopicId)) is { } left)
        {
            throw new CliException($"the backup has everything but the table of the purged topic {left.Topic}, which no restore could "
                + $"continue. Copy its files if you need them, and drop it with {left.DropCommand}");
        }
    }

    /// <summary>Fails if a topic is missing from the backup.</summary>
    private async Task RequireTopicsAsync(CommandContext context, BackupRun run, IReadOnlyList<BackedUpTopic> topics)
    {
        var kept = $"The folder keeps what it had of these, and has {MessageFormat.Count(topics.Count, "other topic")}: "
            + $"{run.Progress.Summary} new";
        if (run.Offline.Count > 0)
        {
            throw new CliException(
                $"NOT backed up, as partitions have no leader: {string.Join(", ", run.Offline)}. `actorbroker doctor` says why; then "
                    + $"{ResumeAdvice}. {kept}");
        }

        if (run.Hidden.Count > 0)
        {
            throw new CliException($"NOT backed up, as this user may not describe them: {string.Join(", ", run.Hidden)}. "
                + $"`actorbroker acls allow` grants the permission; to skip them, name another folder. {kept}");
        }

        if (run.Unreadable.Count > 0)
        {
            throw new CliException($"NOT backed up, as this user may not read them: {string.Join(", ", run.Unreadable)}. "
                + $"Grant Read with `actorbroker acls allow USER reader --topic NAME`, or leave them out with --topics. {kept}");
        }

        if (topics.Count == 0 && context.Get(_topics) is null)
        {
            // Listing reassignments needs Describe on the cluster. A user who lacks it probably sees no topics because of missing ACLs.
            const string Nothing = "no topic is backed up: the cluster has none, or none that this user may describe";
            if (await context.Admin.ListReassignmentsAsync(ct: context.Cancellation).IsNotAllowedAsync())
            {
                throw new CliException($"{Nothing}. It may not describe the cluster either: see `actorbroker acls allow`");
            }

            await context.Io.WarnAsync(Nothing);
        }
    }

    /// <summary>Fails if the backup lacks anything else that the user has not left out.</summary>
    private static void RequireRest(BackupRun run, int denials)
    {
        if (run.Tables is { Failures: { Count: > 0 } failures })
        {
            throw new CliException(
                $"NOT backed up: {string.Join("; ", failures.Select(each => $"the table of {each.Key.Name} ({each.Value})"))}. All records "
                + "are backed up, and the folder keeps what it had of the tables. Fix that and repeat the command, or add --no-tables");
        }

        if (denials > 0)
        {
            throw new CliException("the backup is incomplete, as this user lacks the permissions named above. `actorbroker acls allow` "
                + "grants them, and --skip-denied accepts a backup without them");
        }

        if (run.Expired.Count > 0)
        {
            throw new CliException($"the backup lacks records of {string.Join(", ", run.Expired)}, which the cluster has deleted since the "
                + "last run. It has everything else. Back up more often, raise the retention, or accept that with --prune");
        }
    }

    /// <param name="missing">The number of pending delayed records that are left out; null if it is unknown.</param>
    private static void Report(CommandContext context, BackupFolder folder, BackupRun run, int topics, long? missing)
    {
        var (tables, copied) = (run.Tables?.Count ?? 0, run.Tables?.Copied ?? default);
        context.Report(
            $"backed up {MessageFormat.Count(topics, "topic")}: {run.Progress.Summary} new"
                + (tables == 0 ? "" : $"; {MessageFormat.Count(tables, "table")}: {MessageFormat.Count(copied.DataFiles, "data file")}, "
                    + $"{MessageFormat.Size(copied.Bytes)} new")
                + (missing > 0 ? $"; without {MessageFormat.Count(missing.Value, "waiting record")}" : ""),
            new()
            {
                ["folder"] = folder.Path,
                ["cluster"] = folder.Catalog!.Cluster,
                ["topics"] = topics,
                ["groups"] = folder.Catalog.Groups.Count,
                ["records"] = run.Progress.Records,
                ["bytes"] = run.Progress.Bytes,
                ["tables"] = tables,
                ["tableFiles"] = copied.Files,
                ["tableDataFiles"] = copied.DataFiles,
                ["tableBytes"] = copied.Bytes,
                ["seconds"] = Math.Round(run.Progress.Elapsed.TotalSeconds, 3),
                ["waiting"] = missing,
            });
    }

    /// <returns>The number of pending delayed records in these topics, or null if it is unknown.</returns>
    private static async Task<long?> WarnOfDelayedAsync(
        CommandContext context, IReadOnlyList<BackedUpTopic> topics, PendingDelayedRecords counted)
    {
        var pendingDelayed = counted.ByTopic;
        foreach (var topic in topics)
        {
            if (pendingDelayed?.GetValueOrDefault(topic.Name) is > 0 and var count)
            {
                await context.Io.WarnAsync(
                    $"NOT in the backup: {MessageFormat.Count(count, "record")} of {topic.Name} not yet due. A restore does "
                    + "not deliver them, and groups that scheduled them for retry have committed past them: back up again when "
                    + "they are due");
            }
        }

        if (counted.Failure is { } failure && topics.Count > 0)
        {
            await context.Io.WarnAsync(
                $"delayed records that are not yet due are NOT in the backup, and it is not known whether there are any: "
                    + $"{ErrorText.Of(failure)}");
        }

        return pendingDelayed is null ? null : topics.Sum(topic => pendingDelayed.GetValueOrDefault(topic.Name));
    }
}
