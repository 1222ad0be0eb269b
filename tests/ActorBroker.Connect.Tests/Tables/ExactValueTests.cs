using System.Text.Json;
using ActorBroker.Connect.Verification;
using ActorBroker.Objects;
using ActorBroker.Registry.Rows;
using ActorBroker.Tables;

namespace ActorBroker.Connect.Tests.Tables;

public sealed class ExactValueTests
{
    private readonly TableDriver _table = new(new MemoryObjectStore());

    [Theory]
    [InlineData("1", "\"01067\"", "string"), InlineData("1", "\"\"", "string"), InlineData("1.5", "\"1.10\"", "string")]
    [InlineData("1", "true", "string"), InlineData("1", "[1]", "string"), InlineData("0.5", "1e400", "string")]
    [InlineData("0.5", "9007199254740993", "string"), InlineData("9007199254740993", "0.5", "string")]
    [InlineData("99999999999999999999", "0.5", "string"), InlineData("1", "-0", "double"), InlineData("1", "NaN", "double")]
    [InlineData("0.5", "0.30000000000000004", "double"), InlineData("1", "9007199254740993", "long")]
    public async Task Guessed_column_widens_in_one_commit_or_in_two(string first, string second, string type)
    {
        var together = new TableDriver(new MemoryObjectStore());
        string[] values = [$$"""{"v":{{first}} }""", $$"""{"v":{{second}} }"""];

        await together.WriteAsync(values);
        foreach (var value in values) await _table.WriteAsync(value);

        foreach (var table in (TableDriver[])[together, _table])
        {
            Assert.Equal($"v {type}", await table.ColumnsAsync());
            Assert.Equal([first, second.Trim('"')], await table.RowsAsync());
            Assert.Null(await table.AlarmAsync());
        }
    }

    [Fact]
    public async Task Columns_of_a_full_table_widen_without_statistics_and_make_no_room()
    {
        var fields = string.Join(',', Enumerable.Range(0, 990).Select(number => $"\"f{number}\":1"));
        await _table.WriteAsync($$"""{{{fields}},"small":1,"large":9007199254740993,"late":1}""");

        await _table.WriteAsync("""{"small":0.5,"large":0.5,"late":2}""");
        await _table.WriteAsync("""{"late":3}""");

        Assert.EndsWith("small double, large string", await _table.ColumnsAsync(), StringComparison.Ordinal);
        Assert.Equal(
            ["""1|9007199254740993|{"late":1}""", """0.5|0.5|{"late":2}""", """||{"late":3}"""],
            await _table.RowsAsync("small", "large", "_extra"));
    }

    [Theory]
    [InlineData("""{"a":1,"b":0.30000000000000004,"c":"\u00e9","d":null}""", """{"c":[1],"b":NaN,"a":2.0}"""), InlineData("text", "[1]")]
    public async Task A_record_allocates_only_its_share_of_the_batch(string first, string second)
    {
        const int Count = 2000, ObjectBytesMin = 24;
        using var table = await _table.OpenAsync();
        var (batch, one, other) = (table.NewBatch(), TableDriver.Record("k", first), TableDriver.Record("k", second));
        await AddAsync();
        var (before, stored) = (GC.GetAllocatedBytesForCurrentThread(), batch.Rows.Bytes);

        await AddAsync();

        var beyondRows = GC.GetAllocatedBytesForCurrentThread() - before - (batch.Rows.Bytes - stored);
        Assert.True(beyondRows / Count < ObjectBytesMin, $"{beyondRows / Count} bytes for each record");

        async Task AddAsync()
        {
            for (var i = 0; i < Count; i++) await batch.AddAsync(i % 2 == 0 ? one : other, _table.Codecs, default);
        }
    }

    [Fact]
    public async Task Schema_with_too_many_fields_has_the_further_ones_as_JSON()
    {
        var names = Enumerable.Range(0, 993).Select(number => $"\"f{number}\"").ToList();
        var fields = string.Join(',', names.Select(name => $$"""{"field":{{name}},"type":"int32"}"""));
        var value = $$"""
            {"schema":{"type":"struct","fields":[{{fields}}]},"payload":{ {{string.Join(',', names.Select(name => $"{name}:7"))}} } }
            """;

        Assert.Empty(await _table.WriteAsync(value, value));

        Assert.Equal(Enumerable.Repeat("""7|{"f992":7}""", 2), await _table.RowsAsync("f0", "_extra"));
    }

    [Fact]
    public async Task Unreadable_record_replaces_the_row_of_its_key_and_widens_nothing()
    {
        var table = new TableDriver(new MemoryObjectStore(), new(TableMode.Upsert));
        await table.CommitAsync(TableDriver.Record("a", """{"n":1}"""), TableDriver.Record("b", """{"n":2}"""));

        Assert.Single(await table.CommitAsync(TableDriver.Record("a", """{"n":"x",cut"""), TableDriver.Record(null, "{cut")));

        Assert.Equal("n long, _value binary, _errors string", await table.ColumnsAsync());
        Assert.Equal(["2|", """|{"n":"x",cut"""], await table.RowsAsync("n", "_value"));
        Assert.Contains("The column _value has the record's bytes", await table.AlarmAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("date", "9999-12-31"), InlineData("timestamp", "9999-12-31T23:59:59.999999")]
    [InlineData("timestamptz", "2024-01-01T00:00:00Z")]
    public async Task Infinity_makes_its_column_text(string type, string finite)
    {
        var source = new SourceTableModel(1, $"1 v {type}");
        await _table.CommitAsync(source.Row(0, $"'v':'{finite}'"));

        await _table.CommitAsync(source.Row(2, "'v':'infinity'"), source.Row(4, "'v':'-infinity'"));

        Assert.Equal("v string", await _table.ColumnsAsync());
        Assert.Equal([finite, "infinity", "-infinity"], await _table.RowsAsync());
    }

    [Fact]
    public async Task Header_tells_infinity_from_the_last_date_of_a_schema()
    {
        var record = TableDriver.Record(null, """
            {"schema":{"type":"struct","fields":[{"field":"v","type":"int32","name":"org.apache.kafka.connect.data.Date"}]},
             "payload":{"v":2932896}}
            """);

        await _table.CommitAsync(((string[])["", "/v"]).Select(pointer => record with { Headers = [Infinities.HeaderOf(pointer)] }));

        Assert.Equal(["9999-12-31", "infinity"], await _table.RowsAsync());
    }

    [Fact]
    public async Task Header_tells_infinity_from_the_last_date_of_typed_JSON()
    {
        var source = new SourceTableModel(1, "1 v date, 2 doc json");
        var infinite = source.Row(2, "'v':'9999-12-31','doc':{ 'a':1.50, 'a':'9999-12-31' }");

        await _table.CommitAsync(
            source.Row(0, "'v':'9999-12-31'"), infinite with { Headers = [.. infinite.Headers, Infinities.HeaderOf("/after/v")] });

        Assert.Equal(["9999-12-31|", """infinity|{ "a":1.50, "a":"9999-12-31" }"""], await _table.RowsAsync("v", "doc"));
    }

    [Theory]
    [InlineData("timestamp", "v:timestamp", "'infinity'"), InlineData("timestamp[]", "", "['infinity']")]
    [InlineData("decimal", "v:decimal(12,2)", "0.125"), InlineData("decimal[]", "", "[0.66666666666666666667]")]
    public async Task Column_that_cannot_widen_refuses_a_value_instead_of_changing_it(string type, string declared, string value)
    {
        _table.Declared = declared;

        await _table.CommitAsync(new SourceTableModel(1, $"1 v {type}").Row(0, $"'v':{value}"));

        var error = JsonElement.Parse(Assert.Single(await _table.RowsAsync("_errors")))[0];
        Assert.Equal(value.Trim('[', '\'', ']'), error.GetProperty("value").GetString());
    }

    [Theory]
    [InlineData("Date", "\"infinity\"", "\"9999-12-31\""), InlineData("Timestamp", "\"-infinity\"", "\"0001-01-01T00:00:00\"")]
    [InlineData("Decimal", "0.66666666666666666667", "0.666666666666666667")]
    public void Verification_tells_a_value_from_what_earlier_releases_made_of_it(string kind, string written, string stored)
    {
        var type = DataType.Of(Enum.Parse<DataKind>(kind));

        Assert.NotEqual(CanonicalText.Of(JsonElement.Parse(written), type, []), CanonicalText.Of(JsonElement.Parse(stored), type, []));
    }
}
