namespace ActorBroker.Connect.Tests.Postgres;

[Trait(Tier.Name, Tier.Integration)]
public sealed class SlowCommitTests(SlowCommitServer server, SharedHarness shared)
    : IClassFixture<SlowCommitServer>, IClassFixture<SharedHarness>
{
    [SkippableTheory]
    [InlineData("DROP pin, ADD code text")]
    [InlineData("DROP city; ALTER TABLE cards RENAME pin TO code; ALTER TABLE cards RENAME note TO pin; ALTER TABLE cards ADD note text")]
    public async Task A_masked_column_is_followed_through_a_commit_that_is_not_visible_yet(string change)
    {
        await using var capture = await CaptureHarness.CreateAsync(server, shared, """
            CREATE TABLE cards (id int PRIMARY KEY, city text, pin text, note text); INSERT INTO cards VALUES (1, '', 'secret', '');
            """);
        await capture.StartAsync("tables=public.*", "mask=pin");
        var user = new RemedyDriver(shared.Harness, capture.Name);
        await user.ExpectEqualAsync(1);

        await using var session = capture.Database.Open();
        await session.QueryAsync($"BEGIN; ALTER TABLE cards {change}; UPDATE cards SET id = 5", default);
        await server.CommitSlowlyAsync(session, delayMs: 1000);

        var alarm = await user.ExpectAsync("lost the");
        Assert.All(await capture.ValuesAsync("cards", 1), value => Assert.DoesNotContain("secret", value.Json, StringComparison.Ordinal));
        Assert.Contains("add code to the setting mask", alarm, StringComparison.Ordinal);
    }
}
