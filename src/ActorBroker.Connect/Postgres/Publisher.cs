using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>Changes the tables of the publication in the background. That needs a lock which <c>VACUUM</c> and <c>CREATE INDEX</c> hold
/// for as long as they run, and the stream must not wait for it.</summary>
internal sealed class Publisher(CaptureContext capture) : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly HashSet<uint> _pending = [];
    private SourceTable[]? _next;
    private Task _work = Task.CompletedTask;

    /// <summary>Whether the table's changes may not be published yet.</summary>
    public bool IsPending(SourceTable table) => _pending.Contains(table.Id);

    /// <param name="tables">All that the publication is to have.</param>
    /// <param name="unpublished">Those of them that it lacks.</param>
    public void Request(SourceTable[] tables, IEnumerable<SourceTable> unpublished)
    {
        _next = tables;
        _pending.UnionWith(unpublished.Select(table => table.Id));
    }

    /// <summary>Begins the requested work, and takes the result of finished work. The offsets must be stored.</summary>
    public async Task AdvanceAsync()
    {
        if (!_work.IsCompleted) return;
        await _work;
        if (_next is null) _pending.Clear();
        else (_work, _next) = (PublishAsync(_next, _end.Token), null);
    }

    public async Task FinishAsync(CancellationToken ct)
    {
        await AdvanceAsync();
        await _work.WaitAsync(ct);
        await AdvanceAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAny(_work);
        _end.Dispose();
    }

    private async Task PublishAsync(SourceTable[] tables, CancellationToken ct)
    {
        await using var database = new Database(capture.Settings.Address);

        // Autovacuum gives way only to a lock that has waited for a second.
        await database.QueryAsync("SET lock_timeout = 0; SET statement_timeout = 0", ct);
        await new Publication(database, capture.Settings.Publication, capture.Publication.Token).PublishAsync(tables, ct);
    }
}
