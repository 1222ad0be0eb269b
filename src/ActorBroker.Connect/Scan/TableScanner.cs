using System.Runtime.CompilerServices;
using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Scan;

/// <summary>What the scanners of one run share.</summary>
/// <param name="OnTruncated">Receives a table for which a truncate event was added.</param>
internal sealed record ScanContext(
    ChangeCapture Capture, ScanSettings Settings, ScanConnection Connection, ScanAdmission Admission, Action<SourceTable> OnTruncated)
{
    public TableDescriber Describer { get; } = new(Capture, Settings, Connection);

    public TimeProvider Clock => Capture.Clock;
}

/// <summary>Schedules the scans and the cursor polls of one table, and runs them step by step.</summary>
/// <remarks>Work that fails is repeated at once on a new connection, because DDL and dropped connections are ordinary. Only a second
/// failure raises an alarm. If no connection can be opened, the run fails.</remarks>
internal sealed class TableScanner(ScanContext context, Relation relation, RowPublisher publisher) : IAsyncDisposable
{
    /// <summary>By default, the scans of a table with a cursor take at most a tenth of the time.</summary>
    private const int PausePerScanTime = 9;
    private IAsyncEnumerator<ScanStep>? _scanSteps, _pollSteps;
    private FullScan? _scan;
    private List<byte[]> _repeated = [];
    private CursorWindow? _cursor;
    private TableReader? _reader;
    private (long At, TimeSpan Pause) _nextScan = (context.Clock.GetTimestamp(), TimeSpan.Zero);
    private long _scanStartedAt, _polledAt;
    private long _request, _requestOfScan;
    private bool _hasFailed, _hasLookupFailed, _hasPollFailed, _hasScanWaitingRows;
    private string? _scanProblem, _pollProblem;

    public Relation Relation => relation;

    public RowPublisher Publisher => publisher;

    /// <summary>The last description; null if there has been none.</summary>
    public ScannedTable? Table { get; private set; }

    /// <summary>Zero or less while a scan is running or due, unless the rows of a poll are waiting.</summary>
    public TimeSpan UntilScan => _pollSteps is not null ? TimeSpan.MaxValue
        : _scanSteps is not null || _request != _requestOfScan ? TimeSpan.Zero
        : _nextScan.Pause - context.Clock.GetElapsedTime(_nextScan.At);

    /// <summary>Zero or less while a poll is running or due, unless the rows of a scan are waiting.</summary>
    public TimeSpan UntilPoll => _pollSteps is not null ? TimeSpan.Zero
        : IsPolled && !_hasScanWaitingRows ? context.Settings.Interval - context.Clock.GetElapsedTime(_polledAt)
        : TimeSpan.MaxValue;

    /// <summary>How long changes have been waiting for the running scan. Those of a table with a cursor do not wait for it.</summary>
    public TimeSpan Lag => _scanSteps is null || (_cursor is not null && IsSnapshotDone) ? TimeSpan.Zero
        : context.Clock.GetElapsedTime(_scanStartedAt);

    private bool IsPolled => _cursor is not null && !_hasFailed && _scanProblem is null && context.Admission.IsAdmitted(relation.Name);

    private bool IsSnapshotDone => Table is not null && context.Capture.Progress[Table.Source].IsDone;

    /// <summary>Has a scan begin as soon as the running one has ended.</summary>
    public void Request(long number) => _request = number;

    /// <summary>Describes the table, and proposes it for admission with the result.</summary>
    public async Task DescribeAsync(CancellationToken ct)
    {
        for (var isRetry = false; ; isRetry = true)
        {
            try
            {
                var described = await context.Describer.DescribeAsync(relation, ct);
                if (described.Definition != Table?.Definition) Table = described;
                context.Admission.Propose(Table.Source, problem: null);
                return;
            }
            catch (TableReadException failure)
            {
                if (!isRetry) continue;
                var problem = $"{relation.Name} cannot be read: {failure.Message}";
                if (failure.InnerException is not null && !relation.IsNamed) problem += ". Correct that";
                context.Admission.Propose(context.Describer.SourceOf(relation), problem);
                return;
            }
        }
    }

    public async Task<ScanStep> ScanStepAsync(CancellationToken ct)
    {
        if (_scanSteps is null)
        {
            (_scanStartedAt, _requestOfScan, _scan) = (context.Clock.GetTimestamp(), _request, null);
            _scanSteps = ScanAsync(ct).GetAsyncEnumerator(ct);
        }

        try
        {
            if (await _scanSteps.MoveNextAsync())
            {
                _hasScanWaitingRows = _scanSteps.Current.HasWaitingRows;
                return _scanSteps.Current;
            }

            (_hasFailed, _hasLookupFailed) = (false, false);
            await EndScanAsync(_scan?.Problem, ct);
        }
        catch (TableReadException failure)
        {
            var isRepeated = _hasFailed;
            (_hasFailed, _hasLookupFailed) = (true, _scan is { HasReadAll: true });
            await context.Connection.OpenAsync(ct);
            if (isRepeated) await EndScanAsync($"the scan of {relation.Name} fails: {failure.Message}", ct);
            else await RestartScanAsync();
        }

        return default;
    }

    public async Task<ScanStep> PollStepAsync(CancellationToken ct)
    {
        _pollSteps ??= PollAsync(ct).GetAsyncEnumerator(ct);
        var step = default(ScanStep);
        try
        {
            if (await _pollSteps.MoveNextAsync() && (step = _pollSteps.Current).HasWaitingRows) return step;
            (_hasPollFailed, _pollProblem) = (false, null);
        }
        catch (TableReadException failure)
        {
            // The table may have been altered, which a new scan finds out. If the next poll fails too, the cursor is at fault.
            await context.Connection.OpenAsync(ct);
            if (_hasPollFailed) _pollProblem = $"the cursor of {relation.Name} fails: {failure.Message}";
            else await RestartScanAsync();
            _hasPollFailed = true;
        }

        await _pollSteps.DisposeAsync();
        _pollSteps = null;
        await ReportAsync(ct);
        return step;
    }

    public async ValueTask DisposeAsync()
    {
        if (_pollSteps is not null) await _pollSteps.DisposeAsync();
        if (_scanSteps is not null) await _scanSteps.DisposeAsync();
    }

    private async IAsyncEnumerable<ScanStep> ScanAsync([EnumeratorCancellation] CancellationToken ct)
    {
        if (context.Connection.Engine.ReconnectsForEachScan) await context.Connection.DisposeAsync();
        await DescribeAsync(ct);
        await context.Admission.DecideAsync(ct);
        if (!context.Admission.IsAdmitted(relation.Name)) yield break;
        var (table, truncates) = (Table!, publisher.Position.Truncates);
        var isNew = !ReferenceEquals(publisher.Table, table);
        publisher.Adopt(table, await context.Capture.Records.PartitionsAsync(table.Source, ct));
        if (publisher.Position.Truncates != truncates) context.OnTruncated(table.Source);
        if (isNew) (_reader, _cursor) = (new(context.Connection, table, context.Settings.RangeRows), null);

        // Only a cursor that has been running since the previous scan can have missed a row.
        _scan = new(context.Capture, context.Settings, _reader!, publisher, IsSnapshotDone ? _cursor : null) { RepeatedBefore = _repeated };
        _repeated = _scan.Repeated;
        if (table.Cursor is { Type: { } type })
        {
            var highest = await _reader!.ValueAsync(_reader.Statements.CursorMax(), ct);
            if (_cursor is null) (_cursor, _polledAt) = (new(type, context.Settings.CursorOverlap, context.Clock), _scanStartedAt);
            _cursor.Observe(highest);
        }

        await foreach (var step in _scan.RunAsync(_hasLookupFailed, ct)) yield return step;
    }

    private async IAsyncEnumerable<ScanStep> PollAsync([EnumeratorCancellation] CancellationToken ct)
    {
        string? last = null;
        _polledAt = context.Clock.GetTimestamp();
        await foreach (var (rows, isLast) in _reader!.ReadAsync(_reader.Statements.Poll(_cursor!.Bound), ct))
        {
            rows.ForEach(publisher.PublishFound);
            last = rows is [.., var row] ? row[publisher.Table!.CursorIndex] : last;
            if (isLast) _cursor.Advance(last, _polledAt);
            yield return new(rows.Count, HasWaitingRows: !isLast);
        }
    }

    private async Task RestartScanAsync()
    {
        if (_scanSteps is not null) await _scanSteps.DisposeAsync();
        (_scanSteps, _hasScanWaitingRows, _nextScan) = (null, false, (context.Clock.GetTimestamp(), TimeSpan.Zero));
    }

    private async Task EndScanAsync(string? problem, CancellationToken ct)
    {
        await RestartScanAsync();
        var (settings, duration) = (context.Settings, context.Clock.GetElapsedTime(_scanStartedAt));
        _scanProblem = problem;
        _nextScan.Pause = !IsPolled || _pollProblem is not null ? settings.Interval
            : settings.FullScanInterval > TimeSpan.Zero ? settings.FullScanInterval
            : TimeSpan.FromTicks(Math.Max(settings.Interval.Ticks, duration.Ticks * PausePerScanTime));
        publisher.Position = publisher.Position with { Request = _requestOfScan };
        await ReportAsync(ct);
    }

    private async Task ReportAsync(CancellationToken ct)
    {
        context.Admission.Report(relation.Name, _scanProblem ?? (IsPolled ? _pollProblem : null));
        await context.Admission.DecideAsync(ct);
    }
}
