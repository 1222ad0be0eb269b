using ActorBroker.Objects;

namespace ActorBroker.Connect.Tests.Tables;

public sealed class ColumnTests
{
    [Fact]
    public async Task Json_types_are_guessed_from_the_values()
    {
        var table = new TableDriver(new MemoryObjectStore());

        await table.WriteAsync("""{"n":1,"x":2,"s":"a\n\u00e9","late":null}""", """{"x":2.5,"n":2,"o":{"a":[1]},"b":true}""", null);
        await table.WriteAsync("""{"n":3.0,"x":7,"s":12,"late":99999999999999999999}""");

        Assert.Equal("n long, x double, s string, o string, b boolean, late decimal(38, 0)", await table.ColumnsAsync());
        Assert.Equal(["1|2|a\né|||", """2|2.5||{"a":[1]}|1|""", "|||||", "3|7|12|||99999999999999999999"], await table.RowsAsync());
    }

    [Theory]
    [InlineData("""{"new":1""", true), InlineData("""{"new":1} 2""", true), InlineData("text", false), InlineData("", false)]
    public async Task Value_that_is_no_JSON_object_is_kept_whole_and_adds_no_other_column(string value, bool isError)
    {
        var table = new TableDriver(new MemoryObjectStore());
        await table.WriteAsync("""{"n":1,"x":0.5}""");

        Assert.Empty(await table.WriteAsync(value, """{"new":"text"}"""));

        Assert.Equal($"n long, x double, _value binary, new string{(isError ? ", _errors string" : "")}", await table.ColumnsAsync());
        Assert.Equal(["1|0.5||", $"||{value}|", "|||text"], await table.RowsAsync("n", "x", "_value", "new"));
        Assert.Equal(isError, await table.AlarmAsync() is not null);
    }

    [Fact]
    public async Task Fields_whose_names_are_taken_keep_their_own_columns()
    {
        var table = new TableDriver(new MemoryObjectStore());

        await table.WriteAsync("""{"a":1,"A":2,"_offset":3,"":4,"A_":5,"b.c d":6}""");
        await table.WriteAsync("""{"b.c d":6,"A_":5,"":4,"_offset":3,"A":2,"a":1}""");

        Assert.Equal("a long, A_ long, _offset_ long, _ long, A__ long, b_c d long", await table.ColumnsAsync());
        Assert.Equal(["1|2|3|4|5|6", "1|2|3|4|5|6"], await table.RowsAsync());
    }

    [Fact]
    public async Task Declared_columns_decide_the_types()
    {
        var table = new TableDriver(new MemoryObjectStore(), new(Columns: "amount:decimal(4,2); day:date"));

        var rejected = await table.WriteAsync("""{"amount":100}""", """{"amount":10,"day":"1970-01-03"}""", """{"amount":0.125}""");

        Assert.Empty(rejected);
        Assert.Equal(["|", "10.00|2", "|"], await table.RowsAsync("amount", "day"));
        Assert.Equal([true, false, true], (await table.RowsAsync("_errors")).Select(errors => errors.Length > 0));
    }

    [Fact]
    public async Task Bytes_format_takes_any_value()
    {
        var table = new TableDriver(new MemoryObjectStore(), new(Format: "bytes"));

        await table.WriteAsync("text", "\0\0\0\0\u0001data");

        Assert.Equal("_value binary", await table.ColumnsAsync());
        Assert.Equal(["text", "\0\0\0\0\u0001data"], await table.RowsAsync());
    }

    [Fact]
    public async Task Schema_change_promotes_or_converts_a_column()
    {
        var table = new TableDriver(new MemoryObjectStore());

        foreach (var (type, value) in new[] { ("int32", 1), ("int64", 5e9), ("double", 0.5), ("int32", 2) })
        {
            await table.WriteAsync(
                $$"""{"schema":{"type":"struct","fields":[{"field":"n","type":"{{type}}"}]},"payload":{"n":{{value}} } }""");
        }

        Assert.Equal("n double", await table.ColumnsAsync());
        Assert.Equal(["1", "5000000000", "0.5", "2"], await table.RowsAsync());
    }
}
