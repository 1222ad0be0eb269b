using ActorBroker.Connect.MongoDb;
using ActorBroker.Registry.Rows;
using MongoDB.Bson;

namespace ActorBroker.Connect.Tests.MongoDb;

/// <summary>Compares the reader of raw documents with the driver.</summary>
public sealed class RawDocumentTests
{
    [Fact]
    public void Fields_of_every_type_have_the_values_that_the_driver_wrote()
    {
        var document = BsonDocument.Parse(MongoSourceTests.EveryType).AddRange(new BsonDocument
        {
            ["symbol"] = BsonSymbol.Create("ü"),
            ["scope"] = new BsonJavaScriptWithScope("x", new BsonDocument("x", 1)),
            ["undefined"] = BsonUndefined.Value,
            ["max"] = BsonMaxKey.Value,
            ["last date"] = new BsonDateTime(long.MaxValue),
            ["negative zero"] = new BsonArray { new BsonDouble(-0.0), new BsonDocument("z", new BsonDouble(-0.0)) },
            [""] = new BsonDocument("", ""),
        });
        var (raw, read) = (new RawDocument(document.ToBson(), 0), new BsonDocument());

        foreach (var field in raw) read.Add(System.Text.Encoding.UTF8.GetString(field.Name), field.ToValue());

        Assert.Equal(document.ToBson(), read.ToBson());
        Assert.False(raw.IsMalformed);
    }

    [Theory]
    [InlineData("05", "0300000004616263", """{"$binary":{"base64":"YWJj","subType":"04"}}""")]
    [InlineData("05", "0300000003616263", """{"$binary":{"base64":"YWJj","subType":"03"}}""")]
    [InlineData("05", "070000000203000000616263", """{"$binary":{"base64":"YWJj","subType":"02"}}""")]
    [InlineData("0C", "020000006300000102030405060708090A0B", """{"$dbPointer":{"$ref":"c","$id":{"$oid":"000102030405060708090a0b"}}}""")]
    public void Rare_values_that_the_server_stores_have_their_Extended_JSON(string type, string content, string expected)
    {
        var raw = new RawDocument(Convert.FromHexString($"00000000{type}7600{content}00"), 0);

        Assert.Equal(expected, BsonText.Canonical(raw.Parse()["v"]));
        Assert.False(raw.IsMalformed);
    }

    [Theory]
    [InlineData("{ a: 1, Z: 2 }", 'a')]
    [InlineData("{ x: [{ a: 1, Z: 2 }] }", 'a')]
    [InlineData("{ x: { $code: 'x', $scope: { a: 1, Z: 2 } } }", 'a')]
    [InlineData("{ Z: 1 }", '\xFF')]
    [InlineData("{ x: { y: ['Z'] } }", '\xFF')]
    [InlineData("{ x: /Z/ }", '\xFF')]
    [InlineData("{ x: { $code: 'Z' } }", '\xFF')]
    public void A_field_twice_and_invalid_text_are_found_at_any_depth_and_width(string text, char replacement)
    {
        foreach (var width in (int[])[0, 200])
        {
            var wide = new BsonDocument(Enumerable.Range(0, width).Select(number => new BsonElement($"f{number}", 1)));
            var bytes = wide.AddRange(BsonDocument.Parse(text)).ToBson();
            Assert.False(new RawDocument(bytes, 0).IsMalformed);

            bytes[Array.LastIndexOf(bytes, (byte)'Z')] = (byte)replacement;

            Assert.True(new RawDocument(bytes, 0).IsMalformed);
        }
    }

    [Fact]
    public void A_decimal_has_the_digits_that_the_driver_prints()
    {
        var random = new Random(1);
        for (var i = 0; i < 20_000; i++)
        {
            var (exponent, sign) = ((ulong)(6176 + random.Next(-35, 5)), (ulong)random.Next(2));
            var high = (sign << 63) | (exponent << 49) | (random.Next(8) == 0 ? (ulong)random.Next() : 0);
            var number = Decimal128.FromIEEEBits(high, (ulong)random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(64));

            Assert.Equal(DecimalValue.Parse(number.ToString()).Text, FieldTypes.TextOf(FieldType.Exact, number));
        }
    }
}
