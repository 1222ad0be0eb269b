using System.Collections.Concurrent;
using ActorBroker.Client;

namespace ActorBroker.Persistence.Import;

/// <summary>One pass over the entities, to copy or to compare them: its workers, its counts and its problems.</summary>
/// <param name="verb">Begins the text of its reports.</param>
/// <remarks>Thread-safe.</remarks>
internal sealed class ImportPass(string verb, string[] ids, int parallelism, Action<ImportReport>? progress)
{
    private const int ProblemsListedMax = 100;
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentQueue<string> _problems = new();
    private long _entities, _events, _taggedEvents, _snapshots, _problemCount, _reportedAt;

    public string[] Ids => ids;

    public ImportReport Report => new(verb)
    {
        Entities = Volatile.Read(ref _entities),
        TotalEntities = ids.Length,
        Events = Volatile.Read(ref _events),
        TaggedEvents = Volatile.Read(ref _taggedEvents),
        Snapshots = Volatile.Read(ref _snapshots),
        ProblemCount = Volatile.Read(ref _problemCount),
        Problems = [.. _problems.Order(StringComparer.Ordinal)],
    };

    /// <summary>Whether a failure is an outage or a cancellation, and not a problem of the data.</summary>
    public static bool IsEndedBy(Exception failure) => failure is BrokerException or TimeoutException or OperationCanceledException;

    public void AddEvents(List<SourceEvent> events)
    {
        Interlocked.Add(ref _events, events.Count);
        Interlocked.Add(ref _taggedEvents, events.Count(each => each.Tags.Length > 0));
        ShowProgress();
    }

    public void AddSnapshot() => Interlocked.Increment(ref _snapshots);

    /// <summary>The failure of one entity is reported, and the others continue. An outage ends the pass, because each would wait.</summary>
    public async Task<ImportReport> RunAsync(Func<string, CancellationToken, Task> work, CancellationToken ct)
    {
        await ConcurrentlyAsync(ids, TryAsync, ct).ConfigureAwait(false);
        progress?.Invoke(Report);
        return Report;

        async Task TryAsync(string id, CancellationToken stop)
        {
            try
            {
                await work(id, stop).ConfigureAwait(false);
            }
            catch (Exception e) when (!IsEndedBy(e))
            {
                if (Interlocked.Increment(ref _problemCount) <= ProblemsListedMax)
                {
                    _problems.Enqueue($"{id}: {e.Message}");
                }
            }

            Interlocked.Increment(ref _entities);
            ShowProgress();
        }
    }

    /// <summary>The first failure cancels the rest, and is thrown when they have ended.</summary>
    public async Task ConcurrentlyAsync(string[] some, Func<string, CancellationToken, Task> work, CancellationToken ct)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var taken = -1;
        await Task.WhenAll(Enumerable.Range(0, Math.Min(parallelism, some.Length)).Select(_ => WorkAsync())).ConfigureAwait(false);

        async Task WorkAsync()
        {
            try
            {
                while (Interlocked.Increment(ref taken) is var next && next < some.Length)
                {
                    stop.Token.ThrowIfCancellationRequested();
                    await work(some[next], stop.Token).ConfigureAwait(false);
                }
            }
            catch
            {
                await stop.CancelAsync().ConfigureAwait(false);
                throw;
            }
        }
    }

    private void ShowProgress()
    {
        var (last, now) = (Volatile.Read(ref _reportedAt), TimeProvider.System.GetTimestamp());
        if (TimeProvider.System.GetElapsedTime(last, now) >= ProgressInterval
            && Interlocked.CompareExchange(ref _reportedAt, now, last) == last)
        {
            progress?.Invoke(Report);
        }
    }
}
