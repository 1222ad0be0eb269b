using System.Collections.Immutable;
using System.Text.Json;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Verification;

/// <summary>Runs <c>connect verify</c> as a temporary connector, because only workers have the secrets and drivers. The command reads the
/// progress and the results from that connector's offsets, and then deletes the connector.</summary>
internal sealed class VerifyJob(ConnectorContext context) : SelfRunningConnector
{
    public const string Kind = "verify", ConnectorSetting = "connector", KeysSetting = "keys";
    public const int KeysMax = 1000;

    public static readonly StateEntry<string?> Step = new("step", StateFormat.Text), Error = new("error", StateFormat.Text);
    public static readonly StateEntry<bool> IsDone = new("done", StateFormat.Flag);

    /// <summary>Each <see cref="VerifyResult"/> as JSON, by its number. The command prints the fields of later releases too.</summary>
    public static readonly StateFamily<string?> Results = new("result ", StateFormat.Text);

    /// <summary>After this time, a job whose command was killed deletes itself.</summary>
    private static readonly TimeSpan ResultLifetime = TimeSpan.FromMinutes(10);
    private readonly string _connector = context.Settings.Text(ConnectorSetting, "`actorbroker connect verify` creates this connector");
    private readonly int _keys = context.Settings.Count(KeysSetting, 20, 0, KeysMax);

    /// <summary>Compares each topic or table that a connector writes with the data that it was copied from.</summary>
    /// <exception cref="ConnectorException">The connector cannot be verified.</exception>
    public static async Task VerifyAsync(VerifyContext context, Func<VerifyResult, Task> onResult, CancellationToken ct)
    {
        if (context.Connector.Kind != TableNames.Kind)
        {
            await VerifyOwnAsync(context, onResult, ct);
            return;
        }

        var (topic, isFound) = (context.Connector.Settings.GetValueOrDefault("topic", ""), false);
        foreach (var source in (await context.Worker.Catalog.ListAsync(ct: ct)).Values.Where(each => MayWrite(each, topic)))
        {
            await VerifyOwnAsync(context with { Connector = source, OnlyTableOf = topic }, ReportAsync, ct);
        }

        if (!isFound) throw new ConnectorException($"no change data capture connector writes {topic}, so its table cannot be verified");

        Task ReportAsync(VerifyResult result)
        {
            isFound = true;
            return onResult(result);
        }
    }

    public override async Task RunAsync(ConnectorTransactions log, CancellationToken ct)
    {
        if (!log.State[IsDone])
        {
            // A job that another worker began starts over.
            await log.CommitAsync([], [], StateChanges.Deleting(log.State), 0, ct);
            await log.CommitAsync([], [], new() { [Error] = await ErrorAsync(), [IsDone] = true }, 0, ct);
        }

        await Task.Delay(ResultLifetime, context.Clock, ct);
        if ((await Worker.Catalog.ListAsync(ct: ct)).GetValueOrDefault(context.Name) is not { } self) return;
        await Worker.Catalog.PutAsync(self with { Goal = ConnectorGoal.Delete }, ct);
        await Task.Delay(Timeout.InfiniteTimeSpan, context.Clock, ct);

        async Task<string?> ErrorAsync()
        {
            if ((await Worker.Catalog.ListAsync(ct: ct)).GetValueOrDefault(_connector) is not { } connector)
            {
                return $"there is no connector {_connector}";
            }

            var count = 0;
            try
            {
                await VerifyAsync(
                    new(Worker, connector, (step, _) => StoreAsync(Step, step)) { KeysMax = _keys },
                    result => StoreAsync(Results[$"{count++:D6}"], JsonSerializer.Serialize(result, JsonText.Options)),
                    ct);
                return null;
            }
            catch (ConnectorException failure) when (!ct.IsCancellationRequested)
            {
                return failure.Message;
            }
        }

        Task StoreAsync(StateEntry<string?> entry, string value) => log.CommitAsync([], [], new() { [entry] = value }, 0, ct);
    }

    public override Task<LagMeasured> MeasureAsync(StoredState state, CancellationToken ct) =>
        Task.FromResult(new LagMeasured(null, state));

    public override Task RemoveAsync(CancellationToken ct) => Task.CompletedTask;

    private static bool MayWrite(ConnectorDescription connector, string topic) => InternalNames.IsDatabaseSource(connector.Kind)
        && (topic.StartsWith($"{connector.Name}.", StringComparison.Ordinal)
            || connector.Settings.Keys.Any(name => name.StartsWith("route", StringComparison.Ordinal)));

    private static Task VerifyOwnAsync(VerifyContext context, Func<VerifyResult, Task> onResult, CancellationToken ct) =>
        new ConnectorJobs(context.Worker, context.Connector, ConnectorTask.Single).WithConnectorAsync(async (connector, common) =>
        {
            var verifiable = connector as IVerifiable
                ?? throw new ConnectorException(
                    $"{context.Connector} cannot be verified: only database sources, tables, and the "
                    + "SQL, MongoDB, Redis and search sinks can");
            await foreach (var result in verifiable.VerifyAsync(context, common, ct)) await onResult(result);
        });
}
