using ActorBroker.Log;
using ActorBroker.Registry.Rows;
using static ActorBroker.Connect.Tests.Support.SinkDriver;

namespace ActorBroker.Connect.Tests.Sql;

[Trait(Tier.Name, Tier.Integration)]
public sealed class KeysAndNamesTests(MySqlServers servers, PostgresServer postgres, SharedHarness shared)
    : SqlTargetTests(servers, postgres, shared)
{
    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task Bytes_of_JSON_events_reach_binary_columns_as_bytes(string kind)
    {
        foreach (var hasServerText in (bool[])[true, false])
        {
            var (copy, bytes) = (await CreateAsync(kind), DataType.Of(DataKind.Bytes));
            var (key, blob, hex) = kind == "postgres" ? ("bytea", "bytea", "upper(encode(v, 'hex'))") : ("binary(2)", "blob", "hex(v)");
            await copy.RunAsync($"CREATE TABLE items (id {key} PRIMARY KEY, v {blob}, t text)");
            var sink = copy.Driver("rename.old=v");
            sink.Headers = HeadersOf(hasServerText, new(1, "id", bytes), new(2, "old", bytes), new(3, "t", bytes));
            var (first, second, value) = hasServerText ? (@"\\x0001", @"\\x0002", @"\\x0102ff") : ("AAE=", "AAI=", "AQL/");

            await sink.WriteAsync(Put(first, $"\"v\":\"{value}\",\"t\":\"{value}\""), Put(second, "\"v\":null"));
            await sink.WriteAsync((KeyOf(second), null));

            Assert.Equal(hasServerText ? @"0102FF|\x0102ff" : "0102FF|AQL/", await copy.RunAsync($"SELECT {hex}, t FROM items"));
        }
    }

    [SkippableTheory, InlineData(MySqlServers.MariaDb), InlineData(MySqlServers.MySql)]
    public async Task A_new_decimal_column_has_the_digits_of_the_source_and_follows_them(string kind)
    {
        var copy = await CreateAsync(kind);
        var sink = copy.Driver();
        sink.Headers = HeadersOf(true, new ChangeColumn(2, "v", DataType.Decimal(10, 2)));
        await sink.WriteAsync(Change(1, """{"v":1.50}"""));
        Assert.Equal("1.50", await copy.RunAsync("SELECT CAST(v AS CHAR) FROM items"));

        sink.Headers = HeadersOf(true, new ChangeColumn(2, "v", DataType.Decimal(10, 3)));
        await sink.WriteAsync(Change(2, """{"v":1.125}"""));
        await sink.WriteAsync(Change(3, """{"v":"NaN"}"""));

        Assert.Equal("1.500\n1.125\nNaN", await copy.RunAsync("SELECT v FROM items ORDER BY id"));
    }

    [SkippableTheory, InlineData("sqlite"), InlineData(MySqlServers.MariaDb), InlineData(MySqlServers.MySql)]
    public async Task A_field_that_is_renamed_in_case_keeps_its_column(string kind)
    {
        var copy = await CreateAsync(kind);
        var sink = copy.Driver();

        await sink.WriteAsync(Change(1, """{"name":"a"}"""), Change(2, """{"Name":"b"}"""), Change(3, """{"Name":"c"}"""));
        await sink.WriteAsync(Change(2, """{"_unchanged":["NAME"]}"""), ("""{"ID":3}""", null), Change(4, """{"NAME":"d"}"""));

        Assert.Single(await sink.RejectedAsync(Change(5, """{"Name":"e","NAME":"f"}""")));
        Assert.Equal("1|a\n2|b\n4|d", await copy.RunAsync("SELECT id, name FROM items ORDER BY id"));
    }

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task Keys_that_change_case_end_as_in_the_source_in_any_order_of_the_partitions(string kind)
    {
        var copy = await CreateAsync(kind);
        await CreateCaselessAsync(copy, kind, "items");

        Assert.Equal(await ChangeCasesAsync(copy.Driver()), await copy.RunAsync("SELECT id, v, large FROM items ORDER BY v"));
    }

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task A_number_is_the_same_key_in_any_notation(string kind)
    {
        var copy = await CreateAsync(kind);
        await copy.RunAsync("CREATE TABLE items (id float PRIMARY KEY)");
        var sink = copy.Driver();

        await sink.WriteAsync(("""{"id":1.1}""", "{}"), Row(2, "{}"), ("""{"id":2.0}""", null), Row(3, "{}"));
        await sink.WriteAsync(("""{"id":1.10}""", null));

        Assert.Equal("1", await copy.RunAsync("SELECT count(*) FROM items"));
    }

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task A_decimal_key_survives_its_earlier_notations_in_a_column_that_drops_zeros(string kind)
    {
        var copy = await CreateAsync(kind);
        await copy.RunAsync("CREATE TABLE items (id decimal(10,4) PRIMARY KEY, v int)");

        await ChangeZerosAsync(copy.Driver());

        Assert.Equal("3", await copy.RunAsync("SELECT v FROM items"));
    }

    [SkippableFact]
    public async Task A_numeric_key_that_gains_a_zero_in_another_partition_keeps_its_row()
    {
        var copy = await CreateAsync("postgres");
        var (sink, change) = (copy.Driver(), Change(0, "{}").Item2);
        await sink.WriteAsync(("""{"id":1.0}""", change));

        sink.Partition = 1;
        await sink.WriteAsync(("""{"id":1.00}""", change));
        sink.Partition = 0;
        await sink.WriteAsync(("""{"id":1.0}""", null));

        Assert.Equal("1.00", await copy.RunAsync("SELECT id FROM items"));
    }

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task A_delete_without_a_key_removes_the_row_with_its_own_spelling(string kind)
    {
        var copy = await CreateAsync(kind);
        var collation = kind == "sqlite" ? "COLLATE NOCASE" : "";
        await copy.RunAsync($"CREATE TABLE items (_key varchar(50) PRIMARY KEY, v text {collation}, f float, j json)");

        await copy.Driver().WriteAsync(Keyless("c", "after", "a"), Keyless("c", "after", "A"), Keyless("d", "before", "A"));

        Assert.Equal("a", await copy.RunAsync("SELECT v FROM items"));

        static (string?, string?) Keyless(string op, string image, string value) =>
            (null, $$"""{"op":"{{op}}","source":{"connector":"x"},"{{image}}":{"v":"{{value}}","f":0.1,"j":[1,2]} }""");
    }

    /// <summary>Changes the case of keys at random, and delivers three partitions in a random order.</summary>
    /// <returns>The source's rows by <c>v</c>, as lines of <c>id|v|large</c>.</returns>
    internal static async Task<string> ChangeCasesAsync(SinkDriver sink)
    {
        var random = new Random(1);
        string[] spellings = ["ab", "AB", "Ab", "aB"];
        List<(string?, string?)>[] partitions = [[], [], []];
        Dictionary<int, (int Spelling, int Version, int Large)> source = [];
        for (var version = 0; version < 120; version++)
        {
            var (id, spelling) = (random.Next(20), random.Next(4));
            var isUpdate = source.TryGetValue(id, out var old) && old.Spelling == spelling;
            if (!isUpdate && source.ContainsKey(id)) partitions[old.Spelling % 3].Add((KeyOf(spellings[old.Spelling] + id), null));
            var large = isUpdate ? "\"_unchanged\":[\"large\"]" : $"\"large\":{version}";
            partitions[spelling % 3].Add(Put(spellings[spelling] + id, $"\"v\":{version},{large}"));
            source[id] = (spelling, version, isUpdate ? old.Large : version);
        }

        var batches = partitions.Select(each => new Queue<(string?, string?)[]>(each.Chunk(7))).ToArray();
        while (batches.Any(each => each.Count > 0))
        {
            sink.Partition = random.Next(3);
            if (batches[sink.Partition].TryDequeue(out var batch)) await sink.WriteAsync(batch);
        }

        return string.Join('\n', source.OrderBy(row => row.Value.Version)
            .Select(row => $"{spellings[row.Value.Spelling]}{row.Key}|{row.Value.Version}|{row.Value.Large}"));
    }

    /// <summary>The key goes from 1.0 to 1.00 to 1.000, each in another partition. The last has a <c>v</c> of 3.</summary>
    internal static async Task ChangeZerosAsync(SinkDriver sink)
    {
        foreach (var (zeros, isDelete) in ((int, bool)[])[(1, false), (3, false), (2, false), (2, true), (1, true)])
        {
            sink.Partition = zeros - 1;
            sink.Headers = isDelete ? [] : HeadersOf(true, new ChangeColumn(1, "id", DataType.Of(DataKind.Decimal)));
            await sink.WriteAsync(
                ($$"""{"id":1.{{new string('0', zeros)}}}""", isDelete ? null : Change(0, $$"""{"v":{{zeros}}}""").Item2));
        }
    }

    private static RecordHeader[] HeadersOf(bool hasServerText, params ChangeColumn[] columns) =>
        [new ChangeColumns(1, 1, HasKey: true, columns) { HasServerText = hasServerText }.ToHeader()];

    private static string KeyOf(string id) => $$"""{"id":"{{id}}"}""";

    private static (string?, string?) Put(string id, string fields) => (KeyOf(id), Change(0, $$"""{"id":"{{id}}",{{fields}} }""").Item2);
}
