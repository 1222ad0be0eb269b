using ActorBroker.Cli.Migration;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary><c>migrate status</c> shows a lag of 0 only when the link has just measured it.</summary>
public sealed class LinkReportTests
{
    private static readonly DateTimeOffset Updated = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("Following 0 ", true, 0L)]
    [InlineData("Promoted 0 ", false, 0L)]
    [InlineData("Copying 7 ", true, 7L)]
    [InlineData("Following 0 ", false, null)]
    [InlineData("Starting 0 ", true, null)]
    [InlineData("Copying 0 ", true, null)]
    [InlineData("Retrying 0 the source is unreachable", true, null)]
    [InlineData("Promoting 0 ", true, null)]
    public void Lag_that_is_not_being_measured_is_unknown(string entry, bool isRunning, long? lag) =>
        Assert.Equal(lag, Report(entry).Topics(isRunning).Single().Lag);

    [Fact]
    public void Status_is_stale_when_the_link_has_missed_its_interval()
    {
        var (report, later) = (Report("Following 0 "), Updated + TimeSpan.FromMinutes(2));

        Assert.Null(report.WhyStale(Updated + TimeSpan.FromSeconds(10)));
        Assert.StartsWith("the link has not reported for 120 s", report.WhyStale(later), StringComparison.Ordinal);
        Assert.Null((report with { Settings = new Dictionary<string, string> { ["interval"] = "5m" } }).WhyStale(later));
    }

    private static LinkReport Report(string entry) =>
        new(Worker: null, new Dictionary<string, string> { ["topic orders"] = entry, ["updated"] = $"{Updated:u}" });
}
