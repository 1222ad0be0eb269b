using System.Text.Json.Nodes;
using ActorBroker.Objects;

namespace ActorBroker.Connect.Tests.Tables;

public sealed class OddCellTests
{
    private readonly TableDriver _table = new(new MemoryObjectStore());

    [Theory]
    [InlineData("decimal", "0.66666666666666666667", "string", "1", "0.66666666666666666667")]
    [InlineData("decimal", "-0.000000000000000015", "decimal(38, 18)", "1.000000000000000000", "-0.000000000000000015")]
    [InlineData("decimal(78;0)", "1000000000000000000000", "decimal(38, 0)", "1", "1000000000000000000000")]
    [InlineData("decimal(78;0)", "1000000000000000000000000000000000000001", "string", "1", "1000000000000000000000000000000000000001")]
    [InlineData("decimal", "1000000000000000000000.5", "string", "1", "1000000000000000000000.5")]
    [InlineData("decimal", "0.0000000000000000000001", "string", "1", "0.0000000000000000000001")]
    [InlineData("float64", "0.75", "double", "1", "0.75")]
    public async Task Ordinary_number_fits_after_a_whole_one(string type, string value, string column, string first, string second)
    {
        var source = new SourceTableModel(1, $"1 v {type}");
        await _table.CommitAsync(source.Row(0, "'v':1"));

        await _table.CommitAsync(source.Row(2, $"'v':{value}"));
        await _table.CommitAsync(source.Row(2, $"'v':{value}"));

        Assert.Equal($"v {column}", await _table.ColumnsAsync());
        Assert.Equal([first, second], await _table.RowsAsync());
        Assert.Null(await _table.AlarmAsync());
    }

    [Theory]
    [InlineData("decimal", "'NaN'", "1", "NaN"), InlineData("time", "'24:00:00'", "'10:00:00'", "24:00:00")]
    [InlineData("date", "'0044-03-15 BC'", "'2024-01-01'", "0044-03-15 BC"), InlineData("time[]", "['24:00:00']", "[]", "24:00:00")]
    public async Task Cell_that_does_not_fit_is_null_with_an_alarm_until_it_is_corrected(string type, string odd, string good, string kept)
    {
        var source = new SourceTableModel(1, $"1 doc string, 2 v {type}");
        await _table.CommitAsync(source.Row(0, $"'doc':'old','v':{good}"));

        Assert.Empty(await _table.CommitAsync(source.Row(0, $"'doc':'new','v':{odd}"), source.Row(2, "'doc':'other'")));
        Assert.Equal(kept, (string?)JsonNode.Parse((await _table.RowsAsync("_errors"))[0])![0]!["value"]);
        await _table.CommitAsync(source.Row(4, "'doc':'third'"));
        Assert.Contains("at partition 0, offset 1", await _table.AlarmAsync(), StringComparison.Ordinal);
        await _table.CommitAsync(source.Row(0, $"'v':{good},'_unchanged':['doc']"));

        Assert.Equal(["other|", "third|", "new|"], await _table.RowsAsync("doc", "_errors"));
        Assert.Null(await _table.AlarmAsync());
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task Update_after_a_dead_letter_takes_no_outdated_value(bool isOneCommit)
    {
        var source = new SourceTableModel(1, "1 n int32, 2 doc string");
        var (lost, update) = (source.Row(0, "'n':2,'doc':'new'", op: "?"), source.Row(0, "'n':3,'_unchanged':['doc']"));
        await _table.CommitAsync(source.Row(0, "'n':1,'doc':'old'"));

        Assert.Single(await _table.CommitAsync(isOneCommit ? [lost, update] : [lost]));
        Assert.NotNull(await _table.AlarmAsync());
        await _table.CommitAsync(update);

        Assert.Equal(["3|"], await _table.RowsAsync("n", "doc"));
        Assert.Contains("omits its unchanged value", await _table.AlarmAsync(), StringComparison.Ordinal);
        await _table.CommitAsync(source.Row(0, "'n':3,'doc':'new'", op: "r"));
        Assert.Null(await _table.AlarmAsync());
    }

    [Fact]
    public async Task Unchanged_value_of_an_unknown_row_is_marked()
    {
        await _table.CommitAsync(new SourceTableModel(1, "1 n int32, 2 doc string").Row(0, "'n':3,'_unchanged':['doc']"));

        Assert.Contains("The last is doc", await _table.AlarmAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"n":"many","s":"a"}""", "n"), InlineData("""{"n":[1],"s":"a"}""", "n"), InlineData("""{"x":1e999,"s":"a"}""", "x")]
    [InlineData("""{"x":9007199254740993,"s":"a"}""", "x"), InlineData("""{"id":0.5,"s":"a"}""", "id")]
    public async Task Json_value_of_another_type_than_the_declared_one_costs_only_its_cell(string value, string field)
    {
        _table.Declared = "n:long;x:double;id:long";
        await _table.WriteAsync("""{"n":1,"x":0.5,"id":9007199254740993}""");

        Assert.Empty(await _table.WriteAsync(value));

        Assert.Equal(["1|0.5|9007199254740993|", "|||a"], await _table.RowsAsync("n", "x", "id", "s"));
        Assert.Contains($"The last is {field} at partition 0, offset 1", await _table.AlarmAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0.75", "double"), InlineData("99999999999999999999", "decimal(38, 0)")]
    public async Task Json_integer_column_widens_for_a_later_number(string number, string type)
    {
        await _table.WriteAsync("""{"kg":2}""");

        await _table.WriteAsync("""{"kg":3}""", $$"""{"kg":{{number}}}""", """{"kg":4}""");

        Assert.Equal($"kg {type}", await _table.ColumnsAsync());
        Assert.Equal(["2", "3", number, "4"], await _table.RowsAsync());
        Assert.Null(await _table.AlarmAsync());
    }

    [Fact]
    public async Task Empty_text_is_null_unless_the_column_is_text()
    {
        _table.Declared = "amount:decimal(12,2);paid:date;note:string";

        await _table.WriteAsync("""{"amount":"3.00","paid":"","note":""}""", """{"amount":"","paid":"1970-01-03"}""");

        Assert.Equal(["3.00||", "|2|"], await _table.RowsAsync());
        Assert.Null(await _table.AlarmAsync());
    }

    [Theory]
    [InlineData("""{"op":"update","source":{"app":"web"},"user":"ann","after":{"qty":2}}""")]
    [InlineData("""{"op":"u","source":{"app":"web"},"after":{"qty":2}}""")]
    [InlineData("""{"op":"u","source":{"table":"carts"},"user":"ann","after":{"qty":2}}""")]
    public async Task Event_of_an_application_is_not_a_change_event(string value)
    {
        Assert.Empty(await _table.CommitAsync(TableDriver.Record("k", value), TableDriver.Record("k", value)));

        Assert.Equal(["""{"qty":2}""", """{"qty":2}"""], await _table.RowsAsync("after"));
        Assert.Null(await _table.AlarmAsync());
    }

    [Fact]
    public async Task Malformed_change_event_names_the_append_mode()
    {
        var rejected = await _table.WriteAsync("""{"op":"update","source":{"connector":"web"},"after":{}}""");

        Assert.Contains($"{TableNames.Mode}=append", Assert.Single(rejected), StringComparison.Ordinal);
    }
}
