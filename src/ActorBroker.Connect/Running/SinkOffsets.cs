using System.Collections.Immutable;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>A sink's offsets, with the changes whose commit is deferred; see <see cref="SinkConnector.CommitInterval"/>.</summary>
internal sealed class SinkOffsets(ConnectorTransactions transactions, LossCopies copies, TimeProvider clock)
{
    private Dictionary<string, string> _copied = [];

    public StateChanges Deferred { get; } = [];

    public int DeferredRecords { get; set; }

    public long CommittedAt { get; private set; }

    /// <summary>Includes the deferred offsets.</summary>
    public StoredState All => transactions.State.With(Deferred);

    /// <returns>Null until the sink has committed an offset of the partition.</returns>
    public static Offset? NextOf(StateView state, TopicPartition partition) =>
        state[SinkState.Next[partition]] is { } next ? new(next) : null;

    /// <summary>A copy of the state that the kind of sink keeps for itself.</summary>
    public static Dictionary<string, string> NotesOf(StateView state) =>
        state.KeysOf(SinkState.Notes).ToDictionary(note => note, note => state[SinkState.Notes[note]]!);

    public async Task InheritLossesAsync(CancellationToken ct)
    {
        _copied = (await copies.ReadAsync(ct)).Texts.Where(each => IsOwn(each.Key)).ToDictionary();
        SinkReset.Inherit(new(_copied), All, Deferred);
    }

    /// <summary>Commits without reporting the connector as running.</summary>
    public Task StoreAsync(CancellationToken ct) => WithCopiesAsync(records => transactions.StoreAsync(records, [], Deferred, ct), ct);

    public async Task CommitAsync(Rejection[] rejections, CancellationToken ct)
    {
        await WithCopiesAsync(records => transactions.CommitAsync(records, rejections, Deferred, DeferredRecords, ct), ct);
        Deferred.Clear();
        (DeferredRecords, CommittedAt) = (0, clock.GetTimestamp());
    }

    private bool IsOwn(string name) => SinkReset.PartitionOf(name) is { } partition && transactions.AssignedTask.Owns(partition);

    /// <summary>A loss and its copy change in one transaction, so a copy without its loss proves a reset.</summary>
    private async Task WithCopiesAsync(Func<ProducerRecord<byte[], byte[]>[], Task> commit, CancellationToken ct)
    {
        var hasLosses = _copied.Count > 0 || Deferred.Keys.Any(SinkReset.IsLoss);
        var wanted = hasLosses ? SinkReset.CopiesOf(All, loss => IsOwn(loss) || Deferred.ContainsKey(loss)) : [];
        string[] changed = [.. wanted.Except(_copied).Select(each => each.Key), .. _copied.Keys.Except(wanted.Keys).Where(IsOwn)];
        if (changed is not []) await copies.EnsureAsync(ct);
        await commit(Array.ConvertAll(changed, name => copies.RecordOf(name, wanted.GetValueOrDefault(name))));
        _copied = wanted;
    }
}
