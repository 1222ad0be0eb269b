using System.CommandLine;
using ActorBroker.Connect;
using ActorBroker.Messages.Configuration;
using ActorBroker.Objects;
using ActorBroker.Storage;
using ActorBroker.Tables;
using ActorBroker.Tables.Catalogs;
using Akka.Configuration;

namespace ActorBroker.Node;

/// <summary><c>connect --bootstrap HOST:PORT</c>: a standalone connector worker for any cluster.</summary>
internal static class ConnectCommand
{
    /// <param name="options">Where the settings are.</param>
    public static Command Create(Func<ParseResult, BrokerNodeOptions> options, TextWriter output, TextWriter errors)
    {
        var bootstrap = new Option<string>(
            "--bootstrap")
        { Description = "Comma-separated bootstrap servers.", HelpName = "HOST:PORT", Required = true };
        var command = new Command("connect", "Run a connector worker without a broker, for any Kafka-compatible cluster.") { bootstrap };
        command.SetAction(async (parsed, _) =>
        {
            try
            {
                await RunAsync(options(parsed), parsed.GetRequiredValue(bootstrap), output).ConfigureAwait(false);
                return 0;
            }
            catch (Exception cause) when (cause is NodeStartException or ConfigurationException)
            {
                var reported = cause is SettingsException setting ? NodeConfig.InvalidSettingError(setting, options(parsed)) : cause;
                await errors.WriteLineAsync($"actorbroker-node: {reported.Message}", CancellationToken.None).ConfigureAwait(false);
                return 1;
            }
        });
        return command;
    }

    private static async Task RunAsync(BrokerNodeOptions options, string bootstrap, TextWriter output)
    {
        using var end = new ShutdownSignal();
        var config = NodeConfig.Build(options with { Set = [.. options.Set, InternalClient.ContactPoints(bootstrap)] });
        var bucket = ObjectStoreSettings.Read(new SettingsReader(config, ObjectStoreSettings.Section)).Options;
        using var store = bucket.Url.Length > 0 ? ObjectStores.Open(bucket) : null;
        var settings = ConnectSettings.Read(config);
        using var catalog = settings.TableCatalog is { } external ? new ExternalCatalog(external) : null;
        var writers = TableConcurrency.OfWorker(Environment.ProcessorCount, TableConcurrency.AvailableBytes);
        var tables = store is null ? null
            : new TableContext(store, writers) { AfterCommit = catalog is null ? null : catalog.PublishAsync };
        var clock = new ClusterClock(TimeProvider.System, new ClockState(ClockSettings.Read(new SettingsReader(config, "broker.clock"))));
        using var following = clock.FollowStandalone();
        var connect = TableConnector.AddTo(settings.ToOptions() with { Clock = clock }, tables);
        await using (var client = new InternalClient(config, bootstrap, "connect"))
        await using (ConnectWorker.Start(client.System, connect))
        {
            await NodeHost.PrintAsync(output, $"ready worker={connect.Worker} group={connect.Group} bootstrap={bootstrap}").ConfigureAwait(
                false);
            await end.Received.ConfigureAwait(false);
        }

        await NodeHost.PrintAsync(output, $"stopped worker={connect.Worker}").ConfigureAwait(false);
    }
}
