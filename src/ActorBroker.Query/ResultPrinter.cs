using ActorBroker.Cli;
using ActorBroker.Cli.Output;

namespace ActorBroker.Query;

/// <summary>Runs the user's statement and prints its result. DuckDB formats the values, so every SQL type is supported.</summary>
internal static class ResultPrinter
{
    /// <summary>Rows are aligned in groups of this many, so that a result may exceed memory.</summary>
    private const int AlignedRowsMax = 10_000;

    public static async Task PrintTableAsync(SqlEngine engine, string sql, ByteOutput output)
    {
        string[]? heads = null;
        foreach (var rows in engine.Read($"SELECT COLUMNS(*)::VARCHAR FROM {SourceOf(sql)}").Chunk(AlignedRowsMax))
        {
            var isFirst = heads is null;
            var table = new TextTable(heads ??= [.. rows[0].Select(name => TextTable.Printable(name!))]);
            foreach (var row in rows.Skip(isFirst ? 1 : 0)) table.Add([.. row]);
            foreach (var line in table.Lines(output.Palette).Skip(isFirst ? 0 : 1)) output.WriteLine(line);
            await output.FlushAsync(CancellationToken.None);
        }
    }

    /// <summary>Goes through a file, so that a result may exceed memory and a failed query prints no rows.</summary>
    /// <param name="format">csv or json.</param>
    public static async Task ExportAsync(SqlEngine engine, string sql, string format, string file, CliIo io, CancellationToken ct)
    {
        var columns = format == "json" ? RealDigits.ColumnsOf(engine, SourceOf(sql)) : "*";
        engine.Execute($"COPY (SELECT {columns} FROM {SourceOf(sql)}) TO {SqlEngine.Literal(file)} (FORMAT {format})");
        await using var result = File.OpenRead(file);
        await (format == "json" ? StrictJson.CopyAsync(result, io.Output, ct) : result.CopyToAsync(io.Output, ct));
    }

    /// <summary>Passes the statement as a string literal, so that it may end in a semicolon or a comment.</summary>
    private static string SourceOf(string sql) => $"query({SqlEngine.Literal(sql)})";
}
