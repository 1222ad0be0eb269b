using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Objects;
using ActorBroker.Registry.Codecs;
using ActorBroker.Registry.Rows;
using ActorBroker.Tables;

namespace ActorBroker.Connect.Tests.Tables;

/// <summary>Reads the tables with an independent Iceberg implementation.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class PyIcebergTests
{
    private const string Full = """
        {"flag":true,"count":-7,"ratio":0.5,"weight":"NaN","small":-1.25,"medium":12345678901.5,"large":-12345678901234567890123.5,
         "text":"aéééééééééééééééééééééééé","data":"AP8=","day":"1969-12-31","time":"23:59:59.000001","local":"1969-12-31T23:59:59.999999",
         "utc":"2024-02-29T12:00:00Z","id":"00112233-4455-6677-8899-aabbccddeeff",
         "lines":[{"grid":[[1,null],[],null,[2]]},null,{"grid":[]},{}]}
        """;

    private const string Checks = """
        from datetime import *
        from decimal import Decimal
        from uuid import UUID
        from pyarrow.parquet import ParquetFile
        full = dict(
            flag=True, count=-7, ratio=0.5, small=Decimal('-1.25'), medium=Decimal('12345678901.5'),
            large=Decimal('-12345678901234567890123.5'), text='a' + 24 * 'é', data=b'\x00\xff', day=date(1969, 12, 31),
            time=time(23, 59, 59, 1), local=datetime(1969, 12, 31, 23, 59, 59, 999999), utc=datetime(2024, 2, 29, 12, tzinfo=UTC),
            id=UUID('00112233-4455-6677-8899-aabbccddeeff'), _key=b'k', _headers=[dict(key='h', value=b'\x01'), dict(key='h', value=None)],
            lines=[dict(grid=[[1, None], [], None, [2]], note=None), None, dict(grid=[], note=None), dict(grid=None, note=None)])
        for table in tables:
            first, empty, evolved, *rest = rows(table)
            # PyIceberg turns a null list of structs into an empty one, so PyArrow reads that value.
            oldest, = table.scan('_offset = 1').plan_files()
            empty['lines'] = ParquetFile(oldest.file.file_path.removeprefix('file://')).read()['lines'][1].as_py()
            assert {name: first[name] for name in full} == full, first
            assert first['weight'] != first['weight'] and all(empty[name] is None for name in full if name[0] != '_'), empty
            assert (evolved['count'], evolved['small'], evolved['lines']) == (5e9, 1e10, [dict(grid=None, note='new')]), evolved
            for condition in ["count = -7", "ratio = 0.5", "small < -1.00", "medium > 1.0", "large < 0.0", f"text = '{full['text']}'",
                              "day = '1969-12-31'", "utc > '2024-01-01T00:00:00+00:00'", "flag = true", "weight is nan"]:
                assert [row['_offset'] for row in rows(table, condition)] == [0], condition
            print(len(rest), *(len(list(table.scan(condition).plan_files())) for condition in [
                "true", "_timestamp >= '1970-01-01T02:00:00+00:00'", "_timestamp is null", "count > 5000000000", "text > 'c'"]))
        print(len(rows(table, snapshot_id=table.snapshots()[0].snapshot_id)), table.current_snapshot().summary['actorbroker.offsets'])
        """;

    [SkippableFact]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task Every_type_survives_schema_changes_and_merges_and_filters_skip_files()
    {
        await ClientPrograms.PyIceberg.RequireAsync();
        await using var harness = await ConnectHarness.StartAsync();
        var table = new TableDriver(new FolderObjectStore(harness.Folder), new(Partitioning: "hour")) { Codecs = new(harness.Client) };
        var first = await table.Codecs.RegisterAsync("first", SchemaFormat.Avro, TypeOf(isEvolved: false), default);
        var second = await table.Codecs.RegisterAsync("second", SchemaFormat.Avro, TypeOf(isEvolved: true), default);
        await WriteAsync(first, 0, Full, "{}");
        await WriteAsync(second, 0, """{"count":5000000000,"small":10000000000,"lines":[{"note":"new"}]}""");
        var unmerged = table.Url!;
        foreach (var hour in (int[])[0, 0, 0, 0, 0, 0, 1, 2, -1]) await WriteAsync(first, hour, "{}");

        Assert.Equal(["0 2 0 0 0 0", "9 4 1 1 0 0", "2 12"], await TableHarness.PyIcebergAsync(Checks, unmerged, table.Url!));

        async Task WriteAsync(RecordEncoder encoder, int hour, params string[] values) => Assert.Empty(await table.CommitAsync(
            values.Select(json => TableDriver.Record("k", null) with
            {
                Value = encoder.EncodeJson(Batches.Bytes(json)),
                TimestampMs = hour * 3_600_000L,
                Headers = [new("h", [1]), new("h", null)],
            })));
    }

    /// <summary>The merge has to decode the first file, which has an earlier schema. It copies the row groups of the other files without
    /// decoding them.</summary>
    [SkippableFact]
    public async Task Large_files_are_merged_with_their_statistics_and_keys()
    {
        const string Script = """
            table, = tables
            print(*(row['n'] for row in rows(table)))
            print(*(len(list(table.scan(condition).plan_files())) for condition in [
                "true", "n = -4", "n = 3", "x = -3.5", "x = 3.5", "s = '3'", "x is null", "n > 3 or x < -3.5 or s > '3' or n is null"]))
            """;
        await ClientPrograms.PyIceberg.RequireAsync();
        using var folder = new TemporaryFolder();
        var (table, noise) = (new TableDriver(new FolderObjectStore(folder.Path), new(TableMode.Upsert)), new byte[2_200_000]);
        new Random(1).NextBytes(noise);
        for (var n = -4; n < 4; n++)
        {
            var value = n == -4 ? """{"n":-4}""" : $$"""{"n":{{n}},"x":{{n}}.5,"s":"{{n}}"}""";
            await table.CommitAsync(TableDriver.Record($"{n}", value) with { Headers = [new("noise", noise)] });
        }

        await table.CommitAsync(TableDriver.Record("1", null));

        Assert.Equal(7, (await table.RowsAsync()).Length);
        Assert.Equal(["-4 -3 -2 -1 0 2 3", "1 1 1 1 1 1 1 0"], await TableHarness.PyIcebergAsync(Script, table.Url!));
    }

    private static DataType TypeOf(bool isEvolved)
    {
        DataField grid = new("grid", List(List(DataType.Of(DataKind.Int32))));
        return DataType.Row(
            "Order", Field("flag", DataKind.Boolean), Field("count", isEvolved ? DataKind.Int64 : DataKind.Int32),
            Field("ratio", isEvolved ? DataKind.Float64 : DataKind.Float32), Field("weight", DataKind.Float64),
            new("small", DataType.Decimal(isEvolved ? 20 : 5, 2).OrNull()), new("medium", DataType.Decimal(15, 1).OrNull()),
            new("large", DataType.Decimal(30, 1).OrNull()), Field("text", DataKind.String), Field("data", DataKind.Bytes),
            Field("day", DataKind.Date), Field("time", DataKind.Time), Field("local", DataKind.Timestamp),
            Field("utc", DataKind.TimestampTz), Field("id", DataKind.Uuid),
            new("lines", List(DataType.Row("Line", isEvolved ? [grid, Field("note", DataKind.String)] : [grid]))));

        static DataField Field(string name, DataKind kind) => new(name, DataType.Of(kind).OrNull());

        static DataType List(DataType item) => DataType.Array(item.OrNull()).OrNull();
    }
}
