using ActorBroker.Connect.Lake;
using ActorBroker.Query;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Tests.Lake;

/// <summary>Reads the lake's Parquet files with DuckDB. Single quotes stand for double ones.</summary>
public sealed class LakeFileTests : IDisposable
{
    private static readonly DataType Numbers = DataType.Array(DataType.Of(DataKind.Int32));

    private static readonly (DataType Type, string Json, string SqlType, string Text)[] Columns =
    [
        (DataType.Of(DataKind.Boolean), "true", "BOOLEAN", "true"),
        (DataType.Of(DataKind.Int16), "-32768", "INTEGER", "-32768"),
        (DataType.Of(DataKind.Int64), "9223372036854775807", "BIGINT", "9223372036854775807"),
        (DataType.Of(DataKind.Float32), "0.1", "FLOAT", "0.1"),
        (DataType.Of(DataKind.Float64), "-0.75", "DOUBLE", "-0.75"),
        (DataType.Decimal(9, 2), "-12.5", "DECIMAL(9,2)", "-12.50"),
        (DataType.Decimal(18, 1), "12345678901234567.5", "DECIMAL(18,1)", "12345678901234567.5"),
        (DataType.Decimal(38, 4), "-12345678901234567890123.5", "DECIMAL(38,4)", "-12345678901234567890123.5000"),
        (DataType.Of(DataKind.String), "'Zürich'", "VARCHAR", "Zürich"),
        (DataType.Of(DataKind.Json), "[1,null]", "VARCHAR", "[1,null]"),
        (DataType.Of(DataKind.Bytes), "'AP8='", "BLOB", @"\x00\xFF"),
        (DataType.Of(DataKind.Date), "'1969-12-31'", "DATE", "1969-12-31"),
        (DataType.Of(DataKind.Time), "'24:00:00'", "TIME", "24:00:00"),
        (DataType.Of(DataKind.Timestamp), "'1900-01-01T00:00:00.000001'", "TIMESTAMP", "1900-01-01 00:00:00.000001"),
        (DataType.Of(DataKind.TimestampTz), "'2026-01-02T03:04:05+02:00'", "TIMESTAMP WITH TIME ZONE", "2026-01-02 01:04:05+00"),
        (DataType.Of(DataKind.Uuid), "'00112233-4455-6677-8899-aabbccddeeff'", "UUID", "00112233-4455-6677-8899-aabbccddeeff"),
        (DataType.Array(Numbers), "[[1,null],[],null]", "INTEGER[][]", "[[1, NULL], [], NULL]"),
        (DataType.Row("", new("a", Numbers), new("b", TypeWidening.Long)), "{'a':[2]}", "STRUCT(a INTEGER[], b BIGINT)",
            "{'a': [2], 'b': NULL}"),
    ];

    private static readonly DataField[] Fields = [.. Columns.Select((column, i) => new DataField($"c{i}", column.Type, i))];
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Every_type_keeps_its_value_and_its_null_and_matches_a_filter()
    {
        var file = await WriteAsync(3, field => [null, ValueOf(field), null]);

        Assert.Equal(Columns.Select(column => column.SqlType), Read($"SELECT column_type FROM (DESCRIBE FROM {file})"));
        Assert.All(Columns, (column, i) =>
        {
            Assert.Equal([null, column.Text, null], Read($"SELECT c{i}::VARCHAR FROM {file}"));
            var literal = $"{SqlEngine.Literal(column.Text)}::{column.SqlType}";
            Assert.Equal(["1"], Read($"SELECT count(*)::VARCHAR FROM {file} WHERE c{i} = {literal}"));
        });
    }

    [Fact]
    public async Task Text_and_floating_point_columns_have_bounds()
    {
        string[] texts = ["b", "\U0001F600", "a", "\uFF21"];
        var file = await WriteAsync(4, field => [.. texts.Select(text => field.Type.Kind == DataKind.String ? text : ValueOf(field))]);

        Assert.Equal(
            ["-0.75 -0.75", "a \U0001F600"],
            Read($"SELECT stats_min_value || ' ' || stats_max_value FROM parquet_metadata({file}) WHERE path_in_schema IN ('c4', 'c8')"));
    }

    [Fact]
    public async Task File_without_rows_has_the_schema()
    {
        var file = await WriteAsync(0, _ => []);

        Assert.Equal(Columns.Select(column => column.SqlType), Read($"SELECT column_type FROM (DESCRIBE FROM {file})"));
        Assert.Empty(Read($"SELECT c0::VARCHAR FROM {file}"));
    }

    private static object? ValueOf(DataField field) =>
        RowJson.Read(field.Type, RowJson.ElementOf(Columns[field.Number].Json.Replace('\'', '"')));

    /// <returns>The file's path as an SQL literal.</returns>
    private async Task<string> WriteAsync(int rowCount, Func<DataField, object?[]> valuesOf)
    {
        var path = Path.Combine(_folder.Path, "rows.parquet");
        await using var file = File.Create(path);
        await LakeFile.WriteAsync(Fields, rowCount, valuesOf, file, default);
        return SqlEngine.Literal(path);
    }

    private List<string?> Read(string sql)
    {
        using var engine = new SqlEngine(_folder.Path, default);
        return [.. engine.Read(sql).Skip(1).Select(row => row[0])];
    }
}
