using ActorBroker.Objects;

namespace ActorBroker.Tables;

/// <summary>The work on committed versions that must not delay commits: publishing to an external catalog, and deleting files.</summary>
internal sealed class TableBackground(TableContext tableContext, TimeProvider clock) : IAsyncDisposable
{
    private const string NotDeleted = "unused files were not deleted";

    /// <summary>After an erasure, running queries get only this long to finish.</summary>
    private static readonly TimeSpan PurgeDelayMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(2);
    private readonly Job _publishing = new("the external catalog was not updated", clock);
    private Job _cleaning = new(NotDeleted, clock);
    private (TableCommit Version, string[] Builds)? _purge;

    public string? Alarm => _publishing.Problem ?? _cleaning.Problem;

    public bool IsPurging => _purge is not null;

    /// <summary>Has the next steps delete, without the usual delay, all that this version does not need.</summary>
    /// <param name="builds">The folders of the connector's other tables.</param>
    public async Task BeginPurgeAsync(TableCommit version, string[] builds)
    {
        await _cleaning.DisposeAsync();    // it would miss the manifests of its version
        (_cleaning, _purge) = (new(NotDeleted, clock), (version, builds));
    }

    /// <param name="publishes">False for the table of a deleted topic, whose name in an external catalog may be another's by now.</param>
    public async Task StepAsync(TableFolder folder, TableCommit committed, TimeSpan cleanupDelay, bool publishes)
    {
        var publish = publishes ? tableContext.AfterCommit : null;
        if (publish is not null) await _publishing.StepAsync(committed, publish);

        // With an external catalog, clean up only for the last published version, because its readers still use that version's files.
        if ((publish is null ? committed : _publishing.Done) is not { } visible) return;
        if (_purge is not var (purged, builds))
        {
            await _cleaning.StepAsync(visible, (version, ct) => CleanAsync(folder, version, cleanupDelay, [], ct));
        }
        else if (TableFolder.VersionOf(visible.MetadataUrl) >= TableFolder.VersionOf(purged.MetadataUrl))
        {
            var delay = cleanupDelay < PurgeDelayMax ? cleanupDelay : PurgeDelayMax;
            await _cleaning.StepAsync(purged, (version, ct) => CleanAsync(folder, version, delay, builds, ct));
            if (_cleaning.Done == purged) _purge = null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _publishing.DisposeAsync();
        await _cleaning.DisposeAsync();
    }

    private async Task CleanAsync(TableFolder folder, TableCommit version, TimeSpan delay, string[] builds, CancellationToken ct)
    {
        var metadata = await TableCleaner.CleanAsync(folder, version, delay, clock, ct);
        foreach (var build in builds.Union(metadata.ReadState().Replaced ?? []).Where(folder.IsOtherBuild))
        {
            await tableContext.Store.DeleteFolderAsync(build, ct);
        }
    }

    /// <summary>Works on one version at a time, and skips those that came meanwhile.</summary>
    private sealed class Job(string failure, TimeProvider clock) : IAsyncDisposable
    {
        private readonly CancellationTokenSource _end = new();
        private TableCommit? _started;
        private long _startedAt;

        /// <summary>Its result is the problem, or null.</summary>
        private Task<string?> _running = Task.FromResult<string?>(null);

        public TableCommit? Done { get; private set; }

        public string? Problem { get; private set; }

        public async Task StepAsync(TableCommit latest, Func<TableCommit, CancellationToken, Task> work)
        {
            if (!_running.IsCompleted) return;
            if ((Problem = await _running) is null) Done = _started;
            if (Done == latest || (Problem is not null && clock.GetElapsedTime(_startedAt) < RetryPause)) return;
            (_started, _startedAt, _running) = (latest, clock.GetTimestamp(), TryAsync(latest, work));
        }

        public async ValueTask DisposeAsync()
        {
            await _end.CancelAsync();
            await _running;
            _end.Dispose();
        }

        private async Task<string?> TryAsync(TableCommit version, Func<TableCommit, CancellationToken, Task> work)
        {
            try
            {
                await work(version, _end.Token);
                return null;
            }
            catch (Exception cause)
            {
                return $"{failure}: {cause.Message}";
            }
        }
    }
}
