using System.Text.Json;
using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

[Trait(Tier.Name, Tier.Integration)]
public sealed class BenchSuiteTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    private const string Small = "--scale 0.001 --duration 60";    // a run ends by its size, even on a slow machine

    [Fact]
    public async Task All_loads_give_a_result_for_each_broker()
    {
        var lines = (await RunAsync($"bench suite --peer a={broker.Bootstrap} --peer b={broker.Bootstrap} --runs 1 {Small}")).Ok().Lines;

        Assert.Matches("^LOAD +METRIC +a +b$", lines[0]);
        Assert.Equal(16, lines[1..].Count(line => line[0] != ' '));
        Assert.All(lines[1..], line => Assert.DoesNotContain(" - ", line, StringComparison.Ordinal));
        Assert.Empty(await BenchTopicsAsync());
    }

    [Fact]
    public async Task Each_run_and_the_medians_are_lines_of_JSON()
    {
        var lines = (await RunAsync($"bench suite --loads one-in-flight,requests --runs 3 --json {Small} --bootstrap {broker.Bootstrap}"))
            .Ok().Json;

        Assert.Equal(["requests", "one-in-flight"], lines.Select(line => line.GetProperty("load").GetString()).Distinct());
        Assert.All(lines, line => Assert.Equal("broker", line.GetProperty("broker").GetString()));
        var runs = lines.Where(line => line.GetProperty("load").GetString() == "requests").ToArray();
        Assert.Equal([1, 2, 3], runs.Take(3).Select(line => line.GetProperty("run").GetInt32()));
        double[] rates = [.. runs.Take(3).Select(Rate).Order()];
        Assert.Equal(rates[1], Rate(runs[3].GetProperty("median")));
        Assert.Equal(1000, runs[0].GetProperty("records").GetInt64());
    }

    [Fact]
    public async Task Each_run_names_the_broker_that_preceded_it()
    {
        var lines =
            (await RunAsync(
                $"bench suite --peer a={broker.Bootstrap} --peer b={broker.Bootstrap} --loads one-in-flight --runs 2 --json {Small}"))
                    .Ok().Json;

        Assert.Equal(["a 1 ", "a 2 b", "b 1 a", "b 2 b"], lines.Where(line => line.TryGetProperty("run", out _))
            .Select(line => $"{line.GetProperty("broker")} {line.GetProperty("run")} {line.GetProperty("after")}"));
    }

    [Fact]
    public async Task One_broker_is_compared_with_and_without_flushing()
    {
        var peers = $"--peer default={broker.Bootstrap} --peer os={broker.Bootstrap}";

        var run = await RunAsync($"bench suite --loads replicated-clients {peers} --config os:flush.policy=os --runs 1 {Small}");

        Assert.Matches("^LOAD +METRIC +default +os$", run.Ok().Lines[0]);
    }

    [Theory]
    [InlineData("--config flush.policy=wrong", "")]
    [InlineData("--config b:flush.policy=wrong", "a")]
    [InlineData("--config b:flush.policy=os --config flush.policy=wrong", "b")]
    public async Task A_setting_reaches_the_topics_of_its_peers_only(string options, string measured)
    {
        var peers = $"--peer a={broker.Bootstrap} --peer b={broker.Bootstrap}";

        var run = await RunAsync($"bench suite --loads one-in-flight {peers} {options} --runs 1 --json {Small}");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("flush.policy", run.Error, StringComparison.Ordinal);
        Assert.Equal(measured, string.Concat(run.Json.Select(line => line.GetProperty("broker").GetString()).Distinct()));
    }

    [Fact]
    public async Task Unreachable_broker_ends_the_suite() =>
        Assert.Contains(
            "no broker answers", (await RunAsync($"bench suite --peer x=127.0.0.1:1 {Small}")).FailedWith(1).Error,
            StringComparison.Ordinal);

    [Theory]
    [InlineData("--bootstrap ")]
    [InlineData("--peer broker=")]
    public async Task A_broker_may_have_several_addresses(string option)
    {
        var addresses = $"{broker.Bootstrap},{broker.Bootstrap}";

        var run = await RunAsync($"bench suite --loads one-in-flight --runs 1 --json {Small} {option}{addresses}");

        Assert.Equal("broker", run.Ok().Json[0].GetProperty("broker").GetString());
    }

    [Theory]
    [InlineData("--loads nothing", "--loads 'nothing' is not one of requests, ")]
    [InlineData("--peer 127.0.0.1:9092", "--peer '127.0.0.1:9092' is not NAME=HOST:PORT")]
    [InlineData("--peer a=127.0.0.1:9092,x", "is not NAME=HOST:PORT")]
    [InlineData("--peer a=127.0.0.1:1 --peer a=127.0.0.1:2", "two are called 'a'")]
    [InlineData("--peer a=127.0.0.1:1,+", "is not NAME=HOST:PORT")]
    [InlineData("--peer a=127.0.0.1:1,18256,18257", "--peer a: '18256' is not HOST:PORT")]
    [InlineData("--peer a=127.0.0.1:1x", "--peer a: '127.0.0.1:1x' is not HOST:PORT")]
    [InlineData("--bootstrap 9092", "--bootstrap '9092' is not HOST:PORT")]
    [InlineData("--config flush.policy", "--config 'flush.policy' is not NAME=VALUE")]
    [InlineData("--peer a=127.0.0.1:1 --config b:flush.policy=os", "--config b:flush.policy: 'b' is not one of the peers: a")]
    [InlineData("--scale 0", "--scale 0 is not a number above 0")]
    public async Task Invalid_options_are_usage_errors(string options, string message) =>
        Assert.Contains(message, (await RunAsync($"bench suite {options}")).FailedWith(2).Error, StringComparison.Ordinal);

    [Fact]
    public async Task A_peers_process_that_is_not_there_is_named_with_its_peer()
    {
        var run = await RunAsync($"bench suite --peer a={broker.Bootstrap},{int.MaxValue}");

        Assert.Contains($"--peer a: process {int.MaxValue}: ", run.FailedWith(1).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_brokers_process_is_metered()
    {
        var run = (await RunAsync($"bench produce --records 2000 --pid {Environment.ProcessId} --json --bootstrap {broker.Bootstrap}"))
            .Ok().Json[0];

        Assert.True(run.GetProperty("brokerCpuSecondsPerGigabyte").GetDouble() >= 0);
        Assert.InRange(
            run.GetProperty("brokerResidentMegabytes").GetDouble(), 1, run.GetProperty("brokerPeakResidentMegabytes").GetDouble() + 100);
    }

    [Fact]
    public async Task A_process_that_cannot_be_read_is_refused()
    {
        var run = await RunAsync($"bench produce --records 10 --pid {int.MaxValue} --bootstrap {broker.Bootstrap}");

        Assert.Contains($"--pid {int.MaxValue}: ", run.FailedWith(1).Error, StringComparison.Ordinal);
        Assert.Empty(await BenchTopicsAsync());
    }

    private static Task<CliRun> RunAsync(string line) => CliRun.OfAsync(line.Split(' '));

    private static double Rate(JsonElement metrics) => metrics.GetProperty("requestsPerSecond").GetDouble();

    private async Task<string[]> BenchTopicsAsync() =>
        [.. (await broker.RunAsync("topics", "list", "--json")).Ok().Json.Select(topic => topic.GetProperty("topic").GetString()!)
            .Where(name => name.StartsWith("bench-", StringComparison.Ordinal))];
}
