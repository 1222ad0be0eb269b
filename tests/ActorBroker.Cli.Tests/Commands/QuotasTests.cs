using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class QuotasTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    [Fact]
    public async Task Quotas_are_set_listed_and_removed()
    {
        Assert.Equal(
            "quota of client-id=etl: producer_byte_rate=1000000, consumer_byte_rate=2.5\n",
            (await RunAsync("set client-id=etl producer_byte_rate=1e6 consumer_byte_rate=2.5")).Ok().Output);
        (await RunAsync("set client-id request_percentage=200")).Ok();

        Assert.Equal(
            ["CLIENT LIMIT VALUE", "client-id request_percentage 200", "client-id=etl consumer_byte_rate 2.5",
                "client-id=etl producer_byte_rate 1000000"],
            (await RunAsync("list")).Ok().Lines.Select(line => string.Join(' ', line.Split(' ', StringSplitOptions.RemoveEmptyEntries))));
        Assert.Equal(
            ["""{"client":{"client-id":null},"limits":{"request_percentage":200}}""",
                """{"client":{"client-id":"etl"},"limits":{"consumer_byte_rate":2.5,"producer_byte_rate":1000000}}"""],
            (await RunAsync("list --json")).Ok().Lines);

        (await RunAsync("remove client-id=etl consumer_byte_rate")).Ok();
        Assert.Equal("quota of client-id=etl: without producer_byte_rate\n", (await RunAsync("remove client-id=etl")).Ok().Output);
        (await RunAsync("remove client-id")).Ok();
        Assert.Single((await RunAsync("list")).Ok().Lines);
    }

    [Theory]
    [InlineData("remove client-id=none", 1, "client-id=none has no quota of its own")]
    [InlineData("remove client-id=none producer_byte_rate", 1, "client-id=none has no quota producer_byte_rate")]
    [InlineData("set host=a producer_byte_rate=1", 1, "has no quotas")]
    [InlineData("set client-id=a producer_byte_rate=fast", 2, "producer_byte_rate: 'fast' is not a number")]
    [InlineData("set client-id=a producer_byte_rate", 2, "is not NAME=VALUE")]
    public async Task Invalid_quota_command_is_reported(string command, int exitCode, string message) =>
        Assert.Contains(message, (await RunAsync(command)).FailedWith(exitCode).Error, StringComparison.Ordinal);

    private Task<CliRun> RunAsync(string command) => broker.RunAsync(["quotas", .. command.Split(' ')]);
}
