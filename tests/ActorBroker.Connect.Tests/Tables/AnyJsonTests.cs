using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Connect.Columnar;
using ActorBroker.Connect.Tests.Catalogs;
using ActorBroker.Objects;
using ActorBroker.Query;
using ActorBroker.Tables;

namespace ActorBroker.Connect.Tests.Tables;

/// <summary>Each record of a <see cref="JsonGenerator"/> is a row, and each of its values reads back as it was written.</summary>
public sealed class AnyJsonTests(SharedHarness shared) : IClassFixture<SharedHarness>, IDisposable
{
    private const string WholeValue = "(the record's whole value)", Extra = "(fields without a column)";
    private readonly TemporaryFolder _folder = new();

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    public void Dispose() => _folder.Dispose();

    [Theory, MemberData(nameof(Seeds))]
    public async Task Values_survive_widening_merges_and_restarts(int seed)
    {
        var table = new TableDriver(new MemoryObjectStore(), new(seed % 2 == 0 ? TableMode.Append : TableMode.Upsert));
        var (generator, random, current) = (new JsonGenerator(seed), new Random(seed), new Dictionary<string, (int, WrittenRecord)>());
        for (var (commit, offset) = (0, 0); commit < 12; commit++)
        {
            List<ConsumeResult<byte[], byte[]>> records = [];
            for (var count = random.Next(1, 30); count > 0; count--, offset++)
            {
                var (key, written) = (seed % 2 == 0 ? $"{offset}" : $"{random.Next(100)}", generator.Next());
                current[key] = (offset, written);
                records.Add(TableDriver.Record(key, null) with { Value = written.Bytes });
            }

            Assert.Empty(await table.CommitAsync(records));

            AssertEqual([.. current.Values.OrderBy(each => each.Item1).Select(each => each.Item2)], await ReadAsync(table));
        }
    }

    [Theory]
    [InlineData(1), InlineData(2)]
    public async Task A_query_returns_the_values_from_the_log(int seed)
    {
        var (topic, written) = ($"any{seed}", Generate(seed));
        await shared.Harness.Client.Admin.CreateTopicAsync(new NewTopic(topic, 1));
        await using var producer = shared.Harness.Client.CreateProducer<byte[], byte[]>();
        await Task.WhenAll(written.Select(record => producer.SendAsync(new(topic, null, record.Bytes))));
        var same = new TableDriver(new MemoryObjectStore());
        await same.CommitAsync(written.Select(record => TableDriver.Record(null, null) with { Value = record.Bytes }));
        using var table = await same.OpenAsync();

        var run = await CatalogNode.QueryAsync(shared.Harness.Node.Bootstrap, _folder.Path, [SqlOf(topic, table.Columns), "--json"]);

        AssertEqual(written, RowsOf(run.Ok().Lines, table.Columns));
    }

    [SkippableTheory]
    [InlineData(3), InlineData(4)]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task PyIceberg_and_the_view_of_a_query_return_the_values_from_a_table(int seed)
    {
        const string Script = """
            import json
            for row in rows(tables[0]):
                cells = [row[field.name] for field in tables[0].schema().fields[5:]]
                print(json.dumps(dict(cells=[
                    each if each is None else each.hex().upper() if type(each) is bytes else str(each).lower() if type(each) is bool
                    else str(each) for each in cells])))
            """;
        await ClientPrograms.PyIceberg.RequireAsync();
        var (driver, written) = (new TableDriver(new FolderObjectStore(_folder.Path)), Generate(seed));
        foreach (var some in written.Chunk(17))
        {
            await driver.CommitAsync(some.Select(record => TableDriver.Record(null, null) with { Value = record.Bytes }));
        }

        using var table = await driver.OpenAsync();
        using var engine = new SqlEngine(_folder.Path, default);
        TableFile[] files = [.. table.Files.Select(file => file with { Path = new Uri(file.Path).LocalPath })];
        engine.CreateViews([["t"]], await TableView.OfAsync(table.Columns, files, null, default));

        AssertEqual(written, RowsOf(await TableHarness.PyIcebergAsync(Script, driver.Url!), table.Columns));
        var lines = engine.Read($"SELECT to_json(r)::VARCHAR FROM ({SqlOf("t", table.Columns)}) r").Skip(1).Select(row => row[0]!);
        AssertEqual(written, RowsOf(lines, table.Columns));
    }

    private static WrittenRecord[] Generate(int seed)
    {
        var generator = new JsonGenerator(seed);
        return [.. Enumerable.Range(0, 200).Select(_ => generator.Next())];
    }

    /// <summary>Selects the columns by their positions, because many of the names are ambiguous.</summary>
    private static string SqlOf(string topic, IReadOnlyList<Column> columns)
    {
        var cells = columns.Index().Skip(IcebergSchema.RecordColumns.Count)
            .Select(each => each.Item.Source == WholeValue ? $"hex(c{each.Index})" : $"c{each.Index}::varchar");
        return $"select [{string.Join(", ", cells)}] cells from {topic} t({string.Join(", ", columns.Select((_, at) => $"c{at}"))}) "
            + "order by c1";
    }

    private static List<Dictionary<string, string?>> RowsOf(IEnumerable<string> lines, IReadOnlyList<Column> columns) =>
    [
        .. lines.Select(line => columns.Skip(IcebergSchema.RecordColumns.Count)
            .Zip(JsonElement.Parse(line).GetProperty("cells").EnumerateArray())
            .ToDictionary(each => each.First.Source, each => each.Second.GetString())),
    ];

    /// <returns>The cells of each row by their fields, of which none may have two columns.</returns>
    private static async Task<List<Dictionary<string, string?>>> ReadAsync(TableDriver driver)
    {
        using var table = await driver.OpenAsync();
        SortedDictionary<long, Dictionary<string, string?>> found = [];
        await table.ScanAsync(table.Files.Where(file => file.ReferencedDataFile is null), (buffer, rows) =>
        {
            foreach (var row in rows) found.Add(buffer.Offset[row], buffer.ValueColumns.ToDictionary(c => c.Source, c => TextAt(c, row)));
            return Task.CompletedTask;
        }, default);
        return [.. found.Values];

        static string? TextAt(ColumnVector column, int row) => !column.Has(row) ? null
            : column.Source == WholeValue ? Convert.ToHexString(column.BytesAt(row).Span)
            : ScalarCells.TextAt(column, row);
    }

    private static void AssertEqual(WrittenRecord[] written, List<Dictionary<string, string?>> rows)
    {
        Assert.Equal(written.Length, rows.Count);
        foreach (var (record, row) in written.Zip(rows))
        {
            Assert.Equal(record.IsKeptWhole ? Convert.ToHexString(record.Bytes) : null, row.GetValueOrDefault(WholeValue));
            Assert.Equal(record.Extra, row.GetValueOrDefault(Extra));
            foreach (var name in row.Keys.Union(record.Fields.Keys).Except([WholeValue, Extra, CellErrors.Source]))
            {
                var (value, cell) = (record.Fields.GetValueOrDefault(name, new("null")), row.GetValueOrDefault(name));
                if (!value.IsIn(cell)) Assert.Fail($"field {name} is {cell} for {Encoding.UTF8.GetString(record.Bytes)}");
            }
        }
    }
}
