using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connect.Tests.Capture.Copies;

internal sealed class MongoModelServers : ModelServers
{
    /// <summary>A backup would otherwise copy 300 MB of empty journal.</summary>
    private const string SmallJournal = "--wiredTigerEngineConfigString=log=(prealloc=false,file_max=2MB)";
    private MongoServer _primary = CreateSource();
    private MongoServer? _replica;

    public override string Kind => "mongodb";

    public override string SinkKind => "mongodb-sink";

    public override MongoServer Source => _primary;

    public override MongoServer Target { get; } = new(SmallJournal);

    public override Task StartAsync() => Task.WhenAll(Source.StartAsync(), Target.StartAsync());

    public override ICopiedTables TablesOf(ModelSeed seed, int number) => new MongoCopiedTables(this, seed, number);

    public override async ValueTask DisposeAsync()
    {
        foreach (var server in new[] { Source, Target, _replica }.OfType<MongoServer>()) await server.DisposeAsync();
    }

    /// <summary>The replica has no vote, as in a site for disaster recovery, so it can lack writes that a majority has.</summary>
    protected override async Task AddReplicaAsync(SeedGroup group, bool lags)
    {
        _replica = CreateSource();
        await BackUpAsync(Source, _replica.DataFolder);
        await _replica.LaunchAsync();
        await _replica.AdminAsync("{ ping: 1 }");
        if (!lags) await ConfigureAsync(Source, $"{{ {Member(0, Source)} }}, {{ {Member(1, _replica)}, votes: 0, priority: 0 }}");
    }

    protected override async Task PromoteAsync(bool lags)
    {
        if (!lags) await Noise.WithWriteConcern(new(2, ConnectHarness.TimeLimit)).InsertOneAsync([]);
        await Source.DisposeAsync();
        (_primary, _replica) = (_replica!, null);
        await ConfigureAsync(Source, $"{{ {Member(1, Source)} }}");
        await Eventually.TrueAsync(Source.IsPrimaryAsync, ConnectHarness.TimeLimit);
    }

    /// <summary>The server truncates its oplog only up to its last checkpoint.</summary>
    protected override async Task ExpireLogAsync()
    {
        var last = await OplogEndAsync(-1);
        await Eventually.TrueAsync(async () =>
        {
            await AdvanceLogAsync();
            await CdcModel.PauseAsync(200);
            return await OplogEndAsync(1) > last;
        }, ConnectHarness.TimeLimit);

        async Task<BsonValue> OplogEndAsync(int order) =>
            (await LocalOf(Source).Of("oplog.rs").Find("{}").Sort($"{{ $natural: {order} }}").FirstAsync())["ts"];
    }

    protected override Task AdvanceLogAsync() => Noise.InsertOneAsync(new("text", new string('x', 200_000)));

    protected override async Task ChangeDefaultsAsync(SeedGroup group)
    {
        foreach (var server in new[] { Source, Target })
        {
            var level = group.Random.Pick("local", "available", "majority");
            var command = $"{{ setDefaultRWConcern: 1, defaultReadConcern: {{ level: '{level}' }}, defaultWriteConcern: {{ w: 1 }} }}";
            group.Note($"{(server == Source ? "source" : "target")}: {command}");
            await server.AdminAsync(command);
        }
    }

    private IMongoCollection<BsonDocument> Noise => Source.Client.GetDatabase("noise").Of("noise");

    private static MongoServer CreateSource() => new(SmallJournal, "--oplogSize=1", "--syncdelay=2");

    /// <summary>The default read concern may be a majority, which a server outside its replica set refuses.</summary>
    private static IMongoDatabase LocalOf(MongoServer server) => server.Client.GetDatabase("local").WithReadConcern(ReadConcern.Local);

    private static string Member(int id, MongoServer server) => $"_id: {id}, host: '127.0.0.1:{server.Port}'";

    /// <summary>A server refuses this until it has loaded its configuration.</summary>
    private static async Task ConfigureAsync(MongoServer server, string members)
    {
        var version = (await LocalOf(server).Of("system.replset").Find("{}").FirstAsync())["version"];
        var command = $$"""
            { replSetReconfig: { _id: 'test', version: {{version}}, members: [{{members}}], settings: { heartbeatIntervalMillis: 200 } },
              force: true }
            """;
        await Eventually.GetAsync(() => Record.ExceptionAsync(() => server.AdminAsync(command)), refusal => refusal is null);
    }
}
