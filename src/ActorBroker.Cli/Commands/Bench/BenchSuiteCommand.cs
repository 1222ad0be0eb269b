using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Bench;
using ActorBroker.Client;

namespace ActorBroker.Cli.Commands.Bench;

/// <summary><c>bench suite</c></summary>
internal sealed class BenchSuiteCommand
{
    private readonly Option<string[]> _peers = OptionFactory.Many(
        "--peer", "Broker to measure, with its local process IDs (PID+PID) for CPU and memory; repeatable. Default: --bootstrap.",
        "NAME=HOST:PORT[,PID]");

    private readonly Option<string?> _loads = OptionFactory.Text(
        "--loads", $"Only these: {string.Join(", ", SuiteLoads.All.Select(load => load.Name))}.", "NAME,NAME");
    private readonly Option<string[]> _configs = OptionFactory.Many(
        "--config", "A setting of the topics of all peers, or of one, such as flush.policy=os; repeatable.", "[PEER:]NAME=VALUE");
    private readonly Option<long> _runs = OptionFactory.Number("--runs", "Runs per load; the median is shown.", "N", 1, 1000, 3);
    private readonly Option<long> _duration = OptionFactory.Number("--duration", "Maximum duration of a run.", "SECONDS", 1, 86_400, 10);

    private readonly Option<double> _scale = new("--scale")
    {
        Description = "Scales the volume of each load, which is at most 1 GB by default.",
        HelpName = "FACTOR",
        DefaultValueFactory = _ => 1,
        CustomParser = result =>
        {
            var text = result.Tokens.Count == 1 ? result.Tokens[0].Value : "";
            if (double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var factor)
                && factor is > 0 and <= 1000)
            {
                return factor;
            }

            result.AddError($"--scale {text} is not a number above 0 and up to 1000");
            return 1;
        },
    };

    public static Command Create(CliIo io)
    {
        var it = new BenchSuiteCommand();
        return new Command("suite", "Run all loads on one or more brokers, and compare the results.")
        {
            it._peers, it._loads, it._configs, it._runs, it._duration, it._scale,
        }.WithAction(io, it.RunAsync);
    }

    private async Task RunAsync(CommandContext context)
    {
        var loads = SuiteLoads.Named(
            (context.Get(_loads) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));
        var peers = new List<SuitePeer>();
        var report = new SuiteReport(loads, peers);
        var failures = 0;
        try
        {
            Open(context, peers);
            var settings = new SuiteTopicSettings(OptionFactory.Settings("--config", context.Get(_configs)), peers);
            SuitePeer? before = null;
            for (var run = 0; run < context.Get(_runs); run++)
            {
                foreach (var (load, peer) in from numbered in loads.Index()
                                             from peer in SuiteOrder.Of(peers.Count, run + numbered.Index)
                                             select (numbered.Item, peers[peer]))
                {
                    if (context.Io.IsInteractive)
                    {
                        await context.Io.Error.WriteLineAsync($"run {run + 1} of {context.Get(_runs)}: {load.Title}: {peer.Name}");
                    }

                    if (await MeasureAsync(context, load, peer, settings) is { } result) report.Add(load, peer, before, result);
                    else failures++;
                    before = peer;
                }
            }
        }
        finally
        {
            report.Write(context);
            await context.Output.FlushAsync(CancellationToken.None);
            foreach (var peer in peers) peer.Dispose();
        }

        if (failures > 0) throw new CliException($"{failures} runs did not finish: see the warnings");
    }

    private void Open(CommandContext context, List<SuitePeer> peers)
    {
        var texts = context.Get(_peers) ?? [];
        if (texts.Length == 0)
        {
            peers.Add(new SuitePeer("broker", new BrokerAdmin(context.Admin.Options), []));
        }

        foreach (var text in texts)
        {
            var peer = SuitePeer.Parse(text, context.Admin.Options);
            if (peers.Exists(other => other.Name == peer.Name)) throw new UsageException($"--peer: two are called '{peer.Name}'");
            peers.Add(peer);
        }
    }

    /// <returns>Null if the run fails. The other loads and brokers continue.</returns>
    private async Task<RunResult?> MeasureAsync(CommandContext context, SuiteLoad load, SuitePeer peer, SuiteTopicSettings settings)
    {
        using var meter = new BrokerMeter(peer.Processes, context.Io.Clock);
        var runner = new SuiteRunner(
            peer.Admin, settings.Of(peer), meter, context.Get(_scale), TimeSpan.FromSeconds(context.Get(_duration)), context.Io.Error,
            context.Cancellation);
        try
        {
            return await load.RunAsync(runner);
        }
        catch (Exception failure) when (failure is CliException or (BrokerException and not BrokerUnavailableException))
        {
            await context.Io.WarnAsync($"{peer.Name}: {load.Name}: {ErrorText.Of(failure)}");
            return null;
        }
    }
}
