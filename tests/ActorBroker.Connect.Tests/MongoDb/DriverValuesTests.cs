using ActorBroker.Connect.MongoDb;
using MongoDB.Bson;

namespace ActorBroker.Connect.Tests.MongoDb;

public sealed class DriverValuesTests
{
    private static readonly string[] Layouts = ["documents=fields", "documents=extended-json", "text-columns=v"];

    [Theory]
    [InlineData("NumberLong('9007199254740993')", "NumberLong('9007199254740992')")]
    [InlineData("[NumberLong('9007199254740993')]", "[NumberLong('9007199254740992')]")]
    [InlineData("0.1", "0.10000000000000002")]
    [InlineData("{ a: [0.1] }", "{ a: [0.10000000000000002] }")]
    [InlineData("{ a: 1, b: null }", "{ a: 1 }")]
    [InlineData("NumberDecimal('-1.50')", "NumberDecimal('1.50')")]
    [InlineData("ISODate('2026-01-02T03:04:05.678Z')", "ISODate('2026-01-02T03:04:05Z')")]
    [InlineData("BinData(0, 'AP8=')", "BinData(0, 'AA==')")]
    [InlineData("true", "false")]
    [InlineData("''", "null")]
    [InlineData("null", "''")]
    public void A_wrongly_decoded_value_is_not_its_own_original(string stored, string decoded) => Assert.All(Layouts, layout =>
    {
        var (row, originals) = Read(layout, ValueOf(stored), ValueOf(decoded));

        Assert.Equal(row[0], originals[0]);
        Assert.NotEqual(row[1], originals[1]);
    });

    [Fact]
    public void Values_of_every_type_are_their_own_originals()
    {
        var rare = ValueOf("[1e300, 1e16, 5e-324, NaN, -Infinity, NumberDecimal('1E+40'), NumberDecimal('NaN'), 'é😀', undefined]");
        BsonArray values =
        [
            .. BsonDocument.Parse(MongoSourceTests.EveryType).Values, .. rare.AsBsonArray, new BsonDouble(-0.0),
            new BsonDateTime(long.MaxValue), new BsonDateTime(DateTime.MinValue), new BsonDateTime(253402300800000), new BsonDateTime(-1),
        ];

        foreach (var (layout, value) in Layouts.SelectMany(_ => values.Append(values), ValueTuple.Create))
        {
            var (row, originals) = Read(layout, value, value);
            Assert.NotSame(row, originals);
            Assert.Equal(row, originals);
        }
    }

    private static BsonValue ValueOf(string json) => BsonDocument.Parse($"{{ v: {json} }}")[0];

    private static (string?[] Row, string?[] Originals) Read(string setting, BsonValue stored, BsonValue decoded)
    {
        var settings = new MongoSettings(new(ConnectHarness.Settings("tables=t", setting), new ConnectOptions()), "db");
        var layout = new CollectionLayout(settings, new(1, "db", "t"), "t", StoredState.Empty);
        layout.Fit(DocumentOf(stored));
        layout.Fit(DocumentOf(decoded));
        var row = layout.RowOf(DocumentOf(decoded))!;
        return (row, DriverValues.OriginalsOf(layout.Table, DocumentOf(stored), row, settings.KeepsWholeDocuments));

        static RawDocument DocumentOf(BsonValue value) => new(new BsonDocument { ["_id"] = 1, ["v"] = value }.ToBson(), 0);
    }
}
