using ActorBroker.Connect.Tests.Capture;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connect.Tests.MongoDb;

[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(StoreServers))]
public sealed class MongoModelTests(StoreServers servers, TablesHarness shared) : IClassFixture<TablesHarness>
{
    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Topic_and_table_equal_the_collection(bool isHarmless)
    {
        await servers.Mongo.StartAsync();
        await CdcModel.RunAsync(shared, seed => new CollectionModel(servers.Mongo, seed), () => Task.CompletedTask, isHarmless);
    }

    /// <summary>Random writes in and outside of transactions, fields that change their type or name, drops and renames.</summary>
    private sealed class CollectionModel(MongoServer server, ModelSeed seed) : IModelTable
    {
        private static readonly string[][] Values =
        [
            ["1", "-7", "NumberLong('9007199254740993')"], ["0.1", "-2.5", "3"], ["NumberDecimal('1.50')", "NumberDecimal('-0.001')"],
            ["''", "'ü\\n\"😀'", "'12'"], ["true", "false"], ["ISODate('2026-01-02T03:04:05.006Z')", "ISODate('1969-12-31T23:59:59Z')"],
            ["BinData(0, 'AP8=')"], ["UUID('00112233-4455-6677-8899-aabbccddeeff')"], ["ObjectId('0123456789abcdef01234567')"],
            ["[]", "[1, 'a', null]", "{ a: { b: ISODate('2026-01-02T00:00:00Z') } }", "Timestamp(1, 2)"],
        ];

        private readonly IMongoDatabase _database = server.Client.GetDatabase(seed.Name);
        private readonly Random _random = seed.Random;
        private readonly List<string> _pending = [];
        private readonly int[] _types = new int[6];
        private bool _hasTextKeys;

        public string Kind => "mongodb";

        public string[] Settings => [$"from={server.UrlOf(seed.Name)}"];

        public async Task CreateAsync(bool mayLoseKey)
        {
            for (var i = 0; i < _types.Length; i++) _types[i] = _random.Next(Values.Length);
            await RunAsync($"{{ create: 't', changeStreamPreAndPostImages: {{ enabled: {(_random.Next(2) == 0 ? "true" : "false")} }} }}");
            for (var i = 0; i < 20; i++) _pending.Add(Upsert("t"));
        }

        public async Task StepAsync()
        {
            var field = _random.Next(_types.Length);
            switch (_random.Next(40))
            {
                case 0:
                    await RunAsync("{ drop: 't' }");
                    break;
                case 1:
                    for (var i = 0; i < 5; i++) await RunAsync(Upsert("next"));
                    seed.Log.Add("rename next to t");
                    await server.AdminAsync($"{{ renameCollection: '{seed.Name}.next', to: '{seed.Name}.t', dropTarget: true }}");
                    break;
                case 2 when _random.Next(3) == 0: await RunAsync("{ dropDatabase: 1 }"); break;
                case 3 or 4: _types[field] = _random.Next(Values.Length); break;
                case 5: _hasTextKeys |= _random.Next(3) == 0; break;
                case 6: _pending.Add(Update("{}", $"$rename: {{ f{field}: 'g{field}' }}")); break;
                default: await HarmlessStepAsync(); break;
            }
        }

        public async Task HarmlessStepAsync()
        {
            var field = _random.Next(_types.Length);
            switch (_random.Next(34))
            {
                case 0: await RunAsync($"{{ createIndexes: 't', indexes: [{{ key: {{ f{field}: 1 }}, name: 'f{field}' }}] }}"); break;
                case < 4: _pending.Add(Update($"{{ _id: {Key()} }}", $"$unset: {{ f{field}: 1 }}")); break;
                case < 14: _pending.Add(Update($"{{ _id: {{ $gte: {Key()} }} }}", $"$set: {{ {Field(field)} }}")); break;
                case < 19: _pending.Add($"{{ delete: 't', deletes: [{{ q: {{ _id: {Key()} }}, limit: 1 }}] }}"); break;
                default: _pending.Add(Upsert("t")); break;
            }
        }

        public async Task CommitAsync()
        {
            seed.Log.AddRange([.. _pending, "commit"]);
            using var session = await server.Client.StartSessionAsync();
            await session.WithTransactionAsync(async (open, ct) =>
            {
                foreach (var each in _pending) await _database.RunCommandAsync<BsonDocument>(open, BsonDocument.Parse(each), null, ct);
                return true;
            }, new(writeConcern: WriteConcern.WMajority));
            _pending.Clear();
        }

        public async Task DisconnectAsync()
        {
            var found = await server.AdminAsync($"{{ currentOp: 1, appName: 'actorbroker {seed.Name}' }}");
            foreach (var operation in found["inprog"].AsBsonArray) await server.AdminAsync($"{{ killOp: 1, op: {operation["opid"]} }}");
        }

        public Task MakeCapturableAsync() => Task.CompletedTask;

        public Task ReplaceOddValuesAsync() => Task.CompletedTask;

        public async Task<int> CountAsync() => (await _database.AllAsync("t")).Count;

        public async Task<List<string>> FilledColumnsAsync() =>
            [.. (await _database.AllAsync("t")).SelectMany(each => each).Where(each => !each.Value.IsBsonNull).Select(each => each.Name)
                .Distinct()];

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;

        private static string Update(string filter, string change) =>
            $"{{ update: 't', updates: [{{ q: {filter}, u: {{ {change} }}, multi: true }}] }}";

        private string Key() => _hasTextKeys && _random.Next(2) == 0 ? $"'{_random.Next(30)}'" : $"{_random.Next(30)}";

        private string Field(int at) => $"f{at}: {(_random.Next(8) == 0 ? "null" : _random.GetItems(Values[_types[at]], 1)[0])}";

        private string Upsert(string collection)
        {
            var fields = string.Join(", ", Enumerable.Range(0, _types.Length).Where(_ => _random.Next(4) > 0).Select(Field));
            return $"{{ update: '{collection}', updates: [{{ q: {{ _id: {Key()} }}, u: {{ {fields} }}, upsert: true }}] }}";
        }

        private Task<BsonDocument> RunAsync(string command)
        {
            seed.Log.Add(command);
            return _database.RunAsync(command);
        }
    }
}
