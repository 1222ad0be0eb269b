using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>The state that the components of one run of the source share.</summary>
internal sealed record CaptureContext : ChangeCapture
{
    public CaptureContext(ConnectorContext context, SourceSettings settings, ChangeRecords records, WalProgress progress)
        : base(context, settings, records, progress) => (Settings, Progress) = (settings, progress);

    public new SourceSettings Settings { get; }

    public new WalProgress Progress { get; }

    public required Database Database { get; init; }

    public required Slot Slot { get; init; }

    public required Publication Publication { get; init; }

    protected override bool HasPartitions => true;

    /// <summary>The origin of snapshot rows at a WAL position.</summary>
    public ChangeOrigin SnapshotAt(ChangePosition position) =>
        new(position.Commit, position.Index, null, Clock.GetUtcNow().ToUnixTimeMilliseconds());

    public async Task<TableLayout> LayoutAsync(Database database, SourceTable table, CancellationToken ct) =>
        await LayoutReader.ReadAsync(database, table, Settings, ct) with { TopicPartitions = await Records.PartitionsAsync(table, ct) };
}
