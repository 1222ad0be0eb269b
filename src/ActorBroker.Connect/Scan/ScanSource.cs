using System.Runtime.CompilerServices;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;

namespace ActorBroker.Connect.Scan;

/// <summary>Captures tables, views and queries of any SQL database, by comparing their rows with the hashes of what it has
/// published.</summary>
/// <param name="drivers">The drivers that are not built in, by their prefixes.</param>
internal sealed class ScanSource(ConnectorContext context, IReadOnlyDictionary<string, ScanDriver> drivers)
    : DatabaseSource<ScanSettings>(context, new(context.Settings)), IVerifiable
{
    public const string Kind = "scan";
    private readonly ScanEngine _engine = ScanEngines.Of(context, drivers);

    private HashTopic Hashes => new(Context.Client, StateTopic!);

    protected override async IAsyncEnumerable<SourceBatch> ReadAsync(StateView positions, [EnumeratorCancellation] CancellationToken ct)
    {
        var capture = new ScanCapture(Context, Settings, positions);
        using var records = capture.Records;
        await using var run = new ScanRun(capture, Settings, _engine, Hashes);
        await foreach (var batch in run.ReadAsync(ct)) yield return batch;
    }

    protected override Task<ConnectorLag?> MeasureAsync(StateView positions, CancellationToken ct) =>
        Task.FromResult(positions[ScanHeartbeat.Entry] is { } heartbeat
            ? new ConnectorLag(heartbeat.LagAt(Context.Clock.GetUtcNow(), Settings.Heartbeat), "seconds", SourceAlarms.Read(positions))
            : null);

    public override Task RemoveAsync(CancellationToken ct) => Hashes.DeleteAsync(ct);

    public async IAsyncEnumerable<VerifyResult> VerifyAsync(
        VerifyContext context, CommonSettings common, [EnumeratorCancellation] CancellationToken ct)
    {
        var offsets = await context.AwaitOffsetsAsync(context.Connector, "start", each => each.Has(ScanHeartbeat.Entry), ct);
        var capture = new ScanCapture(Context, Settings, offsets);
        using var records = capture.Records;
        await using var connection = new ScanConnection(_engine);
        await foreach (var result in new ScanVerifier(capture, Settings, connection, Hashes, context, common).RunAsync(ct))
        {
            yield return result;
        }
    }

    internal override void ScheduleSnapshot(StateEditor state, string table)
    {
        base.ScheduleSnapshot(state, table);
        var position = state[ScanPosition.All[table]];
        state[ScanPosition.All[table]] = position with { Snapshots = position.Snapshots + 1 };
    }

    /// <summary>Release 1.5.0 accepts held deletes only by ending their alarm. Its tool also does that to the holds of this one.</summary>
    internal override void Migrate(StateEditor state, StateView old)
    {
        foreach (var (table, _) in state.EntriesOf(ScanPosition.All).Where(each => each.Value.Held > 0))
        {
            var isOpen = old.Has(ScanPosition.All[table]) || state[KnownLosses.AcceptedDeletes[table]] == false;
            if (isOpen) state[KnownLosses.AcceptedDeletes[table]] = !state.Has(KnownLosses.Of(LossCause.Deletes, table));
        }
    }

    /// <summary>A table is known only by its name.</summary>
    private sealed record ScanCapture : ChangeCapture
    {
        public ScanCapture(ConnectorContext context, ScanSettings settings, StateView offsets)
            : base(context, settings, new(context, settings, new ScanDialect()), new(offsets))
        {
        }

        protected override bool HasTableIds => false;
    }
}
