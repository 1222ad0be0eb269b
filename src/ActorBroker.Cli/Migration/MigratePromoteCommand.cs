using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Connectors;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Client.Links;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Cli.Migration;

/// <summary><c>migrate promote</c>: turns a link's read-only copies into writable topics. The link is a connector, and stores its status as
/// its offsets, which <c>ReadPositionsAsync</c> reads.</summary>
internal static class MigratePromoteCommand
{
    private static readonly Option<string?> From = OptionFactory.Text(
        "--from", "Bootstrap servers of the source. Default: the link's.", "HOST:PORT");
    private static readonly Option<bool> Force = OptionFactory.Flag(
        "--force", "Fail over without checks or the source. What is not copied is lost.");
    private static readonly Option<bool> Undo = OptionFactory.Flag("--undo", "Hand the topics of a killed promotion back to the link.");
    private static readonly Option<long> QuietPeriodOption = OptionFactory.Number(
        "--quiet-period", "How long the source must get no writes.", "SECONDS", 0, 3600, 3);
    private static readonly Option<long> Verify = OptionFactory.Number(
        "--verify", "Compare the checksums of each partition's last N offsets; -1 for all.", "N", -1, long.MaxValue, 100_000);

    public static Command Create(CliIo io) => new Command("promote", "Verify a link's topics, and open them for writing.")
    {
        MigrateCommand.Topics, Force, Undo, QuietPeriodOption, Verify, From, MigrateCommand.SourceConfig,
    }.WithAction(io, context => context.Get(Undo) ? UndoAsync(context) : RunAsync(context));

    private static async Task UndoAsync(CommandContext context)
    {
        using var target = context.RetryingAdmin();
        var (name, patterns) = (context.Get(MigrateCommand.Name), MigrateCommand.ListOf(context.Get(MigrateCommand.Topics), "*"));
        var topics = await new Promotion(target, target, new LinkOptions(name))
            .UndoAsync(topic => LinkOptions.Matches(patterns, topic), context.Cancellation);
        if (topics.Length == 0)
        {
            throw new CliException($"link '{name}' has no such topic that is being promoted; a finished promotion cannot be undone");
        }

        Array.ForEach(topics, topic => context.Report($"the link copies {topic} again", new() { ["topic"] = topic, ["promoted"] = false }));
    }

    private static async Task RunAsync(CommandContext context)
    {
        var (name, ct) = (context.Get(MigrateCommand.Name), context.Cancellation);
        var connectors = await ConnectorAdmin.OpenAsync(context);
        var link = await MigrateCommand.FindAsync(context, connectors);
        await RequireSourceConfigAsync(context, link);
        var status = link is null ? [] : await connectors.Catalog.ReadPositionsAsync(link, ct: ct);
        using var target = context.RetryingAdmin();
        using var source = MigrateCommand.ConnectToSource(context, context.Get(From) ?? link?.Settings.GetValueOrDefault("from")
            ?? throw new CliException($"there is no link '{name}': give its --name, or --from if it was deleted"));
        if (link is not null && !context.Get(Force))
        {
            await AwaitSchemasAsync(context, source, connectors, link);
        }

        var groups = MigrateCommand.ListOf(link?.Settings.GetValueOrDefault("groups"), "*");
        var patterns = MigrateCommand.ListOf(context.Get(MigrateCommand.Topics), "*");
        var promotion = new Promotion(source, target, new LinkOptions(name) { Groups = groups is ["off"] ? [] : groups })
        {
            IsForced = context.Get(Force),
            Status = status,
            QuietPeriod = TimeSpan.FromSeconds(context.Get(QuietPeriodOption)),
            Wait = target.Options.RequestTimeout,
            VerifiedOffsets = context.Get(Verify) < 0 ? long.MaxValue : context.Get(Verify),
            Report = TextWriter.Synchronized(context.Io.Error).WriteLine,
        };
        var topics = await promotion.RunAsync(topic => LinkOptions.Matches(patterns, topic), ct)
            .WithAdvice("the same command promotes the remaining topics");
        Show(context, topics, status);
        await context.Output.FlushAsync(ct);
        context.ExitCode = topics.All(topic => topic.Failure is null) ? CommandLine.Ok : CommandLine.Failed;
        if (context.Get(MigrateCommand.Topics) is null && context.ExitCode == CommandLine.Ok && link is not null)
        {
            await FinishAsync(context, source, connectors, link, topics);
        }
        else if (topics.Count == 0)
        {
            throw new CliException($"link '{name}' has no such topic left to promote: see `actorbroker migrate status`");
        }
    }

    /// <summary>Without credentials a healthy source would seem unreachable, which invites a needless forced promotion.</summary>
    private static async Task RequireSourceConfigAsync(CommandContext context, ConnectorDescription? link)
    {
        if ((context.Get(MigrateCommand.SourceConfig) ?? context.Get(From)) is null
            && link?.Settings.GetValueOrDefault("security.protocol")?.ToUpperInvariant() is { } protocol and not "PLAINTEXT")
        {
            var problem = $"the source uses {protocol}: give its client settings with --source-config FILE";
            await context.Io.WarnAsync(context.Get(Force) ? problem : throw new UsageException(problem));
        }
    }

    /// <summary>Waits until the link has imported all schemas of the source, because consumers need them to decode the newest
    /// records.</summary>
    private static async Task AwaitSchemasAsync(
        CommandContext context, BrokerAdmin source, ConnectorAdmin connectors, ConnectorDescription link)
    {
        var (topic, ct) = (link.Settings.GetValueOrDefault("schemas", MigrateCommand.SchemasTopic), context.Cancellation);
        if (topic == "off" || await source.FindTopicAsync(topic, ct).OrNullAsync() is null)
        {
            return;
        }

        var end = (await source.OffsetsAsync(topic, [0], OffsetSpec.Latest, ct))[0];
        var backoff = new Backoff(context.Io.Clock, source.Options.RequestTimeout);
        while (((await connectors.Catalog.ReadStateAsync(link, ct: ct))[LinkEntries.Schemas] ?? -1) < end)
        {
            if (!await backoff.WaitAsync(ct))
            {
                throw new CliException(
                    $"nothing was promoted: the schemas in {topic} are not imported yet; see `actorbroker migrate status`");
            }
        }
    }

    /// <summary>Reports what was not migrated, and deletes the link unless the source has topics that it has not copied.</summary>
    private static async Task FinishAsync(
        CommandContext context, BrokerAdmin source, ConnectorAdmin connectors, ConnectorDescription link,
        IReadOnlyList<TopicPromotion> promoted)
    {
        var (ct, isForced) = (context.Cancellation, context.Get(Force));
        var status = await connectors.Catalog.ReadPositionsAsync(link, ct: ct);
        var notes = ClusterLink.OmissionsIn(status).ToList();
        var known = TopicProgress.ParseAll(status);
        var selected = known.Keys.ToList();
        if (!isForced)
        {
            var options = new LinkOptions(link.Name)
            {
                Topics = MigrateCommand.ListOf(link.Settings.GetValueOrDefault("topics"), "*"),
                Exclude = MigrateCommand.ListOf(link.Settings.GetValueOrDefault("exclude")),
                CopiesSchemas = link.Settings.GetValueOrDefault("schemas") != "off",
            };
            selected = [.. (await source.ListTopicsAsync(ct: ct)).Select(topic => topic.Name).Where(options.Selects)];
            notes.AddRange(await MigrationPlan.OmissionsAsync(source, context.Admin, ct));
            var (access, owners) = (new AccessSync(source, context.Admin), AccessSync.StateIn(status));
            if (link.Settings.GetValueOrDefault("acls") is not ("off" or "false"))
            {
                var copied = await Task.WhenAll(access.SyncAclsAsync(owners, ct), access.SyncQuotasAsync(owners, ct)).OrNullAsync();
                notes.AddRange(copied?.SelectMany(ClusterLink.OmissionsIn) ?? ["could not copy the last changes of ACLs and quotas"]);
            }
        }

        var target = await ClusterSnapshot.ReadAsync(context.Admin, selected.ToHashSet().Contains, ct);
        var missing = selected.Except(promoted.Select(topic => topic.Name))
            .Where(topic => target.Topics.GetValueOrDefault(topic) is not { LinkSourceId: "", Promotion: not null }).ToList();
        notes.AddRange(missing.Select(topic => $"topic {topic} is not copied: {known.GetValueOrDefault(topic)?.Detail ?? "it is new"}"));
        notes.ForEach(note => context.Io.Error.WriteLine(TextTable.Printable(note)));
        if (missing.Count > 0 && !isForced)
        {
            throw new CliException(
                $"link '{link.Name}' keeps running for {MessageFormat.Count(missing.Count, "topic")} that it has not copied");
        }

        await connectors.DeleteAsync(link);
        await context.Io.Error.WriteLineAsync($"link '{link.Name}' is finished and deleted");
    }

    private static void Show(CommandContext context, IReadOnlyList<TopicPromotion> topics, IReadOnlyDictionary<string, string> status)
    {
        var known = TopicProgress.ParseAll(status);
        var table = new TextTable("TOPIC", "RESULT", "DETAIL");
        foreach (var topic in topics)
        {
            table.Add(topic.Name, topic.Failure is null ? "promoted" : "failed", DetailOf(topic));
        }

        context.List(table, topics, topic => new()
        {
            ["topic"] = topic.Name,
            ["promoted"] = topic.Failure is null,
            ["detail"] = DetailOf(topic),
            ["copiedEnds"] = new JsonArray([.. topic.CopiedEnds.Values.Select(end => JsonValue.Create(end))]),
            ["sourceEnds"] = topic.SourceEnds is { } ends ? new JsonArray([.. ends.Select(end => JsonValue.Create(end))]) : null,
        });

        string DetailOf(TopicPromotion topic) => topic.Failure ?? string.Join("; ", LossesOf(topic).Concat(topic.Notes));

        IEnumerable<string> LossesOf(TopicPromotion topic)
        {
            if (context.Get(Force) && known.GetValueOrDefault(topic.Name) is { State: LinkState.Stopped } stopped)
            {
                yield return $"the link had stopped it ({stopped.Detail})";
            }

            if (topic.SourceEnds is null)
            {
                yield return $"NOT copied: whatever the source has from "
                    + $"{string.Join(", ", topic.CopiedEnds.Select(end => $"{end.Key}@{end.Value}"))} on";
                if (known.TryGetValue(topic.Name, out var last))
                {
                    yield return $"the lag was {last.Lag} at {status.GetValueOrDefault(LinkEntries.Updated.Name)}";
                }
            }

            foreach (var (number, end) in (topic.SourceEnds ?? []).Index())
            {
                if (topic.CopiedEnds.GetValueOrDefault(new(topic.Name, number)) is var copied && copied < end)
                {
                    yield return $"NOT copied: offsets {copied} to {end - 1} of {topic.Name}-{number}";
                }
            }

            if (topic.AbortedTransactions > 0)
            {
                yield return $"aborted open transactions with {MessageFormat.Count(topic.AbortedTransactions, "marker")}";
            }
        }
    }
}
