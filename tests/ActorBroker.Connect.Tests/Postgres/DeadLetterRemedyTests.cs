using ActorBroker.Cli.Tests.Support;
using ActorBroker.Connect.Tests.Remedies;

namespace ActorBroker.Connect.Tests.Postgres;

[Trait(Tier.Name, Tier.Integration)]
public sealed class DeadLetterRemedyTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [SkippableFact]
    [Trait("Remedy", "dead-letters")]
    public async Task A_change_of_a_database_is_read_again_and_not_replayed_over_a_later_one()
    {
        const string Letters = "shop-dead-letters";
        var database = await server.CreateAsync("CREATE TABLE t (id int PRIMARY KEY, day date); INSERT INTO t VALUES (1, '10000-01-01')");
        await using var harness = await ConnectHarness.StartAsync(options => options, DoctorHarness.RoomyNode);
        await harness.CreateAsync("shop", "postgres", $"from={database.Address}", "tables=t", "encoding=avro");
        await using var source = new RemedyDriver(harness, "shop");
        var doctor = harness.NewDoctorUser();

        var finding = await doctor.ExpectAsync("dead-letters", Letters, "dead-letters list");
        await database.RunAsync("UPDATE t SET day = '2020-01-01'");

        Assert.Contains($"`actorbroker topics delete {Letters} --bootstrap ", finding.Remedy, StringComparison.Ordinal);
        var replay = await ToolAsync("dead-letters", "replay", Letters, "--all", "--to", "shop.public.t");
        Assert.Contains("would undo later changes", replay.Error, StringComparison.Ordinal);
        await source.FollowAsync("became a dead letter");
        await source.ExpectEqualAsync(1);
        (await ToolAsync("topics", "delete", Letters)).Ok();
        await doctor.ExpectQuietAsync();
        await database.RunAsync("UPDATE t SET day = '10000-01-01'");
        await doctor.ExpectAsync("dead-letters", Letters, "dead-letters list");

        Task<CliRun> ToolAsync(params string[] words) => CliRun.OfAsync([.. words, "-b", harness.Node.Bootstrap]);
    }
}
