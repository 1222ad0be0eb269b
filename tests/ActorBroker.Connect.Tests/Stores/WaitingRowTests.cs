using ActorBroker.Connect.MongoDb;
using ActorBroker.Connect.Sql;
using ActorBroker.Connect.Stores;

namespace ActorBroker.Connect.Tests.Stores;

/// <summary>When a row cannot wait for the delete of an equal key.</summary>
[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(StoreServers))]
public sealed class WaitingRowTests(StoreServers servers)
{
    private const string Name = "caseless";

    [SkippableTheory, InlineData("sql", WaitingRows.BytesMax / 5), InlineData("mongodb-sink", 1)]
    public async Task A_row_beyond_the_limit_is_a_loss_until_the_target_is_rebuilt_without_its_collation(string kind, int bytes)
    {
        await using var harness = await ConnectHarness.StartAsync(options =>
            options.WithKind("mongodb-sink", context => new StoreSink(new MongoStore(context) { WaitingMax = 5 }, context.Clock)));
        var (to, drop) = await CreateAsync(harness, kind);
        await harness.ProduceAsync(Name, [.. "abcdefABCDEF".Select(key => Change($"{key}", char.IsUpper(key) ? bytes : 1))]);
        await using var sink = await RemedyDriver.StartSinkAsync(harness, Name, kind, to);

        var letter = Assert.Single(await harness.ReadAsync($"{Name}-dead-letters", 1));
        Assert.Contains(letter.Headers, header => header.Value.AsSpan().IndexOf("can wait"u8) >= 0);
        await sink.FollowAllAsync("dead letter", drop);

        await sink.ExpectCopiedAsync(12);
    }

    private static (string?, string?) Change(string key, int bytes = 1) =>
        (key, SinkDriver.Change(0, $$"""{"v":"{{new string('x', bytes)}}"}""").Item2);

    /// <summary>Creates a target whose key ignores case.</summary>
    private async Task<(string To, Func<Task> DropAsync)> CreateAsync(ConnectHarness harness, string kind)
    {
        if (kind == "sql")
        {
            await RunAsync($"CREATE TABLE {Name} (_key text COLLATE NOCASE PRIMARY KEY)");
            return ("to=sqlite:copy.db", () => RunAsync($"DROP TABLE {Name}"));
        }

        var database = await servers.Mongo.CreateAsync();
        await database.RunAsync($$"""{ create: "{{Name}}", collation: { locale: "en", strength: 2 } }""");
        return ($"to={servers.Mongo.UrlOf($"{database.DatabaseNamespace}")}", () => database.DropCollectionAsync(Name));

        async Task RunAsync(string sql)
        {
            await using var file = new SqliteTarget($"{harness.Folder}/copy.db");
            await file.QueryAsync(sql, default);
        }
    }
}
