using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Stores;

/// <summary>Keeps each event, or the current value of each key, in an <see cref="IKeyedStore"/>.</summary>
/// <remarks>Each partition's position is stored with its rows, so a repeated batch, or a late one from a replaced worker, changes nothing.
/// The cluster has a copy of the position. If the store's is behind it, the store has lost writes, and the sink reads them again.</remarks>
internal sealed class StoreSink(IKeyedStore store, TimeProvider clock) : SinkConnector, IVerifiable
{
    /// <summary>By target, the result of <see cref="IKeyedStore.PrepareAsync"/>.</summary>
    public static readonly StateFamily<string?> Targets = new("target ", StateFormat.Text, StateLifetime.UntilReset);

    private static readonly PlaceFamily<long?> Written = SinkState.NotesOfTargets(StateFormat.Number);
    private static readonly StateFamily<TopicPartition, long?> First =
        new("first of ", KeyFormat.Partition, StateFormat.Number, StateLifetime.UntilReset);

    private readonly LastKeys _lastKeys = new(store, clock);

    public override bool KeepsCurrentRows => true;

    internal override bool IsolatesTargets => true;

    internal override bool AlignsTruncates => true;

    internal override string Address => store.Address;

    internal override TopicModes Modes => store.Modes;

    /// <summary>A write is cheap, and its readers expect it soon.</summary>
    internal override TimeSpan LingerMin => TimeSpan.FromMilliseconds(1);

    /// <summary>A commit after each small batch would delay the next one.</summary>
    internal override TimeSpan CommitInterval => TimeSpan.FromMilliseconds(250);

    public override Task OpenAsync(CancellationToken ct) => store.OpenAsync(ct);

    public IAsyncEnumerable<VerifyResult> VerifyAsync(VerifyContext context, CommonSettings common, CancellationToken ct) =>
        new StoreVerifier(store.CreateReader(), context, common, Modes, clock).RunAsync(ct);

    public override async Task WriteAsync(SinkBatch batch, CancellationToken ct)
    {
        foreach (var changes in StoreChange.AllOf(batch, store.TakesOpaqueValues).GroupBy(change => change.Row.Record.TopicPartition))
        {
            var (partition, targets) = (changes.Key, changes.ToLookup(change => change.Target));
            foreach (var target in targets.Select(each => each.Key))
            {
                batch.State[Targets[target]] = await store.PrepareAsync(target, batch.State[Targets[target]], ct);
            }

            var writer = await OpenWriterAsync(partition, batch.State, ct);
            foreach (var target in targets)
            {
                await _lastKeys.BeginAsync(
                    batch.State, new(partition, target.Key, writer.Next), key => target.Any(change => Removes(change, key)), ct);
            }

            var marked = DecimalKeys.AreIn(changes.Select(change => change.Row), batch.State)
                ? changes.Select(change => change with { Row = change.Row with { HasDecimalKey = true } })
                : changes;
            var before = writer.Next;
            await writer.WriteAsync([.. marked], batch, ct);
            foreach (var target in targets)
            {
                await store.WriteWaitingAsync(target.Key, isCheck: false, ct);
                var backwards = target.Reverse().Select(change => (change.Row, KeyOf(change)));
                _lastKeys.Store(batch, new(partition, target.Key, before), changes.Last().Offset + 1, backwards);
            }

            batch.State.TryAdd(First[partition], changes.First().Offset);
            batch.State[NoteOf(partition)] = writer.Next;
        }
    }

    internal override Task CheckServerAsync(CancellationToken ct) => store.OpenAsync(ct);

    internal override async Task<RowWait?> CheckAsync(
        StateEditor sinkState, IGrouping<string, TopicPartition> target, CancellationToken ct)
    {
        if (sinkState[Targets[target.Key]] is { } known) await store.PrepareAsync(target.Key, known, ct);
        foreach (var partition in target)
        {
            await _lastKeys.CheckAsync(sinkState, new(partition, target.Key, (await OpenWriterAsync(partition, sinkState, ct)).Next), ct);
        }

        return await store.WriteWaitingAsync(target.Key, isCheck: true, ct);
    }

    internal override Task<bool> HasRowsAsync(
        string target, TopicPartition partition, StateEditor earlierState, CancellationToken ct) =>
        store.HasRowsAsync(target, partition, ct);

    protected override ValueTask CloseAsync() => store.DisposeAsync();

    private static StateEntry<long?> NoteOf(TopicPartition partition) => Written[(partition, "the store")];

    private bool Removes(StoreChange change, string key) =>
        change.Row.Action == RowAction.Truncate || (change.Row.Action == RowAction.Delete && KeyOf(change)?.Key == key);

    private LastKey? KeyOf(StoreChange change)
    {
        try
        {
            return store.KeyOf(change);
        }
        catch (FormatException)
        {
            return null;    // the change is a dead letter
        }
    }

    /// <exception cref="RewindException">The store has lost writes.</exception>
    private async Task<PartitionWriter> OpenWriterAsync(
        TopicPartition partition, StateEditor sinkState, CancellationToken ct)
    {
        var writer = new PartitionWriter(store, partition, await store.ReadPositionAsync(partition, ct));
        var from = Math.Max(writer.Next, sinkState[First[partition]] ?? 0);
        return from >= (sinkState[NoteOf(partition)] ?? 0) ? writer : throw new RewindException(partition, from, NoteOf(partition));
    }
}
