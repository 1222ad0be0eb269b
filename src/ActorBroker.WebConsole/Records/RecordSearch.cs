using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Records;

/// <summary>Searches all partitions of a topic, merged by timestamp. Only the partition that may have the next match is read. The search
/// has read_committed isolation, and stops at its time and byte limits.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class RecordSearch
{
    /// <summary>Converts the limit on bytes to a number of records that a search scans without reaching it.</summary>
    private const int AssumedRecordBytes = 2 * ByteSizes.KiB;

    private static readonly TimeSpan WorkTimeMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(100);
    private readonly BrokerAdmin _admin;
    private readonly TimeProvider _clock;
    private readonly string _topic;
    private readonly SharedSearchState _work;
    private readonly List<PartitionScan> _scans = [];
    private readonly List<int> _offline = [];
    private SearchQuery _query;
    private Dictionary<int, long> _ends = [];
    private long _total;
    private int _found;

    private RecordSearch(BrokerAdmin admin, TimeProvider clock, string topic, SearchQuery query, RecordFilter filter) =>
        (_admin, _clock, _topic, _query, _work) = (admin, clock, topic, query, new SharedSearchState(query, filter));

    public SearchProgress Progress => new(_work.Records, _total, _work.Bytes, _found);

    /// <summary>The outcome, once <see cref="RunAsync"/> has completed.</summary>
    public SearchEnd End
    {
        get
        {
            var next = !_scans.TrueForAll(scan => scan.IsDone)
                ? _query with { From = Remaining(_query.From, range => range.From), To = Remaining(_query.To, range => range.To) }
                : _query.Deferred is { } deferred ? _query with { From = deferred.From, To = EndsOf(deferred), Deferred = null }
                : null;
            var stop = next is null ? SearchStop.End : IsFull ? SearchStop.Limit : SearchStop.Work;
            return new SearchEnd(stop, Progress, next, _ends, _offline);
        }
    }

    private bool IsFull => _found == _query.Limit && !_query.IsCount;

    /// <summary>Determines the offset ranges to search. Records written later are not found.</summary>
    /// <param name="limitMax">The maximum for the query's limit.</param>
    /// <exception cref="Refusal">The query is invalid.</exception>
    public static async Task<RecordSearch> BeginAsync(ApiCall call, TopicImage topic, SearchQuery query, int limitMax)
    {
        var (host, ct) = (call.Services.Host, call.Ct);
        if (query.Limit < 1 || query.Limit > limitMax) throw Refusal.BadRequest($"limit = {query.Limit}: use 1 to {limitMax}.");
        if (query.WorkBytes is < 1 or > SearchQuery.WorkBytesMax)
        {
            throw Refusal.BadRequest($"workBytes = {query.WorkBytes}: use 1 to {SearchQuery.WorkBytesMax}.");
        }

        if (new[] { query.Key, query.Text, query.Header, query.Where }.Max(text => text?.Length)
            is > RecordFilter.LengthMax and var length)
        {
            throw Refusal.BadRequest(
                $"The search text has {length} characters, and the limit is {RecordFilter.LengthMax}. Search for a part of it.");
        }

        TimeInterval.Check(query.Since, query.Until);
        if (query.Partition is { } number && topic.Partition(number) is null)
        {
            throw Refusal.BadRequest(
                $"Topic {topic.Name} has no partition {number}. Use 0 to {topic.Partitions.Length - 1}, or name none.");
        }

        var schemas = (query.Key ?? query.Text ?? query.Where) is null ? RegisteredSchemas.None : await RegisteredSchemas.ReadAsync(call);
        var (search, image) = (new RecordSearch(call.Admin, host.Clock, topic.Name, query, new(query, schemas, ct)), call.Image);
        var partitionsByHasLeader = topic.Partitions.Where(each => (query.Partition ?? each.Number) == each.Number)
            .ToLookup(each => image.LeaderOf(each) != NodeId.None, each => each.Number);
        search._offline.AddRange(partitionsByHasLeader[false]);
        await search.BoundAsync([.. partitionsByHasLeader[true].Select(each => new TopicPartition(topic.Name, each))], ct);
        return search;
    }

    /// <returns>The matches as they are found, and periodically null, when <see cref="Progress"/> should be reported.</returns>
    public async IAsyncEnumerable<StoredRecord?> RunAsync([EnumeratorCancellation] CancellationToken ct)
    {
        var startedAt = _clock.GetTimestamp();
        var reportedAt = startedAt;
        var waiting = new PriorityQueue<PartitionScan, (long, int)>(
            _scans.Where(scan => !scan.IsDone).Select(scan => (scan, (scan.Rank, scan.Partition))));
        while (!IsFull && waiting.TryDequeue(out var scan, out _))
        {
            var isLate = _clock.GetElapsedTime(startedAt) > WorkTimeMax;
            if (scan.HasFound && _query.IsCount)
            {
                for (; scan.HasFound; _found++) scan.Take();
            }
            else if (scan.HasFound && !(isLate && _found > 0))
            {
                if (await CopyOfAsync(scan.Partition, scan.Take(), ct) is { } record)
                {
                    _found++;
                    yield return record;
                }
            }
            else if (isLate || _work.Bytes >= _query.WorkBytes)
            {
                continue;    // the other partitions' buffered matches are still returned
            }
            else
            {
                await scan.StepAsync(ct);
            }

            if (!scan.IsDone) waiting.Enqueue(scan, (scan.Rank, scan.Partition));
            if (_clock.GetElapsedTime(reportedAt) >= ProgressInterval)
            {
                reportedAt = _clock.GetTimestamp();
                yield return null;
            }
        }
    }

    private async ValueTask<StoredRecord?> CopyOfAsync(int partition, SearchMatch found, CancellationToken ct) =>
        found.Copy ?? await StoredRecord.ReadAsync(_admin, new TopicPartition(_topic, partition), found.Offset, ct);

    /// <summary>An offline partition keeps its bound, because it would otherwise be searched from the start when it returns.</summary>
    private Dictionary<int, long> Remaining(IReadOnlyDictionary<int, long>? requested, Func<(long From, long To), long> bound) =>
        _scans.Select(scan => KeyValuePair.Create(scan.Partition, bound(scan.RemainingRange)))
            .Concat(requested?.Where(each => _offline.Contains(each.Key)) ?? []).ToDictionary();

    /// <summary>A partition that was offline at first has no deferred range. If it has returned, all of it was searched.</summary>
    private Dictionary<int, long> EndsOf(SearchRanges deferred) =>
        deferred.To.UnionBy(_scans.Select(scan => KeyValuePair.Create(scan.Partition, 0L)), each => each.Key).ToDictionary();

    /// <summary>No record before the first one of <c>Since</c> can match. <c>Until</c> gives no such bound, because an old timestamp may
    /// come at any offset.</summary>
    private async Task BoundAsync(TopicPartition[] partitions, CancellationToken ct)
    {
        var starts = await OffsetsAsync(partitions, OffsetSpec.Earliest, ct);
        _ends = await OffsetsAsync(partitions, OffsetSpec.Latest, ct);
        var since = _query.Since > DateTimeOffset.UnixEpoch ? await FirstOffsetsAsync(partitions, _query.Since.Value, ct) : starts;
        Dictionary<int, long> from = [], to = [];
        foreach (var (number, end) in _ends)
        {
            long?[] lower = [starts[number], since[number], RequestedOffset(_query.From), _work.IsBackward ? null : _query.Offset];
            long?[] upper = [end, RequestedOffset(_query.To), _work.IsBackward && _query.Offset < end ? _query.Offset + 1 : null];
            to[number] = Math.Max(0, upper.Min()!.Value);
            from[number] = Math.Min(lower.Max()!.Value, to[number]);

            long? RequestedOffset(IReadOnlyDictionary<int, long>? offsets) =>
                offsets is not null && offsets.TryGetValue(number, out var offset) ? offset : null;
        }

        if (await DeferAsync(partitions, new SearchRanges(from, to), ct) is { } deferred)
        {
            (_query, to) = (_query with { Deferred = deferred }, deferred.From.ToDictionary());
        }

        _scans.AddRange(partitions.Select(each => new PartitionScan(_admin, each, from[each.Partition], to[each.Partition], _work)));
        _total = _scans.Sum(scan => scan.To - scan.From);
    }

    /// <summary>A backward search for an old interval would spend its limits on the newer records, of which hardly any match. If those are
    /// many, they are searched last.</summary>
    /// <returns>Null to search all in order.</returns>
    private async Task<SearchRanges?> DeferAsync(TopicPartition[] partitions, SearchRanges all, CancellationToken ct)
    {
        if (_query is not { Order: SearchOrder.Newest, From: null, To: null, Until: { } until } || until <= DateTimeOffset.UnixEpoch)
        {
            return null;
        }

        var newer = (await FirstOffsetsAsync(partitions, until, ct))
            .ToDictionary(each => each.Key, each => Math.Clamp(each.Value, all.From[each.Key], all.To[each.Key]));
        var areMany = newer.Sum(each => all.To[each.Key] - each.Value) > _query.WorkBytes / AssumedRecordBytes;
        return areMany ? all with { From = newer } : null;
    }

    /// <returns>By partition: the offset of the first record of that time or later, or else the end.</returns>
    private async Task<Dictionary<int, long>> FirstOffsetsAsync(TopicPartition[] partitions, DateTimeOffset time, CancellationToken ct) =>
        (await OffsetsAsync(partitions, OffsetSpec.AtTimestamp(time), ct))
            .ToDictionary(each => each.Key, each => each.Value < 0 ? _ends[each.Key] : each.Value);

    private async Task<Dictionary<int, long>> OffsetsAsync(TopicPartition[] partitions, OffsetSpec spec, CancellationToken ct) =>
        (await _admin.OffsetsAsync(partitions, spec with { IsolationLevel = IsolationLevel.ReadCommitted }, WorkTimeMax, ct))
            .ToDictionary(each => each.Key.Partition, each => each.Value.Offset.Value);
}
