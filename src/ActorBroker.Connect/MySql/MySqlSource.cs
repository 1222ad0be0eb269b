using System.Runtime.CompilerServices;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql.Binlog;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;
using MySqlConnector;

namespace ActorBroker.Connect.MySql;

/// <summary>Captures the rows of MariaDB or MySQL tables, and then their changes, from the row binlog.</summary>
/// <remarks>A snapshot is always written at its place in the order of changes, so a row never reverts to an older state. The connector
/// writes nothing to the server.</remarks>
internal sealed class MySqlSource(ConnectorContext context) : DatabaseSource<MySqlSettings>(context, new(context)), IVerifiable
{
    private MySqlDatabase Database => field ??= new(Settings.Address);

    protected override async IAsyncEnumerable<SourceBatch> ReadAsync(StateView positions, [EnumeratorCancellation] CancellationToken ct)
    {
        var capture = await OpenAsync(positions, ct);
        using var records = capture.Records;
        await using var probe = capture.Probe;
        var progress = capture.Progress;
        var (plan, isFirstStart) = (new TablePlan(capture) { IsPatient = progress.Gtids is null }, progress.Gtids is null);
        ChangeCapture.ThrowIfEncodingChanged(Context.Name, Settings, progress, hasStarted: !isFirstStart);
        await CheckServerAsync(capture, ct);
        capture.Waits.Clear();
        if (isFirstStart) capture.Partitions.OnFirstStart();
        await plan.CheckAsync(ct);
        if (isFirstStart) await plan.FindDroppedTablesAsync(ct);
        plan.AcceptRequests();
        var targets = new SnapshotTargets(capture, plan);
        do
        {
            await foreach (var batch in FirstSnapshot.ReadAsync(capture, plan, targets, ct)) yield return batch;
            plan.IsPatient = targets.IsFirstStart;
            if (isFirstStart || plan.IsOutdated) await plan.CheckAsync(ct);
        }
        while (targets.IsFirstStart);

        yield return progress.TakeBatch();
        await using var snapshots = new IncrementalSnapshots(capture, plan, targets);
        await foreach (var due in new BinlogStream(capture, plan, snapshots).ReadAsync(ct)) yield return due.TakeBatch();
    }

    protected override async Task<ConnectorLag?> MeasureAsync(StateView positions, CancellationToken ct)
    {
        if (positions[BinlogPosition.Entry] is not { } position) return await MeasureFirstStartAsync(ct);
        var server = await ServerInfo.ReadAsync(Database, ct);
        await server.ThrowIfUnloggedAsync(Database, Settings, ct);
        var alarm = await new BinlogHistory(Context.Name, Database, server).ProblemAsync(position, ct)
            ?? string.Join("; ", ((string?[])[SourceAlarms.Read(positions), HiddenChanges.AlarmIn(positions)]).OfType<string>());
        var reached = position.Server == server.Id ? position.Reached : BinlogPlace.None;
        var unread = (await ServerInfo.FileEndsAsync(Database, ct)).Where(reached.IsBefore);
        var bytes = unread.Sum(end => end.Offset - (end.File == reached.File ? reached.Offset : 0));
        var blocked = await TableLocks.BlockedAsync(Context.Name, Database, ct);
        var waiting = SnapshotWaits.Read(positions, blocked.Concat(TableRepairs.WaitsIn(positions)));
        return new(bytes, "bytes", alarm.Length == 0 ? null : alarm) { Waiting = waiting };
    }

    public async IAsyncEnumerable<VerifyResult> VerifyAsync(
        VerifyContext context, CommonSettings common, [EnumeratorCancellation] CancellationToken ct)
    {
        var offsets = await context.AwaitOffsetsAsync(context.Connector, "start", each => each.Has(BinlogPosition.Entry), ct);
        var capture = await OpenAsync(offsets, ct);
        using var records = capture.Records;
        await foreach (var result in new MySqlVerifier(capture, context, common.Transforms).RunAsync(ct)) yield return result;
    }

    internal override void Migrate(StateEditor state, StateView old) => HiddenChanges.Migrate(state, old);

    protected override ValueTask CloseAsync() => Database.DisposeAsync();

    private async Task<ConnectorLag?> MeasureFirstStartAsync(CancellationToken ct)
    {
        try
        {
            return await TableLocks.BlockedAsync(Context.Name, Database, ct) is [var wait, ..]
                ? new(0, KnownLosses.UnknownLag) { Waiting = wait }
                : null;
        }
        catch (MySqlException)
        {
            // The run reports why it cannot start.
            return null;
        }
    }

    private async Task<MySqlCapture> OpenAsync(StateView offsets, CancellationToken ct)
    {
        // This connection is idle during a snapshot, however long that takes.
        await Database.QueryAsync("SET wait_timeout = 2000000", ct);

        // The binlog has the primary key that MySQL generates for a table without one, so the catalog must show it too.
        await Database.QueryAsync("SET @unused = 0 /*!80030 , show_gipk_in_create_table_and_information_schema = ON */", ct);
        var server = await ServerInfo.ReadAsync(Database, ct);
        return new(Context, Settings, Database, server, new(offsets, server));
    }

    private async Task CheckServerAsync(MySqlCapture capture, CancellationToken ct)
    {
        await using var trial = capture.NewConnection();
        var (server, position) = (capture.Server, capture.Progress.Position);
        var denied = await server.MissingPrivilegesAsync(Database, trial, ct);

        // A loss is stored first: its traces may be gone by the time that the settings are right.
        if (position is not null && denied.Count == 0)
        {
            await server.ThrowIfUnloggedAsync(Database, Settings, ct);
            await capture.Binlog.CheckAsync(position, capture.NewConnection, ct);
        }

        List<string> problems = [.. await server.ProblemsAsync(Database, ct), .. denied];
        if (problems.Count > 0) throw new ConnectorException(string.Join("; ", problems));
        await capture.Restarts.StartAsync(ct);
        if (server.IsMariaDb) await capture.Gaps.StartAsync(ct);
    }
}
