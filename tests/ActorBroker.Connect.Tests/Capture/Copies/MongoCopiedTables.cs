using MongoDB.Bson;
using MongoDB.Bson.IO;
using MongoDB.Driver;

namespace ActorBroker.Connect.Tests.Capture.Copies;

/// <summary>Collections whose keys have several spellings that are one <c>_id</c> to the server. Even seeds copy whole documents.</summary>
/// <param name="number">Chooses the key: a number, text that ignores case, or a document with a number.</param>
internal sealed class MongoCopiedTables(MongoModelServers servers, ModelSeed seed, int number) : ICopiedTables
{
    /// <summary>Random statements use few keys, so that they often meet. The keys above are used once.</summary>
    private const int Keys = 12;
    private static readonly string[] Tables = ["t", "u"];
    private static readonly string[][] PlainFields =
        [["n: 0", "n: NumberLong('9007199254740993')", "n: null"], ["s: ''", "s: '007'", "s: 'ü\\n\"😀'"], ["f: 0.1", "f: -2.5"]];
    private static readonly string[][] TypedFields =
        [["b: BinData(0, 'AQL/')", "b: BinData(0, '')"], ["at: ISODate('2026-01-02T03:04:05.006Z')"]];
    private readonly Random _random = seed.Random;
    private readonly bool _isWhole = number % 2 == 0;
    private int _lastKey = Keys;

    public string[] SourceSettings => [$"from={servers.Source.UrlOf(seed.Name)}", "tables=*", Documents];

    public string[] SinkSettings => [$"to={servers.Target.UrlOf(seed.Name)}", Documents];

    private string Documents => $"documents={(_isWhole ? "extended-json" : "fields")}";

    private int KeyType => number % 3;

    /// <summary>Without a schema, the sink stores the bytes and dates of fields as text.</summary>
    private string[][] Fields => KeepsTypes(CdcModel.EncodingOf(number)) ? [.. PlainFields, .. TypedFields] : PlainFields;

    private IMongoDatabase Source => servers.Source.Client.GetDatabase(seed.Name);

    private IMongoDatabase Target => servers.Target.Client.GetDatabase(seed.Name);

    public bool Allows(string encoding) => KeepsTypes(encoding) == KeepsTypes(CdcModel.EncodingOf(number));

    public async Task CreateAsync()
    {
        foreach (var table in Tables)
        {
            await RunAsync(Create(table));
            await RunAsync(Replace(table, KeyOf(++_lastKey)));
            await Target.RunAsync($"{{ {Create(CopyOf(table))} }}");
        }
    }

    public async Task WriteAsync(int statements)
    {
        // A write would create the dropped collection without its collation.
        var existing = await ListAsync();
        foreach (var table in _random.GetItems<string>(["t", "t", "u"], statements))
        {
            foreach (var command in Step(table).Where(_ => existing.Contains(table))) await RunAsync(command);
        }

        if (_random.Next(8) == 0) await AbortAsync();
        await RunAsync($"{Replace("t", KeyOf(++_lastKey))}, writeConcern: {{ w: 'majority' }}");
    }

    public Task DropAsync() => Source.DropCollectionAsync("u");

    public async Task RecreateAsync()
    {
        if (!(await ListAsync()).Contains("u")) await RunAsync(Create("u"));
    }

    public Task EmptyCopiesAsync() =>
        Task.WhenAll(Tables.Select(table => Target.GetCollection<BsonDocument>(CopyOf(table)).DeleteManyAsync("{}")));

    public async Task<string[]> ReadAsync(bool isCopy)
    {
        List<string> rows = [];
        foreach (var table in Tables)
        {
            var documents = await (isCopy ? Target.AllAsync(CopyOf(table)) : Source.AllAsync(table));
            rows.AddRange(documents.Select(document => $"{table} {TextOf(document)}"));
        }

        return [.. rows];
    }

    private static BsonValue WithoutNumberTypes(BsonValue value) => value switch
    {
        BsonDocument fields => new BsonDocument(fields.Select(field => new BsonElement(field.Name, WithoutNumberTypes(field.Value)))),
        { IsNumeric: true } when double.IsInteger(value.ToDouble()) => value.ToInt64(),
        _ => value,
    };

    /// <summary>Leaves out what the manual does not promise for fields: their order, nulls, and the types of whole numbers. A document in
    /// their key is the text of its JSON.</summary>
    private string TextOf(BsonDocument document)
    {
        var id = !_isWhole && KeyType == 2 && document["_id"] is BsonString text ? BsonDocument.Parse(text.Value) : document["_id"];
        document["_id"] = WithoutNumberTypes(id);
        var fields = document.Where(field => !field.Value.IsBsonNull).OrderBy(field => field.Name, StringComparer.Ordinal);
        return (_isWhole ? document : WithoutNumberTypes(new BsonDocument(fields)))
            .ToJson(new() { OutputMode = JsonOutputMode.CanonicalExtendedJson });
    }

    private bool KeepsTypes(string encoding) => _isWhole || encoding is not ("json" or "typed-json");

    private string CopyOf(string table) => $"{seed.Name}.{seed.Name}.{table}";

    private string Create(string table) => $"create: '{table}'{(KeyType == 1 ? ", collation: { locale: 'en', strength: 2 }" : "")}";

    private string KeyOf(int key) => KeyType switch
    {
        0 => _random.Pick($"{key}", $"NumberLong({key})"),
        1 => $"'{_random.Pick('k', 'K')}{key}'",
        _ => $"{{ n: {_random.Pick($"{key}", $"{key}.0", $"NumberLong({key})")} }}",
    };

    /// <summary>A replacement may change the type of a number in the key, but not the case of a text.</summary>
    private string Replace(string table, string key)
    {
        var fields = Fields.Where(_ => _random.Next(4) > 0).Select(_random.Pick);
        if (KeyType != 1) fields = fields.Prepend($"_id: {key}");
        return $"update: '{table}', updates: [{{ q: {{ _id: {key} }}, u: {{ {string.Join(", ", fields)} }}, upsert: true }}]";
    }

    private string[] Step(string table)
    {
        var (key, field) = (_random.Next(Keys), _random.Pick(_random.Pick(Fields)));
        var delete = $"delete: '{table}', deletes: [{{ q: {{ _id: {KeyOf(key)} }}, limit: 1 }}]";
        return _random.Next(40) switch
        {
            0 => [$"collMod: '{table}', changeStreamPreAndPostImages: {{ enabled: {_random.Pick("true", "false")} }}"],
            < 7 => [delete],
            < 12 => [delete, Replace(table, KeyOf(key))],
            < 20 => [$"update: '{table}', updates: [{{ q: {{ _id: {KeyOf(key)} }}, u: {{ $set: {{ {field} }} }} }}]"],
            _ => [Replace(table, KeyOf(key))],
        };
    }

    private async Task AbortAsync()
    {
        seed.Log.Add("insert in a transaction, and abort it");
        using var session = await servers.Source.Client.StartSessionAsync();
        session.StartTransaction(new(ReadConcern.Local));
        var document = BsonDocument.Parse($"{{ _id: {KeyOf(++_lastKey)}, s: '{ICopiedTables.RolledBack}' }}");
        await Source.Of("t").InsertOneAsync(session, document);
        await session.AbortTransactionAsync();
    }

    private async Task<List<string>> ListAsync() => await (await Source.ListCollectionNamesAsync()).ToListAsync();

    private Task<BsonDocument> RunAsync(string command)
    {
        seed.Log.Add(command);
        return Source.RunAsync($"{{ {command} }}");
    }
}
