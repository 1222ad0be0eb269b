using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Log;

namespace ActorBroker.Connect.Running;

/// <summary>A sink's offsets, with the changes whose commit is deferred; see <see cref="SinkConnector.CommitInterval"/>.</summary>
internal sealed class SinkOffsets(ConnectorTransactions transactions, TimeProvider clock)
{
    public const string SinkStatePrefix = "note ";

    /// <summary>Null deletes an entry.</summary>
    public Dictionary<string, string?> Deferred { get; } = [];

    public int DeferredRecords { get; set; }

    public long CommittedAt { get; private set; }

    /// <summary>Includes the deferred offsets.</summary>
    public ImmutableDictionary<string, string> All => Deferred.Aggregate(
        transactions.Positions, (all, each) => each.Value is null ? all.Remove(each.Key) : all.SetItem(each.Key, each.Value));

    public static Offset? OffsetOf(IReadOnlyDictionary<string, string> offsets, string name) =>
        offsets.TryGetValue(name, out var text) ? new Offset(long.Parse(text, CultureInfo.InvariantCulture)) : null;

    public async Task CommitAsync(Rejection[] rejections, CancellationToken ct)
    {
        await transactions.CommitAsync([], rejections, Deferred, DeferredRecords, ct);
        Deferred.Clear();
        (DeferredRecords, CommittedAt) = (0, clock.GetTimestamp());
    }
}
