using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Verification;
using ActorBroker.Registry.Rows;
using MongoDB.Bson;
using MongoDB.Driver;
using Field = System.Collections.Generic.KeyValuePair<string, string?>;

namespace ActorBroker.Connect.MongoDb;

/// <summary>Reads the collections of a MongoDB sink for <c>connect verify</c>. Documents and records are each brought to a text, in which
/// numbers of all types compare by their value, as on the server. Extended JSON keeps its types.</summary>
internal sealed class MongoStoreReader(MongoConnection mongo, ConnectorContext context) : IStoreReader
{
    private const string Id = RowDocuments.Id, Origin = RowDocuments.Origin;
    private readonly bool _isExtendedJson = RowDocuments.IsExtendedJson(context.Settings);
    private readonly bool _hasTextTimestamps = context.Settings.Choice("timestamps", "date", "text") == "text";

    public string Describe(string name) => $"collection {name}";

    public async Task<IEnumerable<string>> OpenAsync(CancellationToken ct)
    {
        await mongo.HelloAsync(ct);
        var positions = await mongo.Database.GetCollection<BsonDocument>(MongoStore.Positions).Find(new BsonDocument()).ToListAsync(ct);
        return positions.Select(each => $"{each[Id]}").Where(id => id.StartsWith($"{context.Name}.", StringComparison.Ordinal))
            .Select(id => id.Split(' ')[^1]);
    }

    public async IAsyncEnumerable<StoredRow> ScanAsync(string name, [EnumeratorCancellation] CancellationToken ct)
    {
        Func<BsonValue, string> textOf = _isExtendedJson ? BsonText.Canonical : TextOf;
        using var found = await mongo.Database.GetCollection<RawBsonDocument>(name).Find(new BsonDocument()).ToCursorAsync(ct);
        while (await found.MoveNextAsync(ct))
        {
            foreach (var raw in found.Current)
            {
                var document = RawDocument.CopyOf(raw).Parse();
                raw.Dispose();
                var fields = document.Where(each => each.Name is not (Id or Origin))
                    .Select(each => new Field(each.Name, textOf(each.Value)));
                yield return new(Members([(Id, TextOf(document[Id]))]), fields) { Origin = document.GetValue(Origin, null)?.ToString() };
            }
        }
    }

    public StoredRow Expect(StoreChange change)
    {
        var row = change.Row.Before is null ? change.Row : throw new FormatException("it has no key");
        var keyTypes = change.Content.ColumnTypesOfKey();
        var key = row.Key.Select(part => (part.Key, Text: TextOf(part.Value, keyTypes.GetValueOrDefault(part.Key), true))).ToArray();
        var id = _isExtendedJson ? TextOf(Parse(JsonText.TextOf(row.Key[Id]))) : key is [var only] ? only.Text : Members(key);
        var fields = _isExtendedJson && row.Action == RowAction.Upsert
            ? ExtendedFieldsOf(JsonText.TextOf(row.Fields[RowDocuments.Document]) ?? "")
            : row.Fields.ToDictionary(
                field => field.Key, string? (field) => TextOf(field.Value, row.Types.GetValueOrDefault(field.Key), _hasTextTimestamps));
        foreach (var (field, value) in _isExtendedJson || _hasTextTimestamps ? [] : row.Fields)
        {
            if (row.Types.GetValueOrDefault(field) is not { } type || !RowDocuments.HasMicroseconds(value, type)) continue;
            var name = field + RowDocuments.ExactSuffix;
            while (!fields.TryAdd(name, TextOf(value, type, hasTextTimestamps: true))) name += "_";
        }

        if (key is [(Id, _)]) fields.Remove(Id);
        foreach (var reserved in (string[])[Id, Origin])
        {
            var free = $"{reserved}_";
            while (fields.ContainsKey(free)) free += "_";
            if (fields.Remove(reserved, out var value)) fields[free] = value;
        }

        return new(Members([(Id, id)]), fields);
    }

    /// <summary>The driver's parser turns -0.0 into 0.0, so such a field is taken in the canonical form that a source gives it.</summary>
    private static Dictionary<string, string?> ExtendedFieldsOf(string json) =>
        (Parse(json) as BsonDocument ?? throw new FormatException("it has no document")).ToDictionary(
            field => field.Name,
            string? (field) => HasNegativeZero(json) && RowJson.ElementOf(json).GetProperty(field.Name).GetRawText() is var given
                && HasNegativeZero(given) ? given : BsonText.Canonical(field.Value));

    private static bool HasNegativeZero(string json) => json.Contains("\"-0.0\"", StringComparison.Ordinal);

    private static BsonValue Parse(string? json) => BsonDocument.TryParse($$"""{"v":{{json}}}""", out var parsed)
        ? parsed[0]
        : throw new FormatException("it is not Extended JSON");

    private static string TextOf(BsonValue value) => value switch
    {
        BsonDocument fields => Members(fields.Select(field => (field.Name, TextOf(field.Value)))),
        BsonArray items => $"[{string.Join(',', items.Select(TextOf))}]",
        BsonString text => Quoted(text.Value),
        BsonDouble number => CanonicalText.OfNumber(number.Value.ToString(CultureInfo.InvariantCulture)),
        BsonDecimal128 number => CanonicalText.OfNumber($"{number}"),
        BsonDateTime time => $"Date({time.MillisecondsSinceEpoch})",
        BsonBinaryData { SubType: BsonBinarySubType.UuidStandard } id => $"UUID({Convert.ToHexStringLower(id.Bytes)})",
        BsonBinaryData data => $"BinData({(int)data.SubType},{Convert.ToBase64String(data.Bytes)})",
        _ => BsonText.Relaxed(value),
    };

    private static string TextOf(JsonNode? value, DataType? type, bool hasTextTimestamps)
    {
        if (value is JsonArray items) return $"[{string.Join(',', items.Select(item => TextOf(item, type?.Item, hasTextTimestamps)))}]";
        if (value is JsonObject fields)
        {
            return Members(fields.Select(field =>
                (field.Key, TextOf(field.Value, type?.Fields.FirstOrDefault(each => each.Name == field.Key)?.Type, hasTextTimestamps))));
        }

        var text = JsonText.TextOf(value) ?? "null";
        return (value?.GetValueKind(), type?.Kind) switch
        {
            (JsonValueKind.Number, _) or (JsonValueKind.String, DataKind.Float32 or DataKind.Float64 or DataKind.Decimal) =>
                Decimal128.TryParse(text, out _) ? CanonicalText.OfNumber(text) : Quoted(text),
            (not JsonValueKind.String, _) => text,
            _ when Infinities.IsInfinite(value) => Quoted(text),
            (_, DataKind.Bytes) => $"BinData(0,{text})",
            (_, DataKind.Uuid) => $"UUID({Guid.Parse(text):N})",
            (_, var kind) when kind == DataKind.Date || (type?.HasDate() == true && !hasTextTimestamps) => $"Date({MillisecondsOf(text)})",
            _ => Quoted(text),
        };
    }

    private static long MillisecondsOf(string time) =>
        DateTimeOffset.Parse(time, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal).ToUnixTimeMilliseconds();

    private static string Members(IEnumerable<(string Name, string Text)> fields) =>
        $"{{{string.Join(',', fields.Select(field => $"{Quoted(field.Name)}:{field.Text}"))}}}";

    private static string Quoted(string text) => JsonSerializer.Serialize(text, JsonText.Options);
}
