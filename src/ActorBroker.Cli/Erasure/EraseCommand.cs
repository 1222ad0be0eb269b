using System.CommandLine;
using ActorBroker.Backup.Trash;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Commands.Records;
using ActorBroker.Cli.Output;
using ActorBroker.Client.Links;

namespace ActorBroker.Cli.Erasure;

/// <summary><c>erase TOPICS [KEY…] [--field NAME=VALUE]</c>: searches, previews, erases, and lists the copies that are left.</summary>
internal sealed class EraseCommand
{
    public const string Name = "erase";

    private readonly Argument<string> _topics = SharedOptions.Topic("Comma-separated topics or patterns, such as orders,clicks*.");
    private readonly Argument<string[]> _keys = new("KEY")
    {
        Description = "Keys, as `consume --decode` prints them.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<string[]> _fields = new("--field")
    {
        Description = "Erase the records with this value, such as userId=7 or user.email=a@b.c. Repeat it to select more.",
        HelpName = "NAME=VALUE",
    };

    private readonly Option<bool> _hex = OptionFactory.Flag("--hex", "The keys are given in hexadecimal, such as 0000002a.");
    private readonly Option<bool> _wait = OptionFactory.Flag("--wait", "Remove the bytes now, and wait until no node or object has them.");
    private readonly Option<bool> _dryRun = OptionFactory.Flag("--dry-run", "Show what was found, and erase nothing.");
    private readonly Option<bool> _yes = OptionFactory.Flag("--yes", "Skip the confirmation, which a field or several topics need.");
    private readonly Option<string?> _registry = RegistryAccess.UrlOption();

    public static Command Create(CliIo io)
    {
        var it = new EraseCommand();
        return new Command(Name, "Remove the records with some keys or field values for good, from topics and their tables.")
        {
            it._topics, it._keys, it._fields, it._hex, it._wait, it._dryRun, it._yes, it._registry,
            QueryCommand.Catalog, QueryCommand.Cache,
        }.WithAction(io, it.RunAsync);
    }

    /// <summary>Stands in for the engine, which has the Parquet reader. It fails with the reason why that is missing.</summary>
    private static TableReader NoTables(CliException missing) => (_, topic, _, _) =>
        throw new CliException($"the table of {topic.Name} cannot be searched, because {missing.Message}", missing);

    private static async Task ConfirmAsync(CommandContext context)
    {
        if (!await context.AskAsync("There is no undo. Type yes to continue: "))
        {
            throw new CliException("nothing was erased (--yes skips the confirmation)");
        }
    }

    /// <summary>The nodes rewrite what a shortened retention has moved to the trash only for a caller who waits.</summary>
    private static async Task<bool> HasRemovedSegmentsAsync(CommandContext context, List<TopicErasure> erasures)
    {
        var ids = erasures.Where(erasure => erasure.HasErased).Select(erasure => erasure.Search.Target.Topic.Id).ToHashSet();
        return ids.Count > 0 && (await context.Admin.ListTrashAsync("", context.Cancellation)).Items
            .Any(item => item.Entry.Kind == TrashNames.Retention && ids.Contains(item.Entry.TopicId));
    }

    private static CliException NothingFound(List<TopicSearch> searches, bool isSent)
    {
        var unsearched = string.Join("; ", searches.SelectMany(search => search.Unsearched));
        var topics = searches is [var only] ? $"topic {only.Target.Name}" : MessageFormat.Count(searches.Count, "topic");
        return new(
            unsearched is "" ? $"nothing was found in {topics}: give the key or field as `consume --decode` prints it"
            : isSent ? $"the erasure is committed, but it is unknown whether {topics} had the keys. Not searched: {unsearched}"
            : $"nothing was found in {topics}. Not searched: {unsearched}");
    }

    private ErasureSelection SelectionOf(CommandContext context)
    {
        var (keys, fields) = (context.Get(_keys) ?? [], OptionFactory.Pairs("--field", context.Get(_fields)));
        if (Array.Find(keys, text => text.StartsWith("--", StringComparison.Ordinal)) is { } option)
        {
            throw new UsageException($"'{option}' is not an option of erase. If it is a key, give it with --hex");
        }

        if (keys is [] && fields is []) throw new UsageException("erase needs a KEY or --field NAME=VALUE");

        // An unset variable of a script would select everyone without an ID.
        return fields.FirstOrDefault(field => field.Value is "").Key is { } empty
            ? throw new UsageException($"--field {empty}= has no value")
            : new(keys, context.Get(_hex), [.. fields.Select(field => new FieldSelector(field.Key, field.Value))]);
    }

    private async Task RunAsync(CommandContext context)
    {
        var selection = SelectionOf(context);
        var patterns = context.Get(_topics).Split(',', StringSplitOptions.TrimEntries);
        if (await SearchAsync(context, patterns, selection) is not { } searches) return;

        var orphans = (await OrphanedTable.ListAsync(context)).FindAll(table => LinkOptions.Matches(patterns, table.Topic));
        foreach (var table in orphans)
        {
            await context.Io.WarnAsync($"the table of the purged topic {table.Topic} cannot be searched: {table.DropCommand} drops it");
        }

        var (report, hasFound) = (new ErasureReport(context, selection), searches.Exists(search => search.HasFound));
        var isPlain = patterns is [var topic] && !ErasureTarget.IsPattern(topic) && selection.Fields is [];
        if (!hasFound && (context.Get(_dryRun) || (!isPlain && (selection.Keys is [] || searches.TrueForAll(it => it.Unsearched is [])))))
        {
            throw NothingFound(searches, isSent: false);
        }

        if (context.Get(_dryRun)) report.PrintDryRun(searches);
        else if (hasFound) await report.PrintPreviewAsync(searches);
        if (hasFound || !isPlain) await report.WarnAsync(searches);
        if (context.Get(_dryRun)) return;

        if (!isPlain && !context.Get(_yes)) await ConfirmAsync(context);
        await EraseAsync(context, searches, report);
        if (orphans is [var first, ..])
        {
            throw new CliException($"the table of the purged topic {first.Topic} may still have the records: run {first.DropCommand}");
        }
    }

    /// <returns>Null if the engine has run the command instead, because a table has to be searched.</returns>
    private async Task<List<TopicSearch>?> SearchAsync(CommandContext context, string[] patterns, ErasureSelection selection)
    {
        var (decoder, lookup) = (new RecordDecoder(context, context.Get(_registry)), new KeyLookup(context, context.Get(_registry)));
        var targets = await ErasureTarget.SelectAsync(context.Admin, patterns, context.Cancellation);
        var searches = targets.ConvertAll(target => new TopicSearch(context, target, selection, decoder));
        foreach (var search in searches) await search.AskIndexAsync(lookup);

        var tables = context.Io.TableReader;
        if (tables is null && searches.Exists(search => search is { IsDone: false, Target.MayHaveTable: true }))
        {
            try
            {
                // The engine expects the command first, but a shared option may precede it.
                var words = context.Parsed.Tokens.Where(token => !ReferenceEquals(token, context.Parsed.CommandResult.IdentifierToken));
                await QueryCommand.RunEngineAsync(context, [Name, .. words.Select(token => token.Value)]);
                return null;
            }
            catch (CliException missing)
            {
                tables = NoTables(missing);
            }
        }

        foreach (var search in searches) await search.SearchAsync(tables!);
        return searches;
    }

    private async Task EraseAsync(CommandContext context, List<TopicSearch> searches, ErasureReport report)
    {
        var erasures = searches.ConvertAll(search => new TopicErasure(context.Admin, search));
        foreach (var erasure in erasures)
        {
            await erasure.RunAsync(origin => !searches.Exists(search => search.Target.Name == origin), context.Cancellation);
        }

        var committed = erasures.SelectMany(erasure => erasure.Committed).ToList();
        var (waiting, waits) = (new Waiting(context.Io), context.Get(_wait) || await HasRemovedSegmentsAsync(context, erasures));
        if (waits) await Task.WhenAll(committed.Select(each => each.WaitAsync(waiting, context.Cancellation)));

        foreach (var erasure in erasures.Where(each => each.Committed.Count > 0))
        {
            QueryCache.Forget(TrashNames.OwnNameOf(erasure.Search.Target.Name), context.Get(QueryCommand.Cache));
        }

        var hasErased = erasures.Exists(erasure => erasure.HasErased);
        if (hasErased) report.PrintResult(erasures, await UnreachedCopies.ReadAsync(context, erasures), waits);
        await context.Output.FlushAsync(context.Cancellation);
        if (erasures.Select(erasure => erasure.Failure).OfType<string>().ToList() is [_, ..] failures)
        {
            throw new CliException(string.Join("; ", failures));
        }

        if (!hasErased) throw NothingFound(searches, isSent: true);
    }

    /// <summary>Unlike <see cref="Progress"/>, it also writes to a script's log, because some waits need an operator.</summary>
    private sealed class Waiting(CliIo io) : IProgress<string>
    {
        private readonly TextWriter _error = TextWriter.Synchronized(io.Error);

        public void Report(string value) => _error.WriteLine($"waiting: {TextTable.Printable(value)}");
    }
}
