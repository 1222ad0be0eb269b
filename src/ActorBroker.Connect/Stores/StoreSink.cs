using System.Globalization;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Stores;

/// <summary>Keeps the current value of each key in an <see cref="IKeyedStore"/>.</summary>
/// <remarks>Each partition's position is stored with its rows, so a repeated batch, or a late one from a replaced worker, changes nothing.
/// The cluster has a copy of the position. If the store's is behind it, the store has lost writes, and the sink reads them again.</remarks>
internal sealed class StoreSink(IKeyedStore store, TimeProvider clock) : SinkConnector, IVerifiable
{
    private readonly LastKeys _lastKeys = new(store, clock);

    public override bool KeepsCurrentRows => true;

    internal override bool IsolatesTargets => true;

    internal override bool AlignsTruncates => true;

    internal override string Address => store.Address;

    /// <summary>A write is cheap, and its readers expect it soon.</summary>
    internal override TimeSpan LingerMin => TimeSpan.FromMilliseconds(1);

    /// <summary>A commit after each small batch would delay the next one.</summary>
    internal override TimeSpan CommitInterval => TimeSpan.FromMilliseconds(250);

    /// <summary>Names the note with the result of <see cref="IKeyedStore.PrepareAsync"/>.</summary>
    public static string NoteOf(string target) => $"target {target}";

    public override Task OpenAsync(CancellationToken ct) => store.OpenAsync(ct);

    public IAsyncEnumerable<VerifyResult> VerifyAsync(VerifyContext context, CommonSettings common, CancellationToken ct) =>
        new StoreVerifier(store.CreateReader(), context, common, clock).RunAsync(ct);

    public override async Task WriteAsync(SinkBatch batch, CancellationToken ct)
    {
        foreach (var changes in StoreChange.AllOf(batch, store.TakesOpaqueValues).GroupBy(change => change.Row.Record.TopicPartition))
        {
            var (partition, targets) = (changes.Key, changes.ToLookup(change => change.Target));
            foreach (var target in targets.Select(each => each.Key))
            {
                batch.Notes[NoteOf(target)] = await store.PrepareAsync(target, Read(batch.Notes, NoteOf(target)), ct);
            }

            var writer = await OpenWriterAsync(partition, batch.Notes, ct);
            foreach (var target in targets)
            {
                await _lastKeys.BeginAsync(
                    batch.Notes, new(partition, target.Key, writer.Next), key => target.Any(change => Removes(change, key)), ct);
            }

            var marked = DecimalKeys.AreIn(changes.Select(change => change.Row), batch.Notes)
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

            batch.Notes.TryAdd(FirstNoteOf(partition), $"{changes.First().Offset}");
            batch.Notes[NoteOf(partition)] = $"{writer.Next}";
        }
    }

    internal override Task CheckServerAsync(CancellationToken ct) => store.OpenAsync(ct);

    internal override async Task<RowWait?> CheckAsync(
        IDictionary<string, string> sinkState, IGrouping<string, TopicPartition> target, CancellationToken ct)
    {
        if (Read(sinkState, NoteOf(target.Key)) is { } known) await store.PrepareAsync(target.Key, known, ct);
        foreach (var partition in target)
        {
            await _lastKeys.CheckAsync(sinkState, new(partition, target.Key, (await OpenWriterAsync(partition, sinkState, ct)).Next), ct);
        }

        return await store.WriteWaitingAsync(target.Key, isCheck: true, ct);
    }

    internal override Task<bool> HasRowsAsync(
        string target, TopicPartition partition, IDictionary<string, string> earlierState, CancellationToken ct) =>
        store.HasRowsAsync(target, partition, ct);

    protected override ValueTask CloseAsync() => store.DisposeAsync();

    /// <summary>The restore of a cluster drops the notes that begin with "PARTITION in".</summary>
    private static string NoteOf(TopicPartition partition) => $"{partition} in the store";

    private static string FirstNoteOf(TopicPartition partition) => $"first of {partition}";

    private static string? Read(IDictionary<string, string> sinkState, string name) =>
        sinkState.TryGetValue(name, out var note) ? note : null;

    private static long OffsetIn(IDictionary<string, string> sinkState, string name) =>
        long.Parse(Read(sinkState, name) ?? "0", CultureInfo.InvariantCulture);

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
        TopicPartition partition, IDictionary<string, string> sinkState, CancellationToken ct)
    {
        var writer = new PartitionWriter(store, partition, await store.ReadPositionAsync(partition, ct));
        var from = Math.Max(writer.Next, OffsetIn(sinkState, FirstNoteOf(partition)));
        return from >= OffsetIn(sinkState, NoteOf(partition))
            ? writer
            : throw new RewindException(partition, from, new(NoteOf(partition), $"{from}"));
    }
}
