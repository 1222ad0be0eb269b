using System.CommandLine;
using System.CommandLine.Invocation;

namespace ActorBroker.Node;

/// <summary>The command line of the node program.</summary>
internal static class NodeCommand
{
    /// <summary>Read, if it exists, when no configuration file is given.</summary>
    private const string DefaultConfigFile = "broker.hocon";

    public static async Task<int> RunAsync(string[] args, TextWriter output, TextWriter errors)
    {
        var parsed = Root(output, errors).Parse(args);
        if (parsed.Action is ParseErrorAction)
        {
            var problems = string.Join(' ', parsed.Errors.Select(error => error.Message));
            var isUnknownCommand = parsed.CommandResult.Parent is null && args is [[not '-', ..], ..];
            var advice = isUnknownCommand
                ? $"The commands are {string.Join(", ", parsed.CommandResult.Command.Subcommands.Select(command => command.Name))}."
                : "--help lists all options.";
            await errors.WriteLineAsync($"actorbroker-node: {problems} {advice}").ConfigureAwait(false);
            return 1;
        }

        return await parsed.InvokeAsync(
            new InvocationConfiguration { Output = output, Error = errors, ProcessTerminationTimeout = null }).ConfigureAwait(false);
    }

    internal static RootCommand Root(TextWriter output, TextWriter errors)
    {
        var config = new Option<string?>(
            "--config")
        {
            Description = $"Configuration file (HOCON). Default: {DefaultConfigFile} in the working directory, if present.",
            HelpName = "FILE",
        };
        var nodeId = new Option<int?>("--node-id") { Description = "ID of this node (broker.node-id).", HelpName = "N" };
        var data = new Option<string?>("--data") { Description = "Data directory (broker.data-dir).", HelpName = "DIR" };
        var kafkaPort = new Option<int?>(
            "--kafka-port")
        { Description = "Port for Kafka clients, 0: any free one (broker.kafka.port).", HelpName = "P" };
        var akkaPort = new Option<int?>(
            "--akka-port")
        {
            Description = "Port for cluster membership and the Akka gateway (akka.remote.dot-netty.tcp.port).",
            HelpName = "P",
        };
        var httpPort = new Option<int?>(
            "--http-port")
        {
            Description = "Port of the web console, /health and /metrics, 0: any free one, -1: none (broker.http.port).",
            HelpName = "P",
        };
        var seed = new Option<string[]>("--seed")
        {
            Description =
                "Node of the cluster to join, akka.tcp://ActorBroker@host:port; repeatable. Default: the previous cluster, or a new one.",
            HelpName = "ADDRESS",
            DefaultValueFactory = _ => [],
        };
        var set = new Option<string[]>(
            "--set")
        { Description = "Any setting, path=value; may be repeated.", HelpName = "path=value", DefaultValueFactory = _ => [] };
        var root = new RootCommand(
            "Starts an ActorBroker node and runs it until SIGTERM or Ctrl-C.")
            {
                config,
                nodeId,
                data,
                kafkaPort,
                akkaPort,
                httpPort,
                seed,
                set,
            };
        foreach (var option in root.Options)
        {
            option.Recursive = true;
        }

        BrokerNodeOptions Options(ParseResult parsed) => new()
        {
            IsEmbedded = false,
            ConfigFile = parsed.GetValue(config) ?? (File.Exists(DefaultConfigFile) ? DefaultConfigFile : null),
            NodeId = parsed.GetValue(nodeId),
            DataFolder = parsed.GetValue(data),
            KafkaPort = parsed.GetValue(kafkaPort),
            AkkaPort = parsed.GetValue(akkaPort),
            HttpPort = parsed.GetValue(httpPort),
            Seeds = parsed.GetValue(seed) ?? [],
            Set = parsed.GetValue(set) ?? [],
        };
        root.SetAction((parsed, cancellation) => StartAsync(Options(parsed), output, errors));
        root.Add(ForceNewQuorumCommand.Create(Options, output, errors));
        root.Add(ConnectCommand.Create(Options, output, errors));
        return root;
    }

    private static async Task<int> StartAsync(BrokerNodeOptions options, TextWriter output, TextWriter errors)
    {
        try
        {
            await NodeHost.RunAsync(options, output).ConfigureAwait(false);
            return 0;
        }
        catch (NodeStartException cause)
        {
            await errors.WriteLineAsync($"actorbroker-node: {cause.Message}").ConfigureAwait(false);
            return 1;
        }
    }
}
