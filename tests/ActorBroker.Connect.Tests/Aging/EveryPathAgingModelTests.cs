using ActorBroker.Connect.Tests.Http;
using ActorBroker.Connect.Tests.Sql;

namespace ActorBroker.Connect.Tests.Aging;

/// <summary>With no option set, every source's topic and every ingest topic reaches every sink, however much time passes. All paths share
/// one node, so a run takes one seed: the first of ACTORBROKER_CDC_SEEDS.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class EveryPathAgingModelTests(
    MySqlServers servers, PostgresServer postgres, SharedHarness shared, StoreServers stores, SinkServers search)
    : SqlTargetTests(servers, postgres, shared), IClassFixture<StoreServers>, IClassFixture<SinkServers>
{
    private readonly (MySqlServers MySql, PostgresServer Postgres) _databases = (servers, postgres);

    [SkippableFact]
    public async Task Every_sink_equals_every_source_after_days_and_after_a_year()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "It preloads a library into the node.");
        var seed = Capture.CdcModel.Seeds().First();
        var random = new Random(seed);
        await using var node = new AgingNode();
        await Task.WhenAll(search.SearchAsync(), stores.Mongo.StartAsync(), stores.Redis.StartAsync(), node.StartAsync());
        await using var firstWebhook = await WebServer.StartAsync(_ => new(200));
        await using var lateWebhook = await WebServer.StartAsync(_ => new(200));
        await using var events = new EventFeeds(node, random);
        var rows = new RowFeeds(
            await _databases.Postgres.CreateAsync(), await _databases.MySql[MySqlServers.MariaDb].CreateAsync(), stores.Mongo,
            await stores.Mongo.CreateAsync(), random);
        await rows.CreateAsync();
        await events.CreateAsync();

        var run = new EveryPathRun(node.Harness);
        foreach (var source in rows.Sources.Concat(events.Sources)) await run.PutAsync(source);
        await run.ReplaceSinksAsync("first", [.. rows.Feeds, .. events.Feeds], () => EmptyTargetsAsync(node, rows, firstWebhook));
        await run.CompareAsync("at first");

        // Each connector is paused in one round, and runs in the other.
        var pausedIn = run.Connectors.ToLookup(_ => random.Next(2));
        foreach (var (round, days) in ((int[])[8, 400]).Index())
        {
            await run.PauseAsync(pausedIn[round]);
            await WriteAsync();
            await node.SkipAsync(days);
            await node.SkipAsync(8);    // removes the tombstones that compaction has left
            await WriteAsync();
            await run.ResumeAsync();
            await run.CompareAsync($"after {days} days with {string.Join(", ", pausedIn[round])} paused");
        }

        // Now no sink holds retention back. Events expire, but a sink that is added later must still get every row.
        await node.SkipAsync(8);
        await node.SkipAsync(400);
        await run.ReplaceSinksAsync("late", [.. rows.Feeds], () => EmptyTargetsAsync(node, rows, lateWebhook));
        await rows.WriteAsync();
        await run.CompareAsync("after another year");

        Assert.True(!run.Failures.Any(), $"Seed {seed}:\n{string.Join('\n', run.Failures)}");

        async Task WriteAsync()
        {
            await rows.WriteAsync();
            await events.WriteAsync();
        }
    }

    private async Task<Target[]> EmptyTargetsAsync(AgingNode node, RowFeeds rows, WebServer webhook)
    {
        await stores.Redis.RunAsync("FLUSHALL");
        foreach (var feed in rows.Feeds) await search.SearchAsync(HttpMethod.Delete, $"{feed.Topic}*");
        return
        [
            Target.OfSql("postgres", await CreateAsync("postgres")), Target.OfSql("mariadb", await CreateAsync(MySqlServers.MariaDb)),
            Target.OfSql("sqlite", await CreateAsync("sqlite", node.Folder)), Target.OfRedis(stores.Redis),
            Target.OfMongo(stores.Mongo, await stores.Mongo.CreateAsync()), Target.OfSearch(search, await search.SearchAsync()),
            Target.OfLake($"{node.Folder}/lake-{Guid.NewGuid():N}"), Target.OfWebhook(webhook),
        ];
    }
}
