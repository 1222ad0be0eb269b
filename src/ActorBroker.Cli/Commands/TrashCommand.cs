using System.CommandLine;
using System.Globalization;
using ActorBroker.Administration;
using ActorBroker.Backup.Trash;
using ActorBroker.Cli.Output;

namespace ActorBroker.Cli.Commands;

/// <summary><c>trash</c></summary>
internal static class TrashCommand
{
    public static Command Create(CliIo io) => new("trash", "List, restore and purge deleted topics, and data that nodes have set aside.")
    {
        new Command("list", "Show what the trash holds, the newest first.").WithAction(io, ListAsync),
        Restore(io),
        Purge(io),
    };

    private static Argument<string> Entry() => SharedOptions.Topic("Name of the topic, or the ID of an entry.");

    private static async Task ListAsync(CommandContext context)
    {
        var list = await ReadListAsync(context);
        var entries = Array.ConvertAll(list.Items, item => item.Entry);
        var usage = await TrashUsage.ReadAsync(context.Admin, list, context.Cancellation);
        var table = new TextTable("TOPIC", "KIND", "SINCE", "UNTIL", "ID", "SIZE", "RECORDS", "REASON");
        foreach (var entry in entries)
        {
            var size = usage.BytesOf(entry.EntryId) is { } bytes ? MessageFormat.Size(bytes) : "";
            table.Add(
                entry.Topic, entry.Kind, TimeOf(entry.AtMs) ?? "", TimeOf(entry.ExpiresAtMs) ?? "no limit", entry.EntryId, size,
                $"{usage.RecordsOf(entry.EntryId)}", entry.Reason);
        }

        context.List(table, entries, entry => new()
        {
            ["topic"] = entry.Topic.Length > 0 ? entry.Topic : null,
            ["kind"] = entry.Kind,
            ["since"] = TimeOf(entry.AtMs),
            ["until"] = TimeOf(entry.ExpiresAtMs),
            ["id"] = entry.EntryId,
            ["reason"] = entry.Reason.Length > 0 ? entry.Reason : null,
            ["bytes"] = usage.BytesOf(entry.EntryId),
            ["records"] = usage.RecordsOf(entry.EntryId),
        });
    }

    private static Command Restore(CliIo io)
    {
        var (entry, name) = (Entry(), OptionFactory.Text("--as", "Copy the records to a new topic of this name.", "NEW"));
        var acceptLoss = OptionFactory.Flag("--accept-loss", "Restore what is left, even if records or committed offsets are missing.");
        const string Description = "Undelete a topic, or copy an entry to a new topic. Repeat the command to continue a copy.";
        return new Command("restore", Description) { entry, name, acceptLoss }.WithAction(io, async context =>
        {
            var (item, progress) = (await FindAsync(context, context.Get(entry)), new Progress(io));
            var target = context.Get(name) ?? item.Entry.Topic;
            if (item.Entry.Kind is TrashNames.Rollback or TrashNames.UnknownObjects or TrashNames.PossibleLoss
                or TrashNames.UncheckedRecords)
            {
                throw new CliException(
                    $"an entry of the kind {item.Entry.Kind} cannot be restored. Records that a node has kept are in entries of the kinds "
                    + "tail and set-aside: see `actorbroker trash list` and docs/data-is-missing.md");
            }

            var restore = new TrashRestore(context.Admin, item, target)
            {
                AcceptsLoss = context.Get(acceptLoss),
                Progress = run => progress.Report(
                    $"{run.OffsetsCopied} of {run.OffsetsTotal} offsets restored, {MessageFormat.Size(run.BytesCopied)} copied"),
            };
            if (io.IsInteractive && item.Entry.Kind == TrashNames.Retention
                && await TopicContents.ReadAsync(context.Admin, item.Entry.Topic, context.Cancellation) is { } live)
            {
                await context.NoteAsync($"This copies what retention has removed, and {TopicContents.Text(live.Records)} that "
                    + $"{item.Entry.Topic} still has, to {target}. Ctrl-C stops it.");
            }

            await restore.RunAsync(context.Cancellation);
            foreach (var loss in restore.Losses) await io.Error.WriteLineAsync($"warning: {TextTable.Printable(loss)}");
            var aborted = restore.AbortedTransactions > 0
                ? $"; aborted {MessageFormat.Count(restore.AbortedTransactions, "open transaction")}"
                : "";
            var remark = restore.IsUndeleted ? await RemarkOnRetentionAsync(context, item) : ". The entry stays in the trash";
            context.Report(
                $"restored topic {target}: {MessageFormat.Count(restore.OffsetsTotal, "offset")}, and the committed offsets of "
                    + $"{MessageFormat.Count(restore.Groups, "group")}{aborted}{remark}",
                new()
                {
                    ["topic"] = target,
                    ["offsets"] = restore.OffsetsTotal,
                    ["groups"] = restore.Groups,
                    ["abortedTransactions"] = restore.AbortedTransactions,
                    ["losses"] = restore.Losses.ToJson(loss => loss),
                    ["undeleted"] = restore.IsUndeleted,
                });
        });
    }

    /// <summary>An undelete returns the topic as it was, so it does not take back a shortened retention.</summary>
    private static async Task<string> RemarkOnRetentionAsync(CommandContext context, TrashItem undeleted)
    {
        var items = (await context.Admin.ListTrashAsync(undeleted.Entry.Topic, context.Cancellation)).Items;
        var entry = Array.Find(items, each => (each.Entry.Kind, each.Entry.TopicId) == (TrashNames.Retention, undeleted.Entry.TopicId));
        return entry is null ? "" : ". Its retention was shortened before the deletion, and "
            + $"`{CommandLine.Name} trash restore {entry.Entry.EntryId} --as NEW` brings back what that has removed";
    }

    private static Command Purge(CliIo io)
    {
        var entry = new Argument<string?>("TOPIC") { Description = Entry().Description, Arity = ArgumentArity.ZeroOrOne };
        const string KindDescription = "Purge the topic's entries of a kind that `trash list` shows; without a topic, those of all topics.";
        var kind = OptionFactory.Text("--kind", KindDescription, "KIND").AcceptOnlyFromAmong(
            TrashNames.Deleted, TrashNames.Retention, TrashNames.SetAside, TrashNames.Tail, TrashNames.Rollback, TrashNames.UnknownObjects,
            TrashNames.PossibleLoss, TrashNames.UncheckedRecords);
        const string Description = "Destroy an entry for good. To end its alarm and keep the data, use `alarms accept`.";
        return new Command("purge", Description) { entry, kind, Confirmation.Yes }.WithAction(io, async context =>
        {
            var items = (context.Get(entry), context.Get(kind)) switch
            {
                ({ } name, null) => [await FindAsync(context, name)],
                (null, { } wanted) => Array.FindAll(await ReadAsync(context), item => item.Entry.Kind == wanted),
                ({ } name, { } wanted) => await FindAllAsync(context, name, wanted),
                _ => throw new UsageException("name a topic or an entry's ID, or give --kind"),
            };
            await context.ConfirmOnTerminalAsync(() => EffectOfPurgeAsync(context, items));
            foreach (var item in items) await context.Admin.PurgeTrashAsync(item, context.Cancellation);
            var topics = string.Join(", ", items.Select(item => item.Entry.Topic).Where(topic => topic.Length > 0).Distinct());
            context.Report(
                $"purged {items.Length} {(items is [var first, ..] ? $"{first.Entry.Kind} " : "")}"
                    + (items.Length == 1 ? "entry" : "entries")
                    + (topics.Length > 0 ? $" of {TextTable.Printable(topics)}" : "")
                    + (items is [] ? ": the topics that you may describe have none of this kind" : ""),
                new() { ["purged"] = items.ToJson(item => item.Entry.EntryId) });
        });
    }

    public static async Task<string?> EffectOfPurgeAsync(CommandContext context, TrashItem[] items)
    {
        var losses = Array.FindAll(items, item => item.Entry.Kind is not (TrashNames.PossibleLoss or TrashNames.UncheckedRecords));
        if (losses is []) return null;
        if (Array.Exists(losses, item => item.Entry.Kind == TrashNames.Rollback))
        {
            return "Retention, compaction and uploads will resume, and newer records in the object store will be deleted for good.";
        }

        var usage = await TrashUsage.ReadAsync(context.Admin, new TrashList(losses, [], Obstacle: null), context.Cancellation);
        var records = losses.Aggregate((long?)0, (sum, item) => sum + usage.RecordsOf(item.Entry.EntryId));
        var bytes = losses.Aggregate((long?)0, (sum, item) => sum + usage.BytesOf(item.Entry.EntryId));
        return $"This destroys {TopicContents.Text(records)}{(bytes is null ? "" : $" ({MessageFormat.Size(bytes.Value)})")} in "
            + $"{losses.Length} {(losses.Length == 1 ? "entry" : "entries")} of the trash, for good.";
    }

    /// <summary>A name is never resolved by guessing: a topic that a client has created again may be in the trash too.</summary>
    private static async Task<TrashItem> FindAsync(CommandContext context, string name)
    {
        var named = await ReadNamedAsync(context, name);
        var hidden = named.Where(item => item.IsHiddenTopic).Select(item => item.Entry.TopicId).ToHashSet();
        return Array.FindAll(named, item => item.Entry.EntryId == name || item.Entry.Kind switch
        {
            TrashNames.Tail or TrashNames.UncheckedRecords => false,
            TrashNames.Retention => !hidden.Contains(item.Entry.TopicId),    // the name means the deleted topic itself
            _ => true,
        }) switch
        {
            [var item] => item,
            [] when named is [{ Entry: var other }, ..] => throw new CliException(
                $"a topic's name alone does not select its {other.Kind} entries: add --kind {other.Kind} to purge them, or give an ID"),
            [] => throw new CliException($"the trash has no topic or entry '{name}': see `{CommandLine.Name} trash list`"),
            var several => throw new CliException($"the trash has {several.Length} entries of {name}, so name one by its ID: "
                + string.Join(", ", several.Take(10).Select(it => $"{it.Entry.EntryId} ({it.Entry.Kind}, {TimeOf(it.Entry.AtMs)})"))),
        };
    }

    /// <summary>Each node raises its own alarm, so a topic can have several entries of one kind.</summary>
    private static async Task<TrashItem[]> FindAllAsync(CommandContext context, string name, string kind) =>
        Array.FindAll(await ReadNamedAsync(context, name), item => item.Entry.Kind == kind) is [_, ..] found
            ? found
            : throw new CliException($"the trash has no {kind} entry of '{name}': see `{CommandLine.Name} trash list`");

    private static async Task<TrashItem[]> ReadNamedAsync(CommandContext context, string name) =>
        Array.FindAll(await ReadAsync(context), item => item.Entry.EntryId == name || (name.Length > 0 && item.Entry.Topic == name));

    private static async Task<TrashItem[]> ReadAsync(CommandContext context) => (await ReadListAsync(context)).Items;

    private static async Task<TrashList> ReadListAsync(CommandContext context)
    {
        var list = await context.Admin.ListTrashAsync("", context.Cancellation);
        if (list.Obstacle is not null) await context.Io.Error.WriteLineAsync($"warning: {list.Obstacle}");
        if (list.Absent.Length > 0) await context.Io.Error.WriteLineAsync($"warning: no response from {MessageFormat.Nodes(list.Absent)}");
        return list;
    }

    public static string? TimeOf(long ms) =>
        ms > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(ms).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture) : null;
}
