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

    public LayoutChanges Layouts => field ??= new(this);

    protected override bool HasPartitions => true;

    /// <summary>The origin of snapshot rows at a WAL position.</summary>
    public ChangeOrigin SnapshotAt(ChangePosition position) =>
        new(position.Commit, position.Index, null, Clock.GetUtcNow().ToUnixTimeMilliseconds());

    public async Task<TableLayout> LayoutAsync(SourceTable table, CancellationToken ct) =>
        await WithTopicAsync(table, await LayoutReader.ReadAsync(Database, table, Settings, Clock, ct), ct);

    /// <summary>Asks the broker, so no table may be locked meanwhile.</summary>
    public async Task<TableLayout> WithTopicAsync(SourceTable table, TableLayout layout, CancellationToken ct) =>
        layout with { TopicPartitions = await Records.PartitionsAsync(table, ct) };
}
