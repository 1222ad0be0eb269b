using System.Runtime.CompilerServices;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Scan;

/// <summary>One run of a scan source. Its tables take turns on the connection: each round has the cursors that are due, and one step of
/// one scan, so a large table delays neither a cursor nor a small table.</summary>
internal sealed class ScanRun : IAsyncDisposable
{
    private static readonly TimeSpan RequestInterval = TimeSpan.FromSeconds(1), SelectionIntervalMin = TimeSpan.FromSeconds(5);
    private readonly ScanContext _context;
    private readonly TableSelection _selection;
    private readonly HashTopic _topic;
    private readonly SourceProgress _progress;
    private readonly HashFile _file = new();
    private readonly OrderedDictionary<string, TableScanner> _scanners = [];
    private long _selectedAt, _requestsReadAt, _reportedAt;
    private int _turn;

    public ScanRun(ChangeCapture capture, ScanSettings settings, ScanEngine engine, HashTopic topic)
    {
        (_selection, _topic, _progress) = (new(settings, engine), topic, capture.Progress);
        _context = new(capture, settings, new(engine), new(capture, _progress.Has(ScanHeartbeat.Entry)), RepublishOthers);
    }

    private TimeProvider Clock => _context.Clock;

    private ScanSettings Settings => _context.Settings;

    public async IAsyncEnumerable<SourceBatch> ReadAsync([EnumeratorCancellation] CancellationToken ct)
    {
        await StartAsync(ct);
        yield return TakeBatch(reportsLag: true);
        await _topic.EnsureAsync(ct);
        await foreach (var _ in _topic.LoadAsync(name => _scanners.GetValueOrDefault(name)?.Publisher.Rows, ct))
        {
            if (IsReportDue()) yield return TakeBatch(reportsLag: true);
        }

        var throttle = new RowThrottle(Settings.RowsPerSecond, Clock);
        while (true)
        {
            await ReviewAsync(ct);
            throttle.Start();
            foreach (var work in NextRound())
            {
                var step = await work.StepAsync(ct);
                work.Scanner.Publisher.StorePosition();
                await _context.Connection.ReleaseAsync(ct);
                if (HasOutput() || IsReportDue()) yield return TakeBatch(IsReportDue());
                await throttle.WaitAsync(step.Rows, ct);
            }

            if (HasOutput() || IsReportDue()) yield return TakeBatch(IsReportDue());
            var waits = _scanners.Values.SelectMany(each => (TimeSpan[])[each.UntilScan, each.UntilPoll]);
            if (waits.Concat([RequestInterval, Settings.Heartbeat]).Min() is { Ticks: > 0 } idle)
            {
                // A timer may end a fraction of a millisecond early.
                await Task.Delay(idle + TimeSpan.FromMilliseconds(1), Clock, ct);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var scanner in _scanners.Values) await scanner.DisposeAsync();
        await _context.Connection.DisposeAsync();
        _file.Dispose();
    }

    private async Task StartAsync(CancellationToken ct)
    {
        var isFirstStart = !_progress.Has(ScanHeartbeat.Entry);
        ChangeCapture.ThrowIfEncodingChanged(_context.Capture.Context.Name, Settings, _progress, !isFirstStart);
        await _context.Connection.OpenAsync(ct);
        await SelectAsync(ct);
        UnusedSettings.Refuse(Settings, _scanners.ToDictionary(each => each.Key, each => each.Value.Table), _context.Capture);
        await _context.Admission.DecideAsync(ct);
        ScheduleSnapshots(isFirstStart);

        // Deselecting a table ends its alarms. Its hashes stay, so it can return without a truncate event.
        var deselected = _progress.KeysOf(SnapshotPosition.All).Except(_scanners.Keys).ToList();
        _progress.Retain(ScanPosition.Deselected, deselected);
        foreach (var name in deselected)
        {
            _progress[ScanPosition.Deselected[name]] = true;
            if (_progress.Has(KnownLosses.Of(LossCause.Deletes, name))) ForgetHeldDeletes(name);
            var table = new SourceTable(0, "", name);
            if (_context.Capture.Alarms.HasLoss(table)) _progress[table] = _progress[table] with { IsStale = true };
            _context.Capture.Alarms.Clear(table);
        }
    }

    /// <summary>After a rollback, a count without its alarm would be taken for consent.</summary>
    private void ForgetHeldDeletes(string table)
    {
        _progress[KnownLosses.Of(LossCause.Deletes, table)] = null;
        _progress[ScanPosition.All[table]] = _progress[ScanPosition.All[table]] with { Held = 0, HeldOf = 0 };
    }

    private async Task SelectAsync(CancellationToken ct)
    {
        _selectedAt = Clock.GetTimestamp();
        var (relations, unmatched) = await _selection.SelectAsync(_context.Connection, TableSelection.StoredIn(_progress), ct);
        _context.Admission.SetUnmatched(unmatched);
        relations.RemoveAll(each => _scanners.ContainsKey(each.Name));

        // A new table may be a known one under another name, so the admission must know which of those are gone.
        foreach (var scanner in _scanners.Values.Where(_ => relations.Count > 0 && Settings.Masked.Count > 0))
        {
            await scanner.DescribeAsync(ct);
        }

        foreach (var relation in relations)
        {
            var publisher = new RowPublisher(_context.Capture, Settings, _topic, _file, _scanners.Count, relation.Name);
            await (_scanners[relation.Name] = new(_context, relation, publisher)).DescribeAsync(ct);
        }

        await _context.Connection.ReleaseAsync(ct);
    }

    private void ScheduleSnapshots(bool isFirstStart)
    {
        foreach (var pattern in _context.Capture.TakeSnapshotRequests(isFirstStart))
        {
            TableScanner[] chosen = [.. _scanners.Values.Where(each => TableSelection.Matches(pattern, each.Relation.Name))];
            if (chosen is []) throw new ConnectorException($"{pattern} is not a table that the connector scans");
            foreach (var scanner in chosen)
            {
                var table = _context.Describer.SourceOf(scanner.Relation);
                if (_progress[table].Id == 0) continue;
                if (_context.Capture.Alarms.HasLoss(table)) _context.Capture.ReadAgain(table);
                else _progress[table] = _progress[table].Repeated();

                // The rows that an unfinished first snapshot has published are read again too.
                if (scanner.Publisher.Position.Rows > 0) _progress[table] = _progress[table] with { IsRepeated = true };
                Republish(scanner);
            }
        }
    }

    /// <summary>A truncate event also removes the rows of the tables that are routed to the same topic.</summary>
    private void RepublishOthers(SourceTable truncated)
    {
        foreach (var other in _context.Capture.Records.TablesSharingTopic(truncated)) Republish(_scanners[$"{other}"]);
    }

    private static void Republish(TableScanner scanner)
    {
        scanner.Publisher.PublishAllAgain();
        scanner.Publisher.StorePosition();
    }

    /// <summary>Looks for the requests of a verification, and for new tables that match a wildcard.</summary>
    private async Task ReviewAsync(CancellationToken ct)
    {
        if (_requestsReadAt == 0 || Clock.GetElapsedTime(_requestsReadAt) >= RequestInterval)
        {
            foreach (var (table, number) in await _topic.ReadRequestsAsync(ct)) _scanners.GetValueOrDefault(table)?.Request(number);
            _requestsReadAt = Clock.GetTimestamp();
        }

        var elapsed = Clock.GetElapsedTime(_selectedAt);
        if (!_selection.HasWildcards || elapsed < Settings.Interval || elapsed < SelectionIntervalMin) return;
        try
        {
            await SelectAsync(ct);
        }
        catch (TableReadException)
        {
            // The connection may have been dropped. If another fails too, the run does.
            await SelectAsync(ct);
        }

        await _context.Admission.DecideAsync(ct);
    }

    private IEnumerable<(TableScanner Scanner, Func<CancellationToken, Task<ScanStep>> StepAsync)> NextRound()
    {
        foreach (var due in _scanners.Values.Where(each => each.UntilPoll <= TimeSpan.Zero)) yield return (due, due.PollStepAsync);
        for (var tried = 0; tried < _scanners.Count; tried++)
        {
            var scanner = _scanners.GetAt(_turn %= _scanners.Count).Value;
            _turn++;
            if (scanner.UntilScan > TimeSpan.Zero) continue;
            yield return (scanner, scanner.ScanStepAsync);
            yield break;
        }
    }

    private bool HasOutput() => _progress.Batch is { Records.Count: > 0 } or { Positions.Count: > 0 } or { StateRecords.Count: > 0 };

    private bool IsReportDue() => Clock.GetElapsedTime(_reportedAt) >= Settings.Heartbeat;

    private SourceBatch TakeBatch(bool reportsLag)
    {
        if (!reportsLag) return _progress.TakeBatch();
        _reportedAt = Clock.GetTimestamp();

        // While no table can be read, the copy falls behind: without a heartbeat the lag grows, until the connector counts as stalled.
        var readsNothing = _scanners.Count > 0 && !_scanners.Keys.Any(_context.Admission.IsAdmitted);
        if (readsNothing && _progress.Has(ScanHeartbeat.Entry)) return _progress.TakeBatch();
        var lag = _scanners.Values.Select(each => each.Lag).DefaultIfEmpty().Max();
        _progress[ScanHeartbeat.Entry] = new(Clock.GetUtcNow().ToUnixTimeMilliseconds(), (long)lag.TotalSeconds);
        return _progress.TakeBatch();
    }
}
