using System.Data;
using System.Data.Common;
using System.Globalization;
using ActorBroker.Connect.Capture;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Scan;

/// <summary>A table of the catalog.</summary>
/// <param name="IsInDefaultSchema">Whether its name alone finds it.</param>
internal sealed record ListedTable(string Schema, string Name, bool IsInDefaultSchema);

/// <summary>What a scan needs from a kind of database. This class uses only what every ADO.NET driver has.</summary>
/// <param name="address">The connection string.</param>
internal class ScanEngine(ScanDriver driver, string address)
{
    private const int CommandTimeoutSeconds = 600;

    public ScanDriver Driver => driver;

    /// <summary>Whether a connection can go on reading a database that has been replaced.</summary>
    public virtual bool ReconnectsForEachScan => false;

    /// <summary>Whether the driver may tell the server only with its next request that a statement is closed, as Firebird's does.</summary>
    public bool DefersClosing { get; init; }

    public virtual DbConnection CreateConnection()
    {
        var connection = driver.Factory.CreateConnection()!;
        connection.ConnectionString = address;
        return connection;
    }

    public virtual Task PrepareSessionAsync(DbConnection connection, CancellationToken ct) => Task.CompletedTask;

    public virtual void Prepare(DbCommand command)
    {
        command.CommandTimeout = CommandTimeoutSeconds;
        driver.Prepare(command);
    }

    /// <summary>The name that a name without quotes stands for.</summary>
    public virtual string Fold(string name) => driver.UpperCasesNames ? name.ToUpperInvariant() : name;

    public virtual string TypeNameOf(DbDataReader reader, int ordinal) => reader.GetDataTypeName(ordinal);

    /// <summary>Describes the columns of a statement's result, without reading a row.</summary>
    public ScanColumn[] ColumnsOf(DbDataReader reader)
    {
        var digits = new Lazy<DataTable?>(reader.GetSchemaTable);
        return [.. Enumerable.Range(0, reader.FieldCount).Select(place =>
            new ScanColumn(reader.GetName(place), TypeNameOf(reader, place), TypeOf(reader, place, () => DigitsOf(digits.Value, place))))];
    }

    /// <summary>Corrects the columns that cannot be read as the driver describes them.</summary>
    /// <param name="isText">Whether the settings make a column text.</param>
    public virtual Task<ScanColumn[]> AdjustAsync(
        ScanConnection connection, Relation relation, ScanColumn[] columns, ScanLayout layout, Func<string, bool> isText,
        CancellationToken ct) => Task.FromResult(columns);

    /// <returns>Null for SQL's NULL.</returns>
    /// <inheritdoc cref="ScanValues.TextOf"/>
    public virtual string? TextOf(DbDataReader reader, int ordinal, DataKind kind) =>
        reader.IsDBNull(ordinal) ? null : ScanValues.TextOf(driver.ValueOf(reader, ordinal), kind);

    public virtual void Bind(DbParameter parameter, ScanColumn column, string text) =>
        driver.Bind(parameter, column.TypeName, ScanValues.ValueOf(text, column.Type!));

    /// <returns>The columns of the primary key, if there is one, and the first column of its index, if that is known.</returns>
    public virtual async Task<(string[] Columns, string? Leading)> PrimaryKeyAsync(
        ScanConnection connection, Relation relation, CancellationToken ct)
    {
        var schema = await connection.DescribeAsync(
            ScanStatements.Describe(driver, relation), CommandBehavior.KeyInfo, reader => reader.GetSchemaTable(), ct);

        // For a view, a driver may add the keys of its tables as hidden columns.
        DataRow[] keys = [.. RowsOf(schema).Where(row => ValueIn(row, SchemaTableColumn.IsKey) is true)];
        if (keys.Any(row => ValueIn(row, SchemaTableOptionalColumn.IsHidden) is true)) return ([], null);
        var names = Array.ConvertAll(keys, row => $"{row[SchemaTableColumn.ColumnName]}");
        return (names, names is [var only] ? only : null);
    }

    /// <summary>Lists the tables for a wildcard, without views and system tables.</summary>
    public virtual async Task<List<ListedTable>> ListAsync(ScanConnection connection, CancellationToken ct) =>
    [
        .. from row in RowsOf(await connection.GetSchemaAsync("Tables", ct))
        let type = $"{ValueIn(row, "TABLE_TYPE") ?? ValueIn(row, "TYPE")}"
        where !type.Contains("VIEW", StringComparison.OrdinalIgnoreCase) && !type.Contains("SYSTEM", StringComparison.OrdinalIgnoreCase)
        let schema = $"{ValueIn(row, "TABLE_SCHEMA") ?? ValueIn(row, "OWNER")}"
        select new ListedTable(schema, $"{row["TABLE_NAME"]}", IsInDefaultSchema: schema.Length == 0),
    ];

    /// <param name="digits">Gives the precision and the scale of a decimal.</param>
    protected virtual ColumnType? TypeOf(DbDataReader reader, int ordinal, Func<(int Precision, int Scale)> digits)
    {
        var type = driver.TypeOf(reader, ordinal);
        var (precision, scale) = type == typeof(decimal) ? digits() : default;
        return ScanValues.TypeOf(type, precision, scale);
    }

    /// <summary>Runs a query of the catalog that returns the columns of a primary key in their order.</summary>
    protected static async Task<(string[] Columns, string? Leading)> ReadKeyAsync(
        ScanConnection connection, string sql, string[] arguments, CancellationToken ct)
    {
        var rows = await connection.ReadAllAsync(new(sql, [.. arguments.Select(text => (ScanColumn.Text, text))], [ScanColumn.Text]), ct);
        return ([.. rows.Select(row => row[0]!)], rows.FirstOrDefault()?[0]);
    }

    /// <summary>Runs a query of the catalog that returns each table's schema and name, and the default schema.</summary>
    protected static async Task<List<ListedTable>> ReadTablesAsync(ScanConnection connection, string sql, CancellationToken ct) =>
        (await connection.ReadAllAsync(new(sql, [], [ScanColumn.Text, ScanColumn.Text, ScanColumn.Text]), ct))
        .ConvertAll(row => new ListedTable(row[0]!, row[1]!, row[0] == row[2]));

    private static IEnumerable<DataRow> RowsOf(DataTable? table) => table?.Rows.Cast<DataRow>() ?? [];

    private static object? ValueIn(DataRow row, string column) =>
        row.Table.Columns.Contains(column) && !row.IsNull(column) ? row[column] : null;

    private static (int Precision, int Scale) DigitsOf(DataTable? schema, int ordinal) =>
        RowsOf(schema).ElementAtOrDefault(ordinal) is { } row
        && (ValueIn(row, SchemaTableColumn.NumericPrecision), ValueIn(row, SchemaTableColumn.NumericScale)) is ({ } precision, { } scale)
            ? (Convert.ToInt32(precision, CultureInfo.InvariantCulture), Convert.ToInt32(scale, CultureInfo.InvariantCulture))
            : default;
}
