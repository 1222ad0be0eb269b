using System.Text.RegularExpressions;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Chaos.Faults;

/// <summary>Flips bits in the segments of a running node, and runs a scrub, which finds the damage and repairs it from other replicas,
/// before another node is damaged.</summary>
internal static partial class Corruption
{
    private const int Flips = 8;
    private const int ScrubsMax = 3;
    private static readonly TimeSpan ScrubTimeout = TimeSpan.FromMinutes(3);

    public static void FlipBits(ClusterNode node, Random random)
    {
        string[] segments = [.. Directory.GetDirectories(Path.Combine(node.DataFolder, "partitions")).SelectMany(SegmentsIn)];
        foreach (var segment in random.GetItems(segments, Flips))
        {
            try
            {
                using var file = File.OpenHandle(segment, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
                var (position, value) = (random.NextInt64(RandomAccess.GetLength(file)), new byte[1]);
                if (RandomAccess.Read(file, value, position) == 1)
                {
                    value[0] ^= (byte)(1 << random.Next(8));
                    RandomAccess.Write(file, value, position);
                }
            }
            catch (IOException) when (!File.Exists(segment))
            {
                // Retention, compaction or the deletion of its topic has removed it.
            }
        }
    }

    /// <summary>Fails if any damage remains. A clean scrub during which a leader has changed is repeated, as the tool asks.</summary>
    public static async Task ScrubAsync(ClusterNode through)
    {
        var tool = Path.Combine(AppContext.BaseDirectory, "ActorBroker.Cli.dll");
        for (var scrubs = 1; ; scrubs++)
        {
            var (exitCode, output) = await ChildProcess.RunAsync(
                "dotnet", [tool, "cluster", "scrub", "--wait", "-b", $"127.0.0.1:{through.KafkaPort}"], ScrubTimeout);
            if (exitCode == 0) return;
            Assert.True(scrubs < ScrubsMax && output.Contains("Scrub these topics again", StringComparison.Ordinal), output);
            Console.WriteLine("A leader changed during the scrub, which is repeated.");
        }
    }

    private static IEnumerable<string> SegmentsIn(string folder)
    {
        try
        {
            return [.. Directory.GetFiles(folder).Where(file => SegmentName().IsMatch(file))];
        }
        catch (DirectoryNotFoundException)
        {
            return [];    // its topic has been deleted
        }
    }

    [GeneratedRegex(@"[0-9]{20}\.log$")]
    private static partial Regex SegmentName();
}
