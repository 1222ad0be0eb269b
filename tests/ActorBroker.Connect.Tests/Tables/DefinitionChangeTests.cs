using ActorBroker.Objects;
using Record = ActorBroker.Client.ConsumeResult<byte[], byte[]>;

namespace ActorBroker.Connect.Tests.Tables;

public sealed class DefinitionChangeTests
{
    private readonly TableDriver _table = new(new MemoryObjectStore());

    [Fact]
    public async Task Renamed_columns_keep_their_values_even_if_they_swap_names()
    {
        await _table.CommitAsync(new SourceTableModel(1, "1 a string, 2 b string, 3 c int32").Row(0, "'a':'A','b':'B','c':1"));

        await _table.CommitAsync(new SourceTableModel(2, "1 b string, 2 a string, 3 d int32").Row(2, "'b':'A2','a':'B2','d':2"));

        Assert.Equal("b string, a string, d int", await _table.ColumnsAsync());
        Assert.Equal(["A|B|1", "A2|B2|2"], await _table.RowsAsync());
        Assert.Null(await _table.AlarmAsync());
    }

    [Fact]
    public async Task Column_that_is_dropped_and_added_again_is_empty()
    {
        await _table.CommitAsync(new SourceTableModel(1, "1 id int32, 2 note string").Row(0, "'id':0,'note':'old'"));

        await _table.CommitAsync(new SourceTableModel(2, "1 id int32").Row(2, "'id':2"));
        Assert.Equal("id int", await _table.ColumnsAsync());
        await _table.CommitAsync(new SourceTableModel(3, "1 id int32, 3 note string").Row(4, "'id':4,'note':'new'"));

        Assert.Equal(["0|", "2|", "4|new"], await _table.RowsAsync());
    }

    [Theory]
    [InlineData("decimal(10;2)", "1.25", "decimal(12;4)", "2.0625", "decimal(12, 4)", "1.2500")]
    [InlineData("int32", "1", "string", "'two'", "string", "1")]
    [InlineData("int32", "1", "decimal", "2.5", "decimal(38, 18)", "1.000000000000000000")]
    [InlineData("int32", "1", "int64", "2", "long", "1")]
    [InlineData("float64", "1", "int64", "2", "long", "1")]
    public async Task Retyped_number_is_converted(string from, string first, string to, string second, string type, string converted)
    {
        await _table.CommitAsync(new SourceTableModel(1, $"1 v {from}").Row(0, $"'v':{first}"));

        await _table.CommitAsync(new SourceTableModel(2, $"1 v {to}").Row(2, $"'v':{second}"));

        Assert.Equal($"v {type}", await _table.ColumnsAsync());
        Assert.Equal([converted, second.Trim('\'').PadRight(type == "decimal(38, 18)" ? 20 : 0, '0')], await _table.RowsAsync());
        Assert.Null(await _table.AlarmAsync());
    }

    [Fact]
    public async Task Retyped_column_has_an_alarm_until_its_rows_are_written_again()
    {
        var (before, after) = (new SourceTableModel(1, "1 at timestamp"), new SourceTableModel(2, "1 at timestamptz"));
        await _table.CommitAsync([.. Enumerable.Range(0, 8).Select(key => before.Row(key, "'at':'1970-01-01T00:00:01'"))]);

        await _table.CommitAsync(after.Row(0, "'at':'1970-01-01T00:00:02Z'"));
        Assert.Equal("at_timestamp timestamp, at timestamptz", await _table.ColumnsAsync());
        Assert.Contains("in the column at_timestamp", await _table.AlarmAsync(), StringComparison.Ordinal);
        await _table.CommitAsync([.. Enumerable.Range(1, 7).Select(key => after.Row(key, "'at':'1970-01-01T00:00:02Z'"))]);

        Assert.Equal("at timestamptz", await _table.ColumnsAsync());
        Assert.Equal(Enumerable.Repeat("2000000", 8), await _table.RowsAsync());
        Assert.Null(await _table.AlarmAsync());
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task Older_definition_in_a_late_partition_changes_no_column(bool isOneCommit)
    {
        var before = new SourceTableModel(1, "1 a string, 2 gone int32, 3 n int32");
        var after = new SourceTableModel(2, "1 b string, 3 n float64, 4 a string");
        var (newer, older) = (after.Row(0, "'b':'x','n':0.5,'a':'new'"), before.Row(1, "'a':'y','gone':1,'n':2"));

        if (!isOneCommit) await _table.CommitAsync(newer);
        await _table.CommitAsync(isOneCommit ? [newer, older] : [older]);

        Assert.Equal("b string, n double, a string", await _table.ColumnsAsync());
        Assert.Equal(["x|0.5|new", "y|2|"], await _table.RowsAsync());
    }

    [Fact]
    public async Task Unchanged_value_follows_a_rename()
    {
        var before = new SourceTableModel(1, "1 n int32, 2 gone string, 3 doc string");
        await _table.CommitAsync(before.Row(0, "'n':1,'gone':'g','doc':'large'"));

        await _table.CommitAsync(
            before.Row(0, "'n':2,'_unchanged':['gone','doc']"),
            new SourceTableModel(2, "1 n int32, 3 body string").Row(0, "'n':3,'_unchanged':['body']"));

        Assert.Equal("n int, body string", await _table.ColumnsAsync());
        Assert.Equal(["3|large"], await _table.RowsAsync());
    }

    [Fact]
    public async Task Columns_from_before_the_definitions_keep_their_types_unless_values_would_not_fit()
    {
        var source = new SourceTableModel(1, "1 at timestamp, 2 kg float64, 3 price decimal(10;2)");
        await _table.CommitAsync(source.Row(0, "'at':'2024-01-01 00:00:00','kg':2,'price':1.5,'old':1") with { Headers = [] });

        await _table.CommitAsync(source.Row(2, "'at':'2025-01-01 00:00:00','kg':0.75,'price':9.99"));

        Assert.Equal("at string, price double, old long, kg double", await _table.ColumnsAsync());
        Assert.Equal(["2024-01-01 00:00:00|1.5|1|2", "2025-01-01 00:00:00|9.99||0.75"], await _table.RowsAsync());
        Assert.Null(await _table.AlarmAsync());
    }

    [Fact]
    public async Task Table_follows_a_key_that_is_added_and_dropped()
    {
        var (keyless, keyed) = (new SourceTableModel(1, "1 id int32", HasKey: false), new SourceTableModel(2, "1 id int32"));
        await _table.CommitAsync(keyless.Row(0, "'id':1", "c"));

        await _table.CommitAsync(keyed.Truncate(1), keyed.Row(1, "'id':1", "r"), keyed.Row(1, "'id':1"));
        Assert.Empty(await _table.CommitAsync(keyless.Row(0, "'id':2", "c"), keyed.Truncate(0), keyed.Row(2, "'id':2", "r")));

        Assert.Equal("id int", await _table.ColumnsAsync());
        Assert.Equal(["2", "1"], await _table.RowsAsync());
        Assert.Null(await _table.AlarmAsync());

        keyless = keyless with { Version = 3 };
        Assert.Empty(await _table.CommitAsync(keyless.Truncate(0), keyless.Row(0, "'id':3", "r")));
        Assert.Equal(["t|", """r|{"id":3}"""], await _table.RowsAsync("op", "after"));
    }

    [Fact]
    public async Task Key_that_appears_without_a_truncate_is_an_alarm()
    {
        await _table.CommitAsync(new SourceTableModel(1, "1 id int32", HasKey: false).Row(0, "'id':1", "c"));

        await _table.CommitAsync(new SourceTableModel(2, "1 id int32").Row(0, "'id':2", "c"));

        Assert.Equal(2, (await _table.RowsAsync()).Length);
        Assert.Contains("change events with a key are appended", await _table.AlarmAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_row_that_moves_to_an_added_partition_is_replaced_without_an_alarm()
    {
        var source = new SourceTableModel(1, "1 id int32, 2 n int32");
        await _table.CommitAsync(source.Row(0, "'id':0,'n':1"));
        _table.TopicPartitions = 3;

        await _table.CommitAsync(source.Row(0, "'id':0,'n':2") with { TopicPartition = new("items", 2), TimestampMs = 1 });

        Assert.Equal(["0|2"], await _table.RowsAsync());
        Assert.Null(await _table.AlarmAsync());
    }

    [Fact]
    public async Task Other_key_names_are_an_alarm_until_a_truncate()
    {
        var source = new SourceTableModel(1, "1 id int32");
        await _table.CommitAsync(source.Row(0, "'id':0"));
        var changed = source.Row(0, "'id':0") with { Key = Batches.Bytes("""{"t_id":0}""") };

        await _table.CommitAsync(changed);
        Assert.Contains("rows may appear twice", await _table.AlarmAsync(), StringComparison.Ordinal);
        await _table.CommitAsync(source.Truncate(0), changed);

        Assert.Null(await _table.AlarmAsync());
    }

    [Fact]
    public async Task Append_table_names_the_column_that_keeps_the_old_type()
    {
        foreach (var (type, value) in new[] { ("bytes", "\"YQ==\""), ("int64", "1"), ("bytes", "\"Yg==\"") })
        {
            await _table.WriteAsync(
                $$"""{"schema":{"type":"struct","fields":[{"field":"n","type":"{{type}}"}]},"payload":{"n":{{value}} } }""");
        }

        Assert.Equal("n_binary binary, n long", await _table.ColumnsAsync());
        Assert.Equal(["a|", "|1", "b|"], await _table.RowsAsync());
        Assert.Contains("in the column n_binary", await _table.AlarmAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Declared_type_converts_an_existing_column_in_steps()
    {
        var table = new TableDriver(new MemoryObjectStore(), new(Partitioning: "hour"));
        await table.CommitAsync(Enumerable.Range(0, 200)
            .Select(hour => TableDriver.Record(null, """{"day":"1970-01-03"}""") with { TimestampMs = hour * 3_600_000L }));

        table.Declared = "day:date";
        await table.WriteAsync("""{"day":"1970-01-03"}""");
        Assert.Contains("until the table's files have been converted", await table.AlarmAsync(), StringComparison.Ordinal);
        await table.CommitAsync();

        Assert.Equal("day date", await table.ColumnsAsync());
        Assert.Equal(Enumerable.Repeat("2", 201), await table.RowsAsync());
        Assert.Null(await table.AlarmAsync());
    }

    [Fact]
    public async Task Declared_type_applies_to_a_column_that_the_database_adds_later()
    {
        _table.Declared = "paid:date";
        await _table.CommitAsync(new SourceTableModel(1, "1 id int32").Row(0, "'id':0"));

        await _table.CommitAsync(new SourceTableModel(2, "1 id int32, 2 paid string").Row(0, "'id':0,'paid':'1970-01-03'"));

        Assert.Equal("id int, paid date", await _table.ColumnsAsync());
        Assert.Equal(["0|2"], await _table.RowsAsync());
    }

    [Fact]
    public async Task Change_events_with_a_schema_give_the_name_to_the_newest_type()
    {
        await _table.CommitAsync(Event("0", "bytes", "\"YQ==\"", 1000));

        await _table.CommitAsync(Event("2", "boolean", "true", 3000), Event("1", "bytes", "\"Yg==\"", 2000));
        Assert.Equal(["a|", "|1", "b|"], await _table.RowsAsync("v_binary", "v"));
        await _table.CommitAsync(Event("0", "boolean", "true", 4000), Event("1", "boolean", "false", 4000));

        Assert.Equal("v boolean", await _table.ColumnsAsync());
        Assert.Null(await _table.AlarmAsync());

        static Record Event(string key, string type, string value, long timeMs) => TableDriver.Record(key, $$"""
            {"schema":{"type":"struct","fields":[{"field":"op","type":"string"},
              {"field":"source","type":"struct","fields":[{"field":"connector","type":"string"}]},
              {"field":"after","type":"struct","fields":[{"field":"v","type":"{{type}}"}]}]},
             "payload":{"op":"u","source":{"connector":"mysql"},"after":{"v":{{value}} } } }
            """) with
        {
            TimestampMs = timeMs,
        };
    }

    /// <summary>A definition is one version of the source table's columns. After each change of the columns, all rows are sent again, as
    /// the PostgreSQL source does with a snapshot. The partitions are read in random order.</summary>
    [Theory]
    [InlineData(1), InlineData(2), InlineData(3), InlineData(4)]
    public async Task Table_equals_a_model_after_random_definitions(int seed)
    {
        var random = new Random(seed);
        (string Type, string Column, string Json, string Stored)[] types =
        [
            ("int64", "long", "3", "3"), ("string", "string", "'x'", "x"), ("float64", "double", "0.5", "0.5"),
            ("date", "date", "'1970-01-03'", "2"), ("boolean", "boolean", "true", "1"), ("int64[]", "list", "[4]", "[4]"),
        ];
        var (columns, lastNumber) = (new List<(int Number, string Name, int Type)> { (1, "c0", 0) }, 1);
        Queue<Record>[] partitions = [[], []];
        for (var version = 1; version <= 25; version++)
        {
            var (at, free) = (random.Next(columns.Count), $"c{random.Next(5)}");
            var isFree = columns.TrueForAll(column => column.Name != free);
            if (isFree && random.Next(2) == 0) columns.Add((++lastNumber, free, random.Next(types.Length)));
            else if (isFree) columns[at] = columns[at] with { Name = free };
            else if (columns.Count > 1 && random.Next(2) == 0) columns.RemoveAt(at);
            else columns[at] = columns[at] with { Type = random.Next(types.Length) };
            var source = new SourceTableModel(version, string.Join(", ", columns.Select(c => $"{c.Number} {c.Name} {types[c.Type].Type}")));
            var fields = string.Join(',', columns.Select(column => $"'{column.Name}':{types[column.Type].Json}"));
            for (var key = 0; key < 4; key++) partitions[key % 2].Enqueue(source.Row(key, fields));
            var (queue, count) = (partitions[random.Next(2)], random.Next(8));
            Assert.Empty(await _table.CommitAsync([.. Enumerable.Range(0, Math.Min(count, queue.Count)).Select(_ => queue.Dequeue())]));
        }

        Assert.Empty(await _table.CommitAsync([.. partitions[0], .. partitions[1]]));

        Assert.Equal(columns.Select(c => $"{c.Name} {types[c.Type].Column}").Order(), (await _table.ColumnsAsync()).Split(", ").Order());
        var row = string.Join('|', columns.Select(column => types[column.Type].Stored));
        Assert.Equal(Enumerable.Repeat(row, 4), await _table.RowsAsync([.. columns.Select(column => column.Name)]));
        Assert.Null(await _table.AlarmAsync());
    }
}
