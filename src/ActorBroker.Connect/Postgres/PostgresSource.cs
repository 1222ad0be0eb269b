using System.Runtime.CompilerServices;
using ActorBroker.Client.Connectors;
using Npgsql.Replication;
using Npgsql.Replication.PgOutput;
using Npgsql.Replication.PgOutput.Messages;
using NpgsqlTypes;

namespace ActorBroker.Connect.Postgres;

/// <summary>The rows of tables, then their changes, by logical replication.</summary>
/// <remarks>One rule keeps rows from going back: a snapshot is written at its own place in the order of changes. So one that was interrupted goes on with
/// a new snapshot, after the changes up to that one; and so does a table that is added, or has other columns.</remarks>
internal sealed class PostgresSource : SourceConnector
{
    private const long LoosenBytes = 8 * ByteSizes.MiB;
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan IdlePause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan BusyTime = TimeSpan.FromSeconds(1);
    private readonly ConnectorContext _context;
    private readonly string _address;
    private readonly IReadOnlyList<string> _names;
    private readonly int _chunkRows;
    private readonly bool _repeatsSnapshots;
    private readonly bool _truncatesFirst;
    private readonly TimeSpan _heartbeat;
    private readonly Database _database;
    private readonly Slot _slot;
    private readonly ChangeRecords _records;

    public PostgresSource(ConnectorContext context)
    {
        _context = context;
        _address = Database.AddressOf(context, "from");
        _names = context.Settings.List("tables", "the tables to capture, like public.orders,public.users");
        _chunkRows = context.Settings.Count("chunk-rows", 100_000, 1, 10_000_000);
        _repeatsSnapshots = context.Settings.Choice("on-schema-change", "snapshot", "go-on") == "snapshot";
        _truncatesFirst = context.Settings.Flag("truncate-first");
        _heartbeat = context.Settings.Duration("heartbeat", TimeSpan.FromSeconds(10), IdlePause, TimeSpan.FromHours(1));
        _database = new Database(_address);
        _slot = new Slot(context, _database);
        _records = new ChangeRecords(context);
    }

    public override async IAsyncEnumerable<SourceBatch> ReadAsync(IReadOnlyDictionary<string, string> positions, [EnumeratorCancellation] CancellationToken ct)
    {
        var progress = new SourceProgress(positions);
        var tables = await SourceCheck.RunAsync(_database, _names, _slot.Name, ct);
        var server = await ServerHistory.FollowAsync(_address, positions.GetValueOrDefault(ServerHistory.Name), progress.Next, ct);
        if (server is not null && progress.Next is { } next && !await _slot.ReachesAsync(next, ct))
        {
            // Noted for good: once its log has grown again, nothing would show it.
            yield return new SourceBatch { Positions = { [ServerHistory.Name] = $"set back {server}" } };
            server = null;
        }

        progress.Batch.Positions[ServerHistory.Name] = server ?? throw new ConnectorException(
            $"the server lacks changes before {progress.Next} that were read: it is a different server, was restored to an earlier state, or was a standby that lagged. {_slot.WayBack}");
        await PlanAsync(tables, positions, progress, ct);
        yield return progress.TakeBatch();
        await _slot.PublishAsync(tables, ct);
        if (progress.Next is null) await _slot.CreateAsync(ct);
        while (true)
        {
            if (tables.Any(table => !progress[table].IsDone))
            {
                await using var snapshot = new Snapshot(_address, _records, progress, _chunkRows);
                var place = await snapshot.BeginAsync(_slot.Name, _context.Clock, ct);
                if (progress.Next is not null)
                {
                    await foreach (var batch in StreamAsync(tables, progress, place.Commit, ct)) yield return batch;
                }

                progress.Next ??= place;
                foreach (var table in tables.Where(table => !progress[table].IsDone))
                {
                    await foreach (var batch in snapshot.ReadAsync(table, ct)) yield return batch;
                }
            }

            await foreach (var batch in StreamAsync(tables, progress, null, ct)) yield return batch;
        }
    }

    public override Task<ConnectorLag?> MeasureAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct) => _slot.MeasureAsync(ChangePosition.Read(positions), ct);

    public override Task RemoveAsync(CancellationToken ct) => _slot.RemoveAsync(ct);

    protected override ValueTask CloseAsync()
    {
        _records.Dispose();
        return _database.DisposeAsync();
    }

    /// <summary>Says which tables need a snapshot: those of which changes may have gone by unseen.</summary>
    private async Task PlanAsync(SourceTable[] tables, IReadOnlyDictionary<string, string> positions, SourceProgress progress, CancellationToken ct)
    {
        _records.Require(tables);
        _records.DatabaseName = (await _database.QueryAsync("SELECT current_database()", ct))[0][0]!;
        foreach (var left in positions.Keys.Where(name => name.StartsWith(SnapshotPosition.Prefix, StringComparison.Ordinal)).Except(tables.Select(table => SnapshotPosition.Prefix + table)))
        {
            progress.Batch.Positions[left] = null;
        }

        var unpublished = await _slot.UnpublishedAsync(tables, ct);
        foreach (var table in tables.Where(table => progress[table].Id != table.Id || unpublished.Contains(table)))
        {
            var shape = progress[table].Shape;    // empty: nobody has had a row of it
            progress[table] = new(Id: table.Id, Shape: shape);
            if (_truncatesFirst || shape.Length > 0) _records.Add(progress.Batch, table, new(progress.Next ?? default, null, _context.Clock.GetUtcNow().ToUnixTimeMilliseconds()), "t");
        }
    }

    /// <param name="until">Ends before the first commit from this place on; null: when a snapshot is wanted.</param>
    private async IAsyncEnumerable<SourceBatch> StreamAsync(SourceTable[] tables, SourceProgress progress, ulong? until, [EnumeratorCancellation] CancellationToken ct)
    {
        var clock = _context.Clock;
        var decoder = new ChangeDecoder(_database, tables, _records, progress, _repeatsSnapshots);
        await using var replication = new LogicalReplicationConnection(_address);
        await replication.Open(ct);
        var options = new PgOutputReplicationOptions(_slot.Name, PgOutputProtocolVersion.V1, messages: true);
        await using var feed = new Feed<PgOutputReplicationMessage>(replication.StartReplication(new PgOutputReplicationSlot(_slot.Name), options, ct), clock, ct);
        await _slot.BeatAsync(ct);
        var (beatAt, loosened, stored) = (clock.GetTimestamp(), (Place: progress.Next!.Value.Commit, At: 0L), progress.Next);
        for (var isOver = false; !isOver;)
        {
            var isLogBusy = clock.GetElapsedTime(loosened.At) < BusyTime;
            for (var began = clock.GetTimestamp(); !isOver && !progress.Batch.IsFull;)
            {
                if (!await feed.WaitAsync((progress.Batch.Records.Count > 0 || isLogBusy ? Linger : IdlePause) - clock.GetElapsedTime(began)))
                {
                    // What keep-alives have told. If a transaction begins just now, this is not beyond its commit.
                    if (!decoder.IsInTransaction) decoder.Reach(Math.Min((ulong)replication.LastReceivedLsn, until ?? ulong.MaxValue));
                    break;
                }

                var message = feed.Take();
                isOver = message is BeginMessage begin && (ulong)begin.TransactionFinalLsn >= until;
                if (!isOver) await decoder.TakeAsync(message, ct);
                isOver |= until is null && decoder.WantsSnapshot && !decoder.IsInTransaction;
            }

            if (progress.Next != stored)
            {
                stored = progress.Next;
                yield return progress.TakeBatch();
            }

            // Only what is in the topics for good, and never a place within a transaction. A busy server tells how far it is only in answer to this.
            if (decoder.Reached > (ulong)replication.LastFlushedLsn || isLogBusy)
            {
                replication.SetReplicationStatus(new NpgsqlLogSequenceNumber(decoder.Reached));
                await replication.SendStatusUpdate(ct);
            }

            if (decoder.IsInTransaction) continue;
            if (decoder.Reached > loosened.Place + LoosenBytes)
            {
                loosened = (decoder.Reached, clock.GetTimestamp());
                await _slot.LoosenAsync(ct);
            }

            if (clock.GetElapsedTime(beatAt) >= _heartbeat)
            {
                beatAt = clock.GetTimestamp();
                await _slot.BeatAsync(ct);
                if (await _slot.UnpublishedAsync(tables, ct) is [var gone, ..]) throw new ConnectorException($"{gone} was dropped, renamed, or taken out of the publication {_slot.Name}");
                isOver |= until is null && _repeatsSnapshots && await FindAlteredAsync(tables, progress, ct);
            }
        }
    }

    /// <summary>Has tables read again whose rows are others by now: the server tells of new columns only with the next change, and of some alterations never.</summary>
    private async Task<bool> FindAlteredAsync(SourceTable[] tables, SourceProgress progress, CancellationToken ct)
    {
        foreach (var table in tables.Where(table => progress[table].IsDone))
        {
            var (at, now) = (progress[table], await TableLayout.ReadAsync(_database, table.Id, ct));
            progress[table] = at.Layout is null || now.Keeps(at.Layout) ? at with { Layout = now } : at with { IsDone = false, IsRepeated = true };
        }

        return tables.Any(table => !progress[table].IsDone);
    }
}
