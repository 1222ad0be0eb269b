using ActorBroker.Connect.Tests.Postgres;

namespace ActorBroker.Connect.Tests.Sql;

[Trait(Tier.Name, Tier.Integration)]
public sealed class EditedTargetTests(PostgresServer server, SharedHarness shared)
    : IClassFixture<PostgresServer>, IClassFixture<SharedHarness>
{
    [SkippableTheory]
    [InlineData("column d of table copy was dropped", "ALTER TABLE copy DROP d", 1)]
    [InlineData("table copy was emptied", "TRUNCATE copy", 1)]
    [InlineData("table copy was emptied", "TRUNCATE copy; INSERT INTO t VALUES (2)", 2)]
    public async Task Damage_that_stops_no_write_is_a_loss(string alarm, string sql, int rows)
    {
        await using var capture = await CreateAsync();
        var user = await StartAsync(capture);

        await capture.RunAsync(sql);
        await capture.ValuesAsync("t", rows);

        await user.FollowAllAsync(alarm, () => capture.RunAsync("TRUNCATE copy"));

        // A row that the snapshot sends again during the comparison would not be compared.
        await capture.ValuesAsync("t", 2 * rows);
        await user.ExpectEqualAsync(rows);
    }

    [SkippableFact]
    public async Task A_decimal_that_a_narrowed_column_rounds_is_a_difference()
    {
        await using var capture = await CreateAsync();
        await StartAsync(capture);

        await capture.RunAsync("ALTER TABLE copy ALTER d TYPE numeric(9,0)");

        Assert.Equal(1, Assert.Single(await shared.Harness.VerifyAsync($"{capture.Name}-copy", default)).Different);
    }

    private Task<CaptureHarness> CreateAsync() => CaptureHarness.CreateAsync(
        server, shared, "CREATE TABLE t (id int PRIMARY KEY, d numeric(9,6)); INSERT INTO t VALUES (1, 1.234567)");

    private async Task<RemedyDriver> StartAsync(CaptureHarness capture)
    {
        await capture.StartAsync("tables=t");
        await capture.ValuesAsync("t", 1);
        var name = $"{capture.Name}-copy";
        await shared.Harness.CreateAsync(name, "sql", $"topics={capture.Name}.*", $"to={capture.Database.Address}", "route=copy");
        var user = new RemedyDriver(shared.Harness, name);
        await user.ExpectEqualAsync(1);
        return user;
    }
}
