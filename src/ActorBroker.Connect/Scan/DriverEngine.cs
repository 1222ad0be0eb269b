using System.Data;
using System.Data.Common;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Scan;

/// <summary>Reads a database through the <see cref="ScanDriver"/> of the user's worker. Where that has no query of the catalog, it uses
/// what every ADO.NET driver has.</summary>
internal sealed class DriverEngine(ScanDriver driver, string address, bool ignoresHiddenRows = false) : ScanEngine(driver, address)
{
    public override bool DefersClosing => true;

    /// <summary>Our times end at microseconds, so a key stands for every value within its microsecond. The test for equality remains,
    /// because a coarser column rounds both bounds to the same value.</summary>
    public override string? SpecialCondition(Comparison comparison, Func<string, string> markerOf)
    {
        var (column, name, sign, text) = comparison;
        if (sign != "=" || column.Type!.Data.Kind is not (DataKind.Timestamp or DataKind.TimestampTz or DataKind.Time)) return null;
        return ScanValues.MicrosecondAfter(text, column.Type) is { } next
            ? $"({name} = {markerOf(text)} OR ({name} > {markerOf(text)} AND {name} < {markerOf(next)}))"
            : $"{name} >= {markerOf(text)}";
    }

    public override Task<string[]> ColumnNamesAsync(ScanConnection connection, Relation relation, CancellationToken ct) =>
        AskAsync(connection, relation, Driver.ColumnsQuery, ct);

    /// <summary>A driver's own idea of the key may be any unique index, but a synonym has no other.</summary>
    public override async Task<(string[] Columns, string? Leading)> PrimaryKeyAsync(
        ScanConnection connection, Relation relation, CancellationToken ct)
    {
        if (await AskAsync(connection, relation, Driver.PrimaryKeyQuery, ct) is [var first, ..] listed) return (listed, first);
        var schema = await connection.DescribeAsync(
            ScanStatements.Describe(Driver, relation, await ColumnNamesAsync(connection, relation, ct)), CommandBehavior.KeyInfo,
            reader => reader.GetSchemaTable(), ct);

        // For a view, a driver may add the keys of its tables as hidden columns.
        DataRow[] keys = [.. RowsOf(schema).Where(row => ValueIn(row, SchemaTableColumn.IsKey) is true)];
        if (keys.Any(row => ValueIn(row, SchemaTableOptionalColumn.IsHidden) is true)) return ([], null);
        var names = Array.ConvertAll(keys, row => $"{row[SchemaTableColumn.ColumnName]}");
        return (names, names is [var only] ? only : null);
    }

    public override async Task RequireAllRowsAsync(ScanConnection connection, Relation relation, CancellationToken ct)
    {
        if (ignoresHiddenRows || await AskAsync(connection, relation, Driver.RowPoliciesQuery, ct) is not [var policy, ..]) return;
        throw new TableReadException($"the row-level security policy {policy} may hide rows: exempt the user, {HiddenRowsChoice}");
    }

    public override async Task<List<ListedTable>> ListAsync(ScanConnection connection, CancellationToken ct) =>
    [
        .. from row in RowsOf(await connection.GetSchemaAsync("Tables", ct))
        let type = $"{ValueIn(row, "TABLE_TYPE") ?? ValueIn(row, "TYPE")}"
        where !type.Contains("VIEW", StringComparison.OrdinalIgnoreCase) && !type.Contains("SYSTEM", StringComparison.OrdinalIgnoreCase)
        let schema = $"{ValueIn(row, "TABLE_SCHEMA") ?? ValueIn(row, "OWNER")}"
        select new ListedTable(schema, $"{row["TABLE_NAME"]}", IsInDefaultSchema: schema.Length == 0),
    ];

    private static async Task<string[]> AskAsync(
        ScanConnection connection, Relation relation, Func<IReadOnlyList<string>, string?> queryOf, CancellationToken ct) =>
        relation.Query is null && queryOf(relation.Parts) is { } sql ? await ReadNamesAsync(connection, sql, [], ct) : [];
}
