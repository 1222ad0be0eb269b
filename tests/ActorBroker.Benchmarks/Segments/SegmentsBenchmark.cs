using System.Diagnostics;
using System.Globalization;
using System.Text;
using ActorBroker.Log;
using ActorBroker.Log.Files;

namespace ActorBroker.Benchmarks.Segments;

/// <summary>The time to open a log with very many segments, as after years of retention, and to look up a timestamp in it.</summary>
internal static class SegmentsBenchmark
{
    private const int Searches = 200;
    private const long FirstTime = 1_700_000_000_000;

    /// <summary><c>segments [--segments N]</c></summary>
    public static int Run(string[] args)
    {
        var count = args is ["--segments", var number] ? int.Parse(number, CultureInfo.InvariantCulture) : 20_000;
        var folder = Directory.CreateTempSubdirectory("actorbroker-segments-").FullName;
        try
        {
            var settings = LogSettings.Default with { SegmentBytes = 1000 };
            var files = new DiskFiles(openMax: 1000);
            var log = PartitionLog.Open(files, folder, settings, TimeProvider.System);
            var value = Encoding.ASCII.GetBytes(new string('v', 800));
            for (var i = 0; i < count; i++)
            {
                var batch = new BatchWriter();
                batch.Add(FirstTime + (i * 1000L), NullableBytes.Null, value);
                log.Append(batch.ToArray(), LeaderEpoch.Zero);
            }

            log.Offsets.Committed(log.Offsets.End);
            log.Close();
            var before = GC.GetTotalMemory(forceFullCollection: true);
            log = Timed(
                $"open {count:N0} segments after a clean close", () => PartitionLog.Open(files, folder, settings, TimeProvider.System));
            Console.WriteLine($"memory: {(GC.GetTotalMemory(forceFullCollection: true) - before) / count} bytes a segment");
            Search(log, count);
            var last = new BatchWriter();
            last.Add(FirstTime, NullableBytes.Null, value);
            log.Append(last.ToArray(), LeaderEpoch.Zero);
            log.Dispose();
            log = Timed("open them after a crash", () => PartitionLog.Open(files, folder, settings, TimeProvider.System));
            Search(log, count);
            log.Dispose();
            return 0;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static void Search(PartitionLog log, int count)
    {
        Timed("find the first time", () => log.FindByTimestamp(FirstTime + (count * 900L), log.Offsets.End));
        var random = new Random(1);
        var times = new List<double>();
        for (var i = 0; i < Searches; i++)
        {
            var started = Stopwatch.GetTimestamp();
            var time = random.Next(count);
            if (log.FindByTimestamp(FirstTime + (time * 1000L), log.Offsets.End)?.Offset.Value != time)
            {
                throw new InvalidOperationException($"time {time} is not found");
            }

            times.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
        }

        times.Sort();
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture, $"find a time: median {times[Searches / 2]:N2} ms, p99 {times[Searches * 99 / 100]:N2} ms"));
    }

    private static T Timed<T>(string what, Func<T> work)
    {
        var (started, cpu) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
        var result = work();
        var (time, used) = (Stopwatch.GetElapsedTime(started), Environment.CpuUsage.TotalTime - cpu);
        Console.WriteLine(
            string.Create(CultureInfo.InvariantCulture, $"{what}: {time.TotalMilliseconds:N1} ms, {used.TotalMilliseconds:N1} ms of CPU"));
        return result;
    }
}
