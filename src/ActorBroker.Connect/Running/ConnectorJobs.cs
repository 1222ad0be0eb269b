using System.Collections.Immutable;
using ActorBroker.Client.Connectors;
using Akka.Event;

namespace ActorBroker.Connect.Running;

/// <summary>Event: the result of a lag measurement.</summary>
/// <param name="Linger">How long the connector deliberately holds records back.</param>
/// <param name="Error">Why the measurement failed; null if it succeeded.</param>
internal sealed record LagMeasured(ConnectorLag? Lag, StoredState? State = null, TimeSpan Linger = default, string? Error = null)
    : IDeadLetterSuppression
{
    /// <summary>A topic setting has disabled the connector. It is reported as paused, because released clients know no other
    /// state.</summary>
    public bool IsDisabled { get; init; }

    /// <summary>The alarm about <see cref="KnownLosses"/>, which is known even if the measurement failed.</summary>
    public string? Losses { get; init; }

    /// <summary>Appends an alarm, unless it is null.</summary>
    /// <param name="unit">That of the lag of 0 which carries the alarm if no lag was measured.</param>
    public LagMeasured WithAlarm(string? alarm, string unit) => alarm is null ? this
        : this with { Lag = (Lag ?? new(0, unit)) with { Alarm = Lag?.Alarm is { } other ? $"{other}; {alarm}" : alarm } };
}

/// <summary>Invokes a connector's code. Each call creates a new instance, runs outside any actor, and redacts secrets from
/// exceptions.</summary>
internal sealed class ConnectorJobs(WorkerContext workerContext, ConnectorDescription description, ConnectorTask task)
{
    private const int ReasonLengthMax = 2000;
    private static readonly TimeSpan MeasureTimeout = TimeSpan.FromSeconds(30);
    private readonly SourceResources _resources = new(workerContext.Client, workerContext.Catalog, description);
    private readonly LossCopies _copies = new(workerContext.Client, workerContext.Catalog, description);
    private readonly PendingRecords _pending = new(workerContext.Client, workerContext.Options.Clock);

    /// <summary>Runs the connector, or cleans up after it if its goal is deletion.</summary>
    public async Task RunAsync(Action<Progressed> onProgress, CancellationToken ct)
    {
        if (description.Goal == ConnectorGoal.Delete)
        {
            // A connector that never stored an offset has created nothing, and its settings may be invalid.
            var offsets = await _resources.ReadWithOffsetsAsync(ct);
            if (!offsets.IsEmpty)
            {
                await WithConnectorAsync((connector, _) => (connector as SourceConnector)?.RemoveAsync(offsets, ct)
                    ?? (connector as SelfRunningConnector)?.RemoveAsync(ct) ?? Task.CompletedTask);
            }

            await _resources.DeleteLastingAsync(ct);
            if (offsets.Has(SourceResources.Entry)) await _resources.StoreAsync(null, ct);
            await _copies.DeleteAsync(ct);
            await workerContext.Catalog.ForgetAsync(description, ct);
            return;
        }

        await WithConnectorAsync(async (connector, common) =>
        {
            await using var transactions = new ConnectorTransactions(workerContext, description, common, onProgress, task);
            await transactions.TakeOverAsync(connector.Migrate, ct);
            common.Transforms.Names.Resources = _resources;
            await (connector is SourceConnector source ? RunSourceAsync(source, common, transactions, ct)
                : connector is SelfRunningConnector selfRunning ? selfRunning.RunAsync(transactions, ct)
                : new SinkRun(workerContext, (SinkConnector)connector, common, transactions, _copies).RunAsync(ct));
        });
    }

    /// <param name="offsets">The connector's offsets; null if they are not loaded yet.</param>
    /// <param name="isIdle">No run is reading, so the offsets are the latest.</param>
    public async Task<LagMeasured> MeasureAsync(StoredState? offsets, bool isIdle, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(MeasureTimeout, workerContext.Options.Clock);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);

        // A paused connector never reports newer offsets, so the read must wait for its last transaction to finish.
        var isPaused = description.Goal == ConnectorGoal.Pause;
        offsets ??= await _resources.AddToAsync(await _copies.ReadWithOffsetsAsync(isPaused, limit.Token), limit.Token);
        LagMeasured measured = new(null, offsets);
        var storesLosses = false;
        _pending.IsIdle = isIdle;
        try
        {
            await WithConnectorAsync(async (connector, common) =>
            {
                storesLosses = connector is SinkConnector or SourceConnector { StoresLosses: true };
                measured = connector is SinkConnector sink
                    ? new(
                        await SinkRun.MeasureAsync(
                            workerContext.Client.Admin, common, task, offsets, _pending, sink.Batching.Linger, limit.Token),
                        offsets, sink.Batching.Linger)
                    : connector is SelfRunningConnector selfRunning ? await selfRunning.MeasureAsync(offsets, limit.Token)
                    : await StopOf(common).MeasureAsync((SourceConnector)connector, offsets, isIdle, limit.Token);
                if (measured.Lag is { Waiting: not null } lag && isPaused)
                {
                    measured = measured with { Lag = lag with { Waiting = null } };
                }
            });
        }
        catch (ConnectorException failure)
        {
            measured = measured with { Error = failure.Message };
        }

        if (!storesLosses || measured.State!.KeysOf(KnownLosses.All) is []) return measured;

        // Another task may have ended the loss.
        var latest = task.Count == 1 ? measured.State : await _copies.ReadWithOffsetsAsync(waitsForTransactions: true, ct);
        return measured with { Losses = KnownLosses.AlarmOf(description.Name, latest) };
    }

    public async Task WithConnectorAsync(Func<Connector, CommonSettings, Task> work)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        SynchronizationContext.SetSynchronizationContext(PoolContext.Instance);
        var settings = new ConnectorSettings(description.Settings, workerContext.Options);
        try
        {
            var create = workerContext.Options.Kinds.GetValueOrDefault(description.Kind)
                ?? throw new ConnectorException(
                    $"there is no kind {description.Kind}: this worker has {string.Join(", ", workerContext.Options.Kinds.Keys.Order())}");

            await using var connector = create(
                new ConnectorContext(description.Name, description.Lineage, settings, workerContext.Client, workerContext.Options.Clock));
            if (connector is SourceConnector source)
            {
                (source.ReadOffsetsOf, source.StateTopic) = (ReadOffsetsAsync, $"{workerContext.Catalog.GroupId}.state.{description.Name}");
            }

            if (connector is SelfRunningConnector selfRunning) (selfRunning.Worker, selfRunning.Pending) = (workerContext, _pending);
            var common = new CommonSettings(settings, description.Name, connector is SinkConnector);
            settings.RefuseUnknown();
            var placed = ConnectorTask.CountIn(description.Settings);
            if (common.Tasks != placed) throw settings.Wrong(ConnectorTask.Setting, "cannot be a secret");
            await work(connector, common);
        }
        catch (Exception cause)
        {
            var root = cause.GetBaseException().Message;
            var namesRoot = cause is ConnectorException or LostChangesException
                || cause.Message.Contains(root, StringComparison.Ordinal);
            var reason = settings.WithoutSecrets(namesRoot ? cause.Message : $"{cause.Message}: {root}");
            throw new ConnectorException(reason[..Math.Min(reason.Length, ReasonLengthMax)].ReplaceLineEndings(" "));
        }
    }

    private Task RunSourceAsync(SourceConnector source, CommonSettings common, ConnectorTransactions transactions, CancellationToken ct)
    {
        var admin = workerContext.Client.Admin;
        var written = new WrittenTopics(workerContext.Client, workerContext.Catalog, description.Name);
        var tables = new TopicTables(admin, common.Tables);
        var rows = new KeyedRowTopics(admin, transactions.Retention, tables, tracksKeys: common.Transforms.MovesRows);
        var run = new SourceRun(
            source, common.Transforms, transactions, _resources, tables, new(admin), rows, written, common.DeadLetterTopic);
        return StopOf(common).RunAsync(run, transactions, ct);
    }

    private SourceStop StopOf(CommonSettings common) => new(workerContext.Catalog, description, common);

    /// <param name="offsetsId">The ID of a set of offsets. Each offset reset starts a new set.</param>
    private Task<StoredState> ReadOffsetsAsync(string offsetsId, CancellationToken ct) =>
        workerContext.Catalog.ReadStateAsync(description with { Lineage = offsetsId }, waitsForTransactions: true, ct);
}
