using System.Diagnostics;
using ActorBroker.MultiNode.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Year;

/// <summary>Runs named steps under load, and collects the alarms that they raise. An alarm does not end the journey, so that one run
/// reports them all.</summary>
internal sealed class Journey(Cluster cluster, ReplicatedLoad load, FeatureLoad features, NodeWarnings warnings, ITestOutputHelper output)
{
    private static readonly TimeSpan QuietWithin = TimeSpan.FromSeconds(30);

    /// <summary>A limit against hangs. Other specs limit how long a failover takes.</summary>
    private static readonly TimeSpan GapMax = 2 * Cluster.TimeLimit;

    private readonly List<string> _alarms = [];

    /// <summary>Afterwards clients must make progress, every kind of state must take a write, and <c>doctor</c> must be quiet.</summary>
    public async Task StepAsync(string name, Func<Task> step)
    {
        var startedAt = Stopwatch.GetTimestamp();
        try
        {
            await load.RunFaultAsync(name, step, GapMax);
            await features.AwaitInSyncAsync();
            await features.WriteAsync(cluster[1]);
            await AwaitQuietDoctorAsync(name);
        }
        finally
        {
            foreach (var warning in warnings.Take())
            {
                Report(name, warning);
            }

            output.WriteLine($"{name}: took {Stopwatch.GetElapsedTime(startedAt).TotalSeconds:F0} s");
        }
    }

    /// <summary>Asserts that everything that was acknowledged in any step is there, and that no step has raised an alarm.</summary>
    public async Task VerifyAsync()
    {
        await features.VerifyAsync();
        await load.VerifyAsync();
        Assert.True(_alarms.Count == 0, $"ordinary events have raised alarms:\n{string.Join('\n', _alarms)}");
    }

    private async Task AwaitQuietDoctorAsync(string step)
    {
        var findings = "";
        try
        {
            await cluster.AwaitAllAsync(async node => node.Id != 1 || await IsQuietAsync(node), "doctor is quiet", QuietWithin);
        }
        catch (Conducting.MultiNodeException cause)
        {
            Report(step, $"{cause.Message}\n{findings}");
        }

        async Task<bool> IsQuietAsync(ClusterNode node)
        {
            (var exitCode, findings) = await Tool.TryAsync(node, "doctor", "--strict");
            return exitCode == 0;
        }
    }

    /// <summary>Also writes the alarm at once, because a later step may fail.</summary>
    private void Report(string step, string alarm)
    {
        _alarms.Add($"{step}: {alarm}");
        output.WriteLine($"ALARM {_alarms[^1]}");
    }
}
