using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Log;

namespace ActorBroker.Connect.Running;

/// <summary>A sink's offsets, with the changes whose commit is deferred; see <see cref="SinkConnector.CommitInterval"/>.</summary>
internal sealed class SinkOffsets(ConnectorTransactions transactions, LossCopies copies, TimeProvider clock)
{
    public const string SinkStatePrefix = "note ";

    private Dictionary<string, string> _copied = [];

    /// <summary>Null deletes an entry.</summary>
    public Dictionary<string, string?> Deferred { get; } = [];

    public int DeferredRecords { get; set; }

    public long CommittedAt { get; private set; }

    /// <summary>Includes the deferred offsets.</summary>
    public ImmutableDictionary<string, string> All => Deferred.Aggregate(
        transactions.Positions, (all, each) => each.Value is null ? all.Remove(each.Key) : all.SetItem(each.Key, each.Value));

    public static Offset? OffsetOf(IReadOnlyDictionary<string, string> offsets, string name) =>
        offsets.TryGetValue(name, out var text) ? new Offset(long.Parse(text, CultureInfo.InvariantCulture)) : null;

    public async Task InheritLossesAsync(CancellationToken ct)
    {
        _copied = (await copies.ReadAsync(ct)).Where(each => IsOwn(each.Key)).ToDictionary();
        foreach (var (name, value) in SinkReset.Inherit(_copied, All)) Deferred[name] = value;
    }

    /// <inheritdoc cref="ConnectorTransactions.StoreAsync"/>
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
        var hasLosses = _copied.Count > 0 || Deferred.Keys.Any(name => SinkLosses.Parse(name) is not null);
        var wanted = hasLosses ? SinkReset.CopiesOf(All, loss => IsOwn(loss) || Deferred.ContainsKey(loss)) : [];
        string[] changed = [.. wanted.Except(_copied).Select(each => each.Key), .. _copied.Keys.Except(wanted.Keys).Where(IsOwn)];
        if (changed is not []) await copies.EnsureAsync(ct);
        await commit(Array.ConvertAll(changed, name => copies.RecordOf(name, wanted.GetValueOrDefault(name))));
        _copied = wanted;
    }
}
