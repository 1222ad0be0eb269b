namespace ActorBroker.Simulation.Checks;

public sealed class SteadyFaultCheckTests
{
    [Theory]
    [InlineData(new double[0], 25)]
    [InlineData(new double[] { 16 }, 24)]
    [InlineData(new double[] { 3, 36, 39 }, 21)]
    [InlineData(new double[] { 16, 17, 30, 38, 47 }, 13)]
    [InlineData(new double[] { 20, 28, 36, 47 }, 8)]
    public void The_longest_gap_counts_from_the_start_of_the_observation_to_its_end(double[] successes, double seconds)
    {
        var gap = SteadyFaultCheck.LongestGap(successes.Select(TimeSpan.FromSeconds), TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(40));

        Assert.Equal(seconds, gap.TotalSeconds);
    }
}
