using System.Globalization;
using Xunit.Abstractions;

namespace ActorBroker.Fire.Checks;

/// <summary>The resident memory of one long-lived node over a run, which must have stopped growing at the end.</summary>
internal sealed class MemoryTrend
{
    private const int GrowthMegabytesMax = 10;
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(15);

    /// <summary>Samples are averaged over this time, because each collection moves a single one by more than the limit.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(3);

    private readonly List<(TimeSpan At, int Megabytes)> _samples = [];

    public void Add(TimeSpan at, int megabytes) => _samples.Add((at, megabytes));

    /// <summary>Runs shorter than 45 minutes are not checked: their last period includes the warm-up.</summary>
    public void Check(ITestOutputHelper output)
    {
        if (_samples is not [.., var (end, _)] || end < Period * 3)
        {
            return;
        }

        var (before, after) = (MeanAt(end - Period), MeanAt(end));
        var result = string.Create(CultureInfo.InvariantCulture, $"memory in the last {Period}: from {before:0} to {after:0} MB");
        output.WriteLine(result);
        Assert.True(after - before < GrowthMegabytesMax, result);
    }

    private double MeanAt(TimeSpan time)
    {
        var last = _samples.Last(sample => sample.At <= time).At;
        return _samples.Where(sample => sample.At <= last && sample.At > last - Window).Average(sample => sample.Megabytes);
    }
}
