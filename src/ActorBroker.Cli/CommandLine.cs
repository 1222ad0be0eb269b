using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using ActorBroker.Administration;
using ActorBroker.Backup;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Commands.Backups;
using ActorBroker.Cli.Commands.Bench;
using ActorBroker.Cli.Commands.Cluster;
using ActorBroker.Cli.Commands.Groups;
using ActorBroker.Cli.Commands.Quotas;
using ActorBroker.Cli.Commands.Records;
using ActorBroker.Cli.Commands.Schemas;
using ActorBroker.Cli.Commands.Security;
using ActorBroker.Cli.Commands.Streams;
using ActorBroker.Cli.Commands.Topics;
using ActorBroker.Cli.Commands.Transactions;
using ActorBroker.Cli.Completion;
using ActorBroker.Cli.Connectors;
using ActorBroker.Cli.DeadLetters;
using ActorBroker.Cli.Doctor;
using ActorBroker.Cli.Erasure;
using ActorBroker.Cli.Lineage;
using ActorBroker.Cli.Migration;
using ActorBroker.Cli.Output;
using ActorBroker.Cli.Top;
using ActorBroker.Client;
using ActorBroker.Messages.Configuration;

namespace ActorBroker.Cli;

/// <summary>Parses and runs the command line, and turns a failure into one line and an exit code.</summary>
internal static class CommandLine
{
    public const string Name = "actorbroker";
    public const int Ok = 0;
    public const int Failed = 1;
    public const int WrongUsage = 2;
    private const int BrokenPipe = 32;    // EPIPE, an IOException's HResult on Linux and macOS
    private static readonly TimeSpan CleanUpMax = TimeSpan.FromSeconds(10);   // after Ctrl-C, before the process ends anyway

    /// <summary>Runs one command, or prints the help if none is given. Ctrl-C or <paramref name="cancellationToken"/> cancels it.</summary>
    /// <returns>0 for success, 1 for failure, 2 for invalid usage.</returns>
    public static async Task<int> RunAsync(IReadOnlyList<string> args, CliIo io, CancellationToken cancellationToken = default)
    {
        using var error = new AdviceWriter(io.Error);
        io = io with { Error = error };
        var root = Root(io);
        try
        {
            if (args is [Completer.Name, ..])
            {
                await Completer.RunAsync(root, [.. args.Skip(1)], io, cancellationToken);
                return Ok;
            }

            var parsed = Parse(root, args.Count == 0 ? ["--help"] : args);
            var mistyped = parsed.Action is HelpAction ? null : MistypedOption(parsed, args);
            var isWrong = mistyped is not null || (parsed.Errors.Count > 0 && parsed.Action is null or ParseErrorAction);
            if (isWrong) throw new UsageException(DescribeUsageError(parsed, mistyped));
            error.Options = ClusterOptions.Of(parsed);
            using var text = new StreamWriter(io.Output, leaveOpen: true);
            var invocation = new InvocationConfiguration
            {
                Output = text,
                Error = io.Error,
                EnableDefaultExceptionHandler = false,
                ProcessTerminationTimeout = CleanUpMax,
            };
            return await parsed.InvokeAsync(invocation, cancellationToken);
        }
        catch (IOException closed) when (closed.HResult == BrokenPipe)
        {
            return Ok;    // the reader closed the pipe, as `| head` does
        }
        catch (Exception failure) when (failure is AdministrationException or BackupException or BrokerException or SettingsException
            or HoconException or OperationCanceledException or IOException or InvalidDataException or UnauthorizedAccessException)
        {
            await io.Error.WriteLineAsync(
                failure is OperationCanceledException
                    ? "interrupted"
                    : $"{io.ErrorPalette.Paint("error:", TextStyle.Bad)} {ErrorText.Of(failure)}",
                CancellationToken.None);
            return failure is UsageException or InvalidBackupPathException ? WrongUsage : Failed;
        }
    }

    internal static RootCommand Root(CliIo io)
    {
        var root = new RootCommand("Manage topics, records and consumer groups on ActorBroker or any Kafka-compatible broker.")
        {
            SharedOptions.Bootstrap,
            SharedOptions.ClientConfig,
            SharedOptions.Json,
            SharedOptions.Timeout,
            Topics(io),
            ProduceCommand.Create(io),
            ConsumeCommand.Create(io),
            GetCommand.Create(io),
            EraseCommand.Create(io),
            QueryCommand.Create(io),
            ConnectCommand.Create(io),
            BackupCommand.Create(io),
            RestoreCommand.Create(io),
            TrashCommand.Create(io),
            AlarmsCommand.Create(io),
            MigrateCommand.Create(io),
            new Command("groups", "Inspect, configure and delete consumer and share groups, and reset their offsets.")
            {
                GroupsListCommand.Create(io),
                GroupsDescribeCommand.Create(io),
                GroupsResetCommand.Create(io),
                GroupsConfigCommand.Create(io),
                GroupsRetryCommand.Create(io),
                GroupsDeleteCommand.Create(io),
            },
            new Command("schemas", "Check records against the schema registry.") { SchemasCheckCommand.Create(io) },
            new Command("streams", "Manage stream topologies.") { StreamsResetCommand.Create(io) },
            new Command("dead-letters", "Inspect and replay the dead letters (DLQ) of groups, streams and connectors.")
            {
                DeadLettersListCommand.Create(io),
                DeadLettersShowCommand.Create(io),
                DeadLettersReplayCommand.Create(io),
            },
            new Command("transactions", "Inspect and abort transactions.")
            {
                TransactionsListCommand.Create(io),
                TransactionsDescribeCommand.Create(io),
                TransactionsAbortCommand.Create(io),
                TransactionsHangingCommand.Create(io),
            },
            WhyCommand.Create(io),
            Quotas(io),
            Users(io),
            new Command("acls", "Manage access control lists (ACLs).")
            {
                AclsListCommand.Create(io), AclsChangeCommand.Allow(io), AclsChangeCommand.Deny(io), AclsChangeCommand.Remove(io),
            }.AlsoNamed("acl"),
            new Command("security", "Set up TLS, authentication and authorization.") { SecurityInitCommand.Create(io) },
            ClusterCommands(io),
            TopCommand.Create(io),
            LineageCommand.Create(io),
            DoctorCommand.Create(io),
            CompletionCommand.Create(io),
            Benchmarks(io),
        };
        root.HelpName = Name;
        return root;
    }

    private static Command ClusterCommands(CliIo io) => new("cluster", "Inspect and rebalance the cluster; drain and decommission nodes.")
    {
        ClusterDescribeCommand.Create(io),
        ClusterNodesCommand.Create(io),
        ClusterImageCommand.Create(io),
        ClusterRestoreCommand.Create(io),
        ClusterOkToStopCommand.Create(io),
        ClusterUpgradeCommand.Create(io),
        ClusterScrubCommand.Create(io),
        ClusterRebalanceCommand.Create(io),
        ClusterDrainCommand.Create(io),
        ClusterScaleDownCommand.Create(io),
        ClusterDecommissionCommand.Create(io),
    };

    private static Command Quotas(CliIo io) => new("quotas", "Manage client quotas.")
    {
        QuotasListCommand.Create(io),
        QuotasSetCommand.Create(io),
        QuotasRemoveCommand.Create(io),
    };

    private static Command Users(CliIo io) => new("users", "Manage SASL users and their passwords.")
    {
        UsersListCommand.Create(io),
        UsersSetCommand.Create(io),
        UsersRemoveCommand.Create(io),
        UsersHashCommand.Create(io),
    };

    private static Command Benchmarks(CliIo io) => new("bench", "Benchmark one or more brokers: throughput, latency, connections.")
    {
        BenchProduceCommand.Create(io),
        BenchConsumeCommand.Create(io),
        BenchLatencyCommand.Create(io),
        BenchConnectionsCommand.Create(io),
        BenchSuiteCommand.Create(io),
    };

    private static Command Topics(CliIo io) => new("topics", "Create, list, describe, alter, reassign and delete topics.")
    {
        TopicsCreateCommand.Create(io),
        TopicsListCommand.Create(io),
        TopicsDescribeCommand.Create(io),
        TopicsAlterCommand.Create(io),
        TopicsAddPartitionsCommand.Create(io),
        TopicsReassignCommand.Create(io),
        TopicsElectCommand.Create(io),
        TopicsRepairCommand.Create(io),
        TopicsDeleteCommand.Create(io),
    };

    /// <summary>The parser replaces <c>@FILE</c> with that file's words. A key can begin with <c>@</c>, and erasing another one could not
    /// be undone, so that command takes its words as they are.</summary>
    private static ParseResult Parse(RootCommand root, IReadOnlyList<string> args)
    {
        var literal = root.Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (Erases(literal) || !args.Any(word => word.StartsWith('@'))) return literal;

        var expanded = root.Parse(args);
        return Erases(expanded) ? throw new UsageException("erase reads no arguments from a file: give them directly") : expanded;

        static bool Erases(ParseResult parsed) => parsed.CommandResult.Command.Name == EraseCommand.Name;
    }

    /// <summary>Finds an unknown option that the parser has accepted as a name argument. The command would otherwise create, delete or
    /// grant permissions to something of that name.</summary>
    private static string? MistypedOption(ParseResult parsed, IReadOnlyList<string> args)
    {
        var names = parsed.CommandResult.Children
            .Where(result => result is ArgumentResult or OptionResult { Option.AllowMultipleArgumentsPerToken: true })
            .SelectMany(result => result.Tokens, (_, token) => token.Value);
        return args.TakeWhile(word => word != "--").Intersect(names).FirstOrDefault(word => word is ['-', '-', ..] or ['-', >= 'A']);
    }

    /// <summary>Describes a usage error, and lists the valid commands or options.</summary>
    private static string DescribeUsageError(ParseResult parsed, string? mistyped)
    {
        var command = parsed.CommandResult.Command;
        var unknown = mistyped ?? (parsed.UnmatchedTokens is [var first, ..] ? first : null);
        IEnumerable<Symbol> known = command.Subcommands.Count > 0 && unknown?.StartsWith('-') != true
            ? command.Subcommands
            : command.Options.Union([SharedOptions.Bootstrap, SharedOptions.ClientConfig, SharedOptions.Json, SharedOptions.Timeout]);
        var names = string.Join(", ", known.Select(symbol => symbol.Name));
        var what = unknown is not null ? $"'{unknown}' is not known here: there are {names}"
            : command.Subcommands.Count > 0 ? $"{command.Name} needs a command: {names}"
            : parsed.Errors[0].Message.TrimEnd('.');
        return $"{what}; see `{PathOf(parsed.CommandResult)} --help`";
    }

    private static string PathOf(CommandResult result) =>
        result.Parent is CommandResult parent ? $"{PathOf(parent)} {result.Command.Name}" : Name;
}
