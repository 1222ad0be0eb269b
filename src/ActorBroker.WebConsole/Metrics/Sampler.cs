using System.Threading.Channels;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.WebConsole.Metrics;

internal enum Measure
{
    RecordsIn,
    BytesIn,
    RecordsOut,
    BytesOut,
}

/// <summary>Polls the metrics of all nodes, once for all users, and keeps the history of rates and lags for the charts.</summary>
/// <remarks>Thread-safe. Polling starts with the first request, slows down while the console is unused, and stops after an hour without a
/// request.</remarks>
internal sealed class Sampler
{
    /// <summary>The key in <see cref="Rates"/> for the sum of all topics except internal ones.</summary>
    public const string AllTopics = "";

    /// <summary>The limit on time series in each history. A series takes 750 bytes.</summary>
    private const int SeriesMax = 20_000;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan UnwatchedInterval = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan StopAfter = TimeSpan.FromHours(1);
    private static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(4);

    /// <summary>Rates over a shorter time are mostly noise.</summary>
    private static readonly TimeSpan RateWindowMin = TimeSpan.FromSeconds(1);

    private readonly ConsoleHost _host;
    private readonly Channel<bool> _wanted = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private TaskCompletionSource<Sample> _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TimedSample? _latest;
    private long _requestedAt;
    private long _expiredAt;

    /// <summary>The sample that rates are computed against. Only the polling loop uses it.</summary>
    private TimedSample? _base;

    public Sampler(ConsoleHost host, CancellationToken end)
    {
        _host = host;
        Ended = RunAsync(end);
    }

    public History<(string Topic, Measure Measure)> Rates { get; } = new(SeriesMax);

    public History<(string Group, TopicPartition Partition)> Lags { get; } = new(SeriesMax);

    public History<(string Group, TopicPartition Partition)> Unread { get; } = new(SeriesMax);

    public Task Ended { get; }

    private TimeProvider Clock => _host.Clock;

    /// <summary>The latest sample. The first request after an idle period waits for a new one.</summary>
    public Task<Sample> LatestAsync(CancellationToken ct)
    {
        var wasWatched = Clock.GetElapsedTime(Interlocked.Exchange(ref _requestedAt, Clock.GetTimestamp())) < UnwatchedInterval;
        if (wasWatched && Volatile.Read(ref _latest) is { } latest && latest.At > Volatile.Read(ref _expiredAt))
        {
            return Task.FromResult(latest.Sample);
        }

        var next = Volatile.Read(ref _next).Task;
        _wanted.Writer.TryWrite(true);
        return next.WaitAsync(ct);
    }

    /// <summary>Makes the next request wait for a new sample, after a change.</summary>
    public void Expire() => Volatile.Write(ref _expiredAt, Clock.GetTimestamp());

    private async Task RunAsync(CancellationToken end)
    {
        for (var pause = Timeout.InfiniteTimeSpan; await PauseAsync(pause, end);)
        {
            var waiting = Interlocked.Exchange(ref _next, new(TaskCreationOptions.RunContinuationsAsynchronously));
            try
            {
                waiting.SetResult(await TakeAsync(end));
            }
            catch (Exception cause)
            {
                Volatile.Write(ref _latest, null);    // the next request waits for another attempt, and gets its result
                waiting.SetException(cause);
            }

            var unwatched = Clock.GetElapsedTime(Volatile.Read(ref _requestedAt));
            pause = unwatched < UnwatchedInterval ? Interval : unwatched < StopAfter ? UnwatchedInterval : Timeout.InfiniteTimeSpan;
        }
    }

    /// <returns>False if the node is shutting down.</returns>
    private async Task<bool> PauseAsync(TimeSpan pause, CancellationToken end)
    {
        using var time = new CancellationTokenSource(pause, Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(time.Token, end);
        await ((Task)_wanted.Reader.ReadAsync(either.Token).AsTask()).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        return !end.IsCancellationRequested;
    }

    private async Task<Sample> TakeAsync(CancellationToken end)
    {
        var (admin, startedAt, image) = (_host.Client().Admin, Clock.GetTimestamp(), _host.Node.Metadata.Current);
        var requests = image.OnlineNodes.ToDictionary(node => node.Id, node => admin.DescribeMetricsAsync(node.Id, NodeTimeout, end));
        var listing = admin.ListGroupsAsync(NodeTimeout, end);
        await Task.WhenAll([.. requests.Values, listing]).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        end.ThrowIfCancellationRequested();

        var nodes = requests.Where(each => each.Value is { IsCompletedSuccessfully: true, Result: not null })
            .ToDictionary(each => each.Key, each => each.Value.Result!);
        var states = listing.IsCompletedSuccessfully ? listing.Result.ToDictionary(group => group.GroupId, group => group.State) : null;
        var since = _base is null ? TimeSpan.Zero : Clock.GetElapsedTime(_base.At, startedAt);
        var sample =
            new Sample(image, nodes, states, since < 2 * UnwatchedInterval ? _base?.Sample : null, since, (_latest ?? _base)?.Sample)
            {
                ShareGroups = listing.IsCompletedSuccessfully
                    ? listing.Result.Where(group => group.ProtocolType == ShareGroupAdmin.ProtocolType).Select(group => group.GroupId)
                        .ToHashSet()
                    : _latest?.Sample.ShareGroups ?? new HashSet<string>(),
                Unresponsive = [.. requests.Where(each => !each.Value.IsCompletedSuccessfully).Select(each => each.Key)],
                Failure = requests.Where(each => !nodes.ContainsKey(each.Key))
                .Select(each => each.Value.Exception?.InnerException?.Message ?? $"Node {each.Key} runs a version that reports no metrics.")
                .FirstOrDefault(),
            };
        var taken = new TimedSample(sample, startedAt);
        if (_base is null || since >= RateWindowMin)
        {
            Remember(sample, _base?.Sample);
            _base = taken;
        }

        Volatile.Write(ref _latest, taken);
        return sample;
    }

    private void Remember(Sample sample, Sample? before)
    {
        var now = Clock.GetUtcNow();
        var lags = sample.Lags.SelectMany(group => group)
            .Select(each => ((each.GroupId, each.Partition), each is { IsStale: false, Lag: { } lag } ? lag : double.NaN));
        var unread = sample.Lags.SelectMany(
            group => sample.ProgressOf(group.Key),
            (group, each) => ((group.Key, each.Partition), each is { IsStale: false, Progress.Unread: { } count } ? count : double.NaN));
        Lags.Add(now, lags, IsNew);
        Unread.Add(now, unread, IsNew);
        if (before is null) return;
        if (!sample.HasAllRates)
        {
            Rates.Add(now, [], isPartial: true);
            return;
        }

        var all = sample.TopicRates.Where(topic => !Sample.IsInternal(topic.Key))
            .Aggregate(default(Rates), (sum, topic) => sum + topic.Value);
        var busy = sample.TopicRates.Where(topic => topic.Value != default).Prepend(KeyValuePair.Create(AllTopics, all));
        Rates.Add(now, busy.SelectMany(topic => new[]
        {
            ((topic.Key, Measure.RecordsIn), topic.Value.RecordsIn),
            ((topic.Key, Measure.BytesIn), topic.Value.BytesIn),
            ((topic.Key, Measure.RecordsOut), topic.Value.RecordsOut),
            ((topic.Key, Measure.BytesOut), topic.Value.BytesOut),
        }));

        bool IsNew((string Group, TopicPartition Partition) key) => before?.Lags.Contains(key.Group) != true;
    }

    /// <param name="At">The clock's timestamp when the requests were sent.</param>
    private sealed record TimedSample(Sample Sample, long At);
}
