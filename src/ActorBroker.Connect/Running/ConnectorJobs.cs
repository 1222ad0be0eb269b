using System.Collections.Immutable;
using ActorBroker.Client.Connectors;
using Akka.Event;

namespace ActorBroker.Connect.Running;

/// <summary>Event: the result of a lag measurement.</summary>
/// <param name="Linger">How long the connector deliberately holds records back.</param>
/// <param name="Error">Why the measurement failed; null if it succeeded.</param>
internal sealed record Measured(
    ConnectorLag? Lag, ImmutableDictionary<string, string>? Positions = null, TimeSpan Linger = default, string? Error = null)
    : IDeadLetterSuppression
{
    /// <summary>A topic setting has disabled the connector. It is reported as paused, because released clients know no other
    /// state.</summary>
    public bool IsDisabled { get; init; }
}

/// <summary>Invokes a connector's code. Each call creates a new instance, runs outside any actor, and redacts secrets from
/// exceptions.</summary>
internal sealed class ConnectorJobs(WorkerContext site, ConnectorDescription description, ConnectorTask task)
{
    private const int ReasonLengthMax = 2000;
    private static readonly TimeSpan MeasureTimeout = TimeSpan.FromSeconds(30);
    private readonly SourceResources _resources = new(site, $"{description.Kind} {description.Name}");

    /// <summary>Runs the connector, or cleans up after it if its goal is deletion.</summary>
    public async Task RunAsync(Action<Progressed> onProgress, CancellationToken ct)
    {
        if (description.Goal == ConnectorGoal.Delete)
        {
            // A connector that never stored an offset has created nothing, and its settings may be invalid.
            var positions = await _resources.AddToAsync(await site.Catalog.ReadPositionsAsync(description, ct: ct), ct);
            if (!positions.IsEmpty)
            {
                await WithConnectorAsync((connector, _) => (connector as SourceConnector)?.RemoveAsync(positions, ct)
                    ?? (connector as SelfRunningConnector)?.RemoveAsync(ct) ?? Task.CompletedTask);
            }

            if (positions.ContainsKey(SourceResources.Name)) await _resources.StoreAsync(null, ct);
            await site.Catalog.ForgetAsync(description, ct);
            return;
        }

        await WithConnectorAsync(async (connector, common) =>
        {
            await using var log = new ConnectorTransactions(site, description, common, onProgress, task);
            await log.TakeOverAsync(ct);
            await (connector is SourceConnector source
                ? new SourceRun(source, common.Transforms, log, _resources).RunAsync(ct)
                : connector is SelfRunningConnector own ? own.RunAsync(log, ct)
                : new SinkRun(site, (SinkConnector)connector, common, log).RunAsync(ct));
        });
    }

    /// <param name="positions">The connector's offsets; null if they are not loaded yet.</param>
    public async Task<Measured> MeasureAsync(ImmutableDictionary<string, string>? positions, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(MeasureTimeout, site.Options.Clock);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);

        // No run will correct the offsets of a paused connector, so they must include its last transaction.
        var isPaused = description.Goal == ConnectorGoal.Pause;
        positions ??= await _resources.AddToAsync(await site.Catalog.ReadPositionsAsync(description, isPaused, limit.Token), limit.Token);
        Measured measured = null!;
        await WithConnectorAsync(async (connector, common) => measured = connector is SinkConnector sink
            ? new(await SinkRun.MeasureAsync(site.Client.Admin, common, task, positions, limit.Token), positions, sink.Batching.Linger)
            : connector is SelfRunningConnector own ? await own.MeasureAsync(positions, limit.Token)
            : new(await ((SourceConnector)connector).MeasureAsync(positions, limit.Token), positions));
        return measured;
    }

    private async Task<IReadOnlyDictionary<string, string>> ReadOffsetsAsync(string lineage, CancellationToken ct) =>
        await site.Catalog.ReadPositionsAsync(description with { Lineage = lineage }, waitsForTransactions: true, ct);

    private async Task WithConnectorAsync(Func<Connector, CommonSettings, Task> work)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        SynchronizationContext.SetSynchronizationContext(PoolContext.Instance);
        var settings = new ConnectorSettings(description.Settings, site.Options);
        try
        {
            var create = site.Options.Kinds.GetValueOrDefault(description.Kind)
                ?? throw new ConnectorException(
                    $"there is no kind {description.Kind}: this worker has {string.Join(", ", site.Options.Kinds.Keys.Order())}");
            await using var connector = create(
                new ConnectorContext(description.Name, description.Lineage, settings, site.Client, site.Options.Clock));
            if (connector is SourceConnector source) source.ReadOffsetsOf = ReadOffsetsAsync;
            var common = new CommonSettings(settings, description.Name, connector is SinkConnector);
            settings.RefuseUnknown();
            var placed = ConnectorTask.CountIn(description.Settings);
            if (common.Tasks != placed) throw settings.Wrong(ConnectorTask.Setting, "cannot be a secret");
            await work(connector, common);
        }
        catch (Exception cause)
        {
            var root = cause.GetBaseException().Message;
            var namesRoot = cause is ConnectorException || cause.Message.Contains(root, StringComparison.Ordinal);
            var reason = settings.WithoutSecrets(namesRoot ? cause.Message : $"{cause.Message}: {root}");
            throw new ConnectorException(reason[..Math.Min(reason.Length, ReasonLengthMax)].ReplaceLineEndings(" "));
        }
    }
}
