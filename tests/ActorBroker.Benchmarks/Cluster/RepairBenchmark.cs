using System.Diagnostics;
using System.Globalization;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Scrubbing;

namespace ActorBroker.Benchmarks.Cluster;

/// <summary>Three node processes with one large segment each: repair by a read, repair by a scrub, and what a scrub costs a
/// producer. The segments are in the page cache, so the last row shows the cost in CPU and not in disk time.</summary>
internal sealed class RepairBenchmark(NodeFleet fleet, int megabytes, CancellationToken end)
{
    private const int ValueBytes = 16_000, Flips = 1000, Rounds = 5;

    /// <summary>The defaults of <c>cluster scrub --rate</c> and of broker.storage.scrub-rate.</summary>
    private const long RequestedRate = 256 << 20, BackgroundRate = 16 << 20;

    private readonly KnownLog _log = new("known", fleet.KafkaPort(1), ValueBytes);
    private readonly ResultTable _results = new();
    private readonly Random _random = new(1);

    private string[] Folders => [.. fleet.Ids.Select(fleet.DataOf)];

    public static async Task<int> RunAsync(string[] args)
    {
        var megabytes = args is ["--megabytes", var given] ? int.Parse(given, CultureInfo.InvariantCulture) : 1000;
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(15));
        using var fleet = new NodeFleet(3, [], logs: null);
        await fleet.StartAsync(timeout.Token);
        return await new RepairBenchmark(fleet, megabytes, timeout.Token).MeasureAsync() ? 0 : 1;
    }

    /// <returns>False if a wrong byte was served, or damage remains.</returns>
    private async Task<bool> MeasureAsync()
    {
        await fleet.CreateTopicAsync(1, "known", 1, end, replicas: 3);
        await _log.AppendAsync((int)(megabytes * 1_000_000L / _log.BatchBytes), end);
        var wrong = await _log.CountWrongAsync(0, _log.Count, end);
        while (!Folders.All(_log.IsStoredIn))
        {
            await Pause.ForAsync(TimeSpan.FromMilliseconds(50), end);
        }

        var intact = _log.HashOf(Folders[0]);
        await MeasureProducerAsync();
        wrong += await MeasureReadRepairAsync();
        var isRepaired = await MeasureScrubAsync(intact);
        _results.Print();
        return wrong == 0 && isRepaired;
    }

    private async Task<int> MeasureReadRepairAsync()
    {
        var (times, wrong) = (new List<double>(), 0);
        for (var round = 0; round < Rounds; round++)
        {
            var batch = _random.Next(_log.Count / 2);
            _log.Flip(fleet.DataOf((await _log.LeaderAsync(end)).Id), batch, _log.BatchBytes / 2, 0xff);
            var started = Stopwatch.GetTimestamp();
            wrong += await _log.CountWrongAsync(batch, batch + 1, end);
            times.Add(Stopwatch.GetElapsedTime(started).TotalSeconds);
        }

        _results.Add(
            $"a flipped byte in a {megabytes} MB segment of the leader, until the client has the right bytes", "3 s",
            $"median {times.Order().ElementAt(Rounds / 2):0.00} s, longest {times.Max():0.00} s of {Rounds}; {wrong} wrong batches");
        return wrong;
    }

    private async Task<bool> MeasureScrubAsync(string intact)
    {
        _log.FlipAtRandom(Folders, Flips, _random);
        var (id, started) = (Guid.NewGuid(), Stopwatch.GetTimestamp());
        var reading = _log.CountWrongAsync(0, _log.Count, end);
        var scrubs = await StartScrubAsync(id, RequestedRate);
        for (; scrubs.Any(each => each.State == (sbyte)ScrubState.Running); scrubs = await DescribeScrubAsync(id))
        {
            await Pause.ForAsync(TimeSpan.FromMilliseconds(50), end);
        }

        var took = Stopwatch.GetElapsedTime(started);
        var (wrong, restored) = (await reading, Folders.Count(folder => _log.HashOf(folder) == intact));
        var remaining = scrubs.Sum(each => each.Remaining + each.Skipped);
        _results.Add(
            $"{Flips:N0} random flips over three replicas, then a scrub beside a reader", "all repaired, no wrong byte served",
            $"{restored} of 3 replicas byte for byte as before, {remaining} ranges left, {wrong} wrong batches; {took.TotalSeconds:0.0} s");
        return (restored, remaining, wrong) == (3, 0, 0);
    }

    /// <summary>Measures produce latency with and without a scrub (a scan of the segments for damage). A scrub requested at the background
    /// rate stands in for the background scrub, because it runs the same code and can be switched on and off between rounds.</summary>
    private async Task MeasureProducerAsync()
    {
        await fleet.CreateTopicAsync(1, "steady", 1, end, replicas: 3);
        var round = TimeSpan.FromSeconds(Math.Clamp(megabytes / 100.0, 1, 10));
        var (steady, quiet, scrubbing) = (new KnownLog("steady", fleet.KafkaPort(1), 1000), new List<double>(), new List<double>());
        await steady.AppendAsync(5000, end);
        for (var i = 0; i < Rounds; i++)
        {
            await steady.AppendForAsync(round, quiet.Add, end);
            await StartScrubAsync(Guid.NewGuid(), BackgroundRate);
            await steady.AppendForAsync(round, scrubbing.Add, end);
            if ((await CancelScrubsAsync()).Any(each => each.State != (sbyte)ScrubState.Cancelled))
            {
                throw new InvalidOperationException("the scrub ended before the round: use at least --megabytes 30");
            }
        }

        var (before, during) = (P99(quiet), P99(scrubbing));
        _results.Add(
            "produce p99 during a background scrub", "at most 1.5 times the quiet value",
            $"{during:0.00} ms beside {before:0.00} ms: {during / before:0.00} times; {scrubbing.Count:N0} and {quiet.Count:N0} requests");

        static double P99(List<double> all) => all.Order().ElementAt(all.Count * 99 / 100);
    }

    private Task<ScrubData[]> StartScrubAsync(Guid id, long bytesPerSecond) => AskAllAsync<StartScrubResponse>(
        new StartScrubRequest { ScrubId = id, Topic = "known", BytesPerSecond = bytesPerSecond }, response => response.Scrub);

    private Task<ScrubData[]> DescribeScrubAsync(Guid id) =>
        AskAllAsync<DescribeScrubResponse>(new DescribeScrubRequest { ScrubId = id }, response => response.Scrub);

    private Task<ScrubData[]> CancelScrubsAsync() =>
        AskAllAsync<CancelScrubsResponse>(new CancelScrubsRequest(), response => response.Scrub);

    private async Task<ScrubData[]> AskAllAsync<T>(IRequest request, Func<T, ScrubData?> scrubOf)
        where T : IResponseWithError
    {
        var responses = await Task.WhenAll(fleet.Ids.Select(node => KafkaClient.AskOnceAsync<T>(fleet.KafkaPort(node), request, end)));
        return [.. responses.Select(
            each => scrubOf(each) ?? throw new InvalidOperationException($"{(ErrorCode)each.ErrorCode}: {each.ErrorMessage}"))];
    }
}
