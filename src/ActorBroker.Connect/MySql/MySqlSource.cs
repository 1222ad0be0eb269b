using System.Runtime.CompilerServices;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql.Binlog;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;

namespace ActorBroker.Connect.MySql;

/// <summary>Captures the rows of MariaDB or MySQL tables, and then their changes, from the row binlog.</summary>
/// <remarks>A snapshot is always written at its place in the order of changes, so a row never reverts to an older state. The connector
/// writes nothing to the server.</remarks>
internal sealed class MySqlSource : SourceConnector, IVerifiable
{
    private readonly ConnectorContext _context;
    private readonly MySqlSettings _settings;
    private readonly MySqlDatabase _database;

    public MySqlSource(ConnectorContext context)
    {
        (_context, _settings) = (context, new(context));
        _database = new(_settings.Address);
        Schemas = _settings.Format is { } format ? new(context.Client, format) : null;
    }

    internal override SchemaEncoding? Schemas { get; }

    internal override bool DeletesMovedRows => true;

    public override async IAsyncEnumerable<SourceBatch> ReadAsync(
        IReadOnlyDictionary<string, string> positions, [EnumeratorCancellation] CancellationToken ct)
    {
        var capture = await OpenAsync(positions, ct);
        using var records = capture.Records;
        var (progress, plan) = (capture.Progress, new TablePlan(capture));
        ChangeCapture.ThrowIfEncodingChanged(_context.Name, _settings, progress, hasStarted: progress.Gtids is not null);
        await CheckServerAsync(capture, ct);
        await plan.CheckAsync(ct);
        if (progress.Gtids is null) await plan.FindDroppedTablesAsync(ct);
        plan.AcceptRequests();
        var snapshots = new TableSnapshots(capture, plan);
        while (true)
        {
            while (progress.Gtids is null || plan.AwaitingSnapshot.Any())
            {
                await foreach (var batch in snapshots.ReadAsync(ct)) yield return batch;
                await plan.CheckAsync(ct);
            }

            yield return progress.TakeBatch();
            await foreach (var due in new BinlogStream(capture, plan).ReadAsync(ct)) yield return due.TakeBatch();
        }
    }

    public override async Task<ConnectorLag?> MeasureAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct)
    {
        if (BinlogPosition.Read(positions) is not { } position) return null;
        var server = await ServerInfo.ReadAsync(_database, ct);
        await server.ThrowIfUnloggedAsync(_database, _settings, ct);
        var alarm = await new BinlogHistory(_context.Name, _database, server).ProblemAsync(position, ct)
            ?? string.Join("; ", HiddenChanges.AlarmsIn(positions).Prepend(SourceAlarms.Read(positions)).OfType<string>());
        var reached = position.Server == server.Id ? position.Reached : BinlogPlace.None;
        var unread = (await ServerInfo.FileEndsAsync(_database, ct)).Where(reached.IsBefore);
        var bytes = unread.Sum(end => end.Offset - (end.File == reached.File ? reached.Offset : 0));
        return new(bytes, "bytes", alarm.Length == 0 ? null : alarm);
    }

    public async IAsyncEnumerable<VerifyResult> VerifyAsync(
        VerifyContext context, CommonSettings common, [EnumeratorCancellation] CancellationToken ct)
    {
        var offsets = await context.AwaitOffsetsAsync(context.Connector, "start", each => each.ContainsKey(BinlogPosition.Name), ct);
        var capture = await OpenAsync(offsets, ct);
        using var records = capture.Records;
        await foreach (var result in new MySqlVerifier(capture, context, common.Transforms).RunAsync(ct)) yield return result;
    }

    internal override IEnumerable<string> TablesIn(IReadOnlyDictionary<string, string> offsets) => ChangeCapture.TablesIn(offsets);

    protected override ValueTask CloseAsync() => _database.DisposeAsync();

    private async Task<MySqlCapture> OpenAsync(IReadOnlyDictionary<string, string> offsets, CancellationToken ct)
    {
        // This connection is idle during a snapshot, however long that takes.
        await _database.QueryAsync("SET wait_timeout = 2000000", ct);

        // The binlog has the primary key that MySQL generates for a table without one, so the catalog must show it too.
        await _database.QueryAsync("SET @unused = 0 /*!80030 , show_gipk_in_create_table_and_information_schema = ON */", ct);
        var server = await ServerInfo.ReadAsync(_database, ct);
        return new(_context, _settings, _database, server, new(offsets, server));
    }

    private async Task CheckServerAsync(MySqlCapture capture, CancellationToken ct)
    {
        await using var trial = capture.NewConnection();
        var (server, position) = (capture.Server, capture.Progress.Position);
        var denied = await server.MissingPrivilegesAsync(_database, trial, ct);

        // A loss is stored first: its traces may be gone by the time that the settings are right.
        if (position is not null && denied.Count == 0)
        {
            await server.ThrowIfUnloggedAsync(_database, _settings, ct);
            await capture.Binlog.CheckAsync(position, capture.NewConnection, ct);
        }

        List<string> problems = [.. await server.ProblemsAsync(_database, ct), .. denied];
        if (problems.Count > 0) throw new ConnectorException(string.Join("; ", problems));
        await capture.Restarts.StartAsync(ct);
        if (server.IsMariaDb) await capture.Gaps.StartAsync(ct);
    }
}
