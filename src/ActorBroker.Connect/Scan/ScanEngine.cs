using System.Data;
using System.Data.Common;
using System.Globalization;
using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Scan;

/// <summary>A table of the catalog.</summary>
/// <param name="IsInDefaultSchema">Whether its name alone finds it.</param>
internal sealed record ListedTable(string Schema, string Name, bool IsInDefaultSchema);

/// <summary>A column's comparison with a value that was read from it.</summary>
/// <param name="Name">Quoted.</param>
/// <param name="Sign">=, &lt;, &gt; or &gt;=.</param>
internal readonly record struct Comparison(ScanColumn Column, string Name, string Sign, string Text);

/// <summary>What a scan needs from a kind of database. Its session keeps every setting that gives SQL its meaning, such as the time
/// zone, so values are brought into our notation after they are read.</summary>
/// <param name="address">The connection string.</param>
internal abstract class ScanEngine(ScanDriver driver, string address)
{
    protected const string HiddenRowsChoice = "or set hidden-rows=ignore to copy only the visible rows";
    private const int CommandTimeoutSeconds = 600;

    public ScanDriver Driver => driver;

    /// <summary>Whether a connection can go on reading a database that has been replaced.</summary>
    public virtual bool ReconnectsForEachScan => false;

    /// <summary>Whether the driver may tell the server only with its next request that a statement is closed, as Firebird's does.</summary>
    public virtual bool DefersClosing => false;

    /// <summary>Follows a column's name in a condition.</summary>
    public virtual string IsNull => "IS NULL";

    protected string Address => address;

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
        var schema = new Lazy<DataTable?>(reader.GetSchemaTable);
        return [.. Enumerable.Range(0, reader.FieldCount).Select(ColumnAt)];

        ScanColumn ColumnAt(int place) => new(reader.GetName(place), TypeNameOf(reader, place),
            TypeOf(reader, place, () => driver.DigitsOf(reader, place) ?? DigitsOf(schema.Value, place)));
    }

    /// <summary>Corrects the columns that cannot be read as the driver describes them.</summary>
    /// <param name="isText">Whether the settings make a column text.</param>
    public virtual Task<ScanColumn[]> AdjustAsync(
        ScanConnection connection, Relation relation, ScanColumn[] columns, ScanLayout layout, Func<string, bool> isText,
        CancellationToken ct) => Task.FromResult(columns);

    /// <returns>Null for SQL's NULL.</returns>
    /// <inheritdoc cref="ScanValues.TextOf"/>
    public virtual string? TextOf(DbDataReader reader, int ordinal, ScanColumn column) =>
        reader.IsDBNull(ordinal) ? null : ScanValues.TextOf(driver.ValueOf(reader, ordinal), column.Type!.Data.Kind);

    /// <summary>The SQL that selects a value of a column in the form that <see cref="TextOf"/> reads.</summary>
    public virtual string Selected(ScanColumn column, string value) => value;

    /// <param name="markerOf">Adds an argument of the column's type, and gives its marker.</param>
    /// <returns>Null if the column can simply be compared with an argument.</returns>
    public virtual string? SpecialCondition(Comparison comparison, Func<string, string> markerOf) => null;

    public virtual void Bind(DbParameter parameter, ScanColumn column, string text) =>
        driver.Bind(parameter, column.TypeName, ScanValues.ValueOf(text, column.Type!));

    /// <returns>Null unless the engine knows what to do about this failure of a statement.</returns>
    public virtual string? RemedyFor(Exception failure) => null;

    /// <summary>Lists the columns of a table or a view that the user may read, also those that <c>SELECT *</c> leaves out.</summary>
    /// <returns>Empty if only <c>SELECT *</c> can tell.</returns>
    public virtual Task<string[]> ColumnNamesAsync(ScanConnection connection, Relation relation, CancellationToken ct) =>
        Task.FromResult<string[]>([]);

    /// <returns>The columns of the primary key, if there is one, and the first column of its index, if that is known.</returns>
    public abstract Task<(string[] Columns, string? Leading)> PrimaryKeyAsync(
        ScanConnection connection, Relation relation, CancellationToken ct);

    /// <summary>Is needed only where a statement succeeds although rows are hidden from it.</summary>
    /// <exception cref="TableReadException">The user may not see all rows.</exception>
    public virtual Task RequireAllRowsAsync(ScanConnection connection, Relation relation, CancellationToken ct) => Task.CompletedTask;

    /// <summary>Lists the tables for a wildcard, without views and system tables.</summary>
    public abstract Task<List<ListedTable>> ListAsync(ScanConnection connection, CancellationToken ct);

    /// <param name="digits">Gives the precision and the scale of a decimal.</param>
    protected virtual ColumnType? TypeOf(DbDataReader reader, int ordinal, Func<(int Precision, int Scale)> digits)
    {
        var type = driver.TypeOf(reader, ordinal);
        var (precision, scale) = type == typeof(decimal) ? digits() : default;
        return ScanValues.TypeOf(type, precision, scale);
    }

    /// <summary>Runs a query of the catalog that returns one name in each row.</summary>
    protected static async Task<string[]> ReadNamesAsync(ScanConnection connection, string sql, string[] arguments, CancellationToken ct)
    {
        var rows = await connection.ReadAllAsync(new(sql, [.. arguments.Select(text => (ScanColumn.Text, text))], [ScanColumn.Text]), ct);
        return [.. rows.Select(row => row[0]!)];
    }

    /// <summary>Runs a query of the catalog that returns the columns of a primary key in their order.</summary>
    protected static async Task<(string[] Columns, string? Leading)> ReadKeyAsync(
        ScanConnection connection, string sql, string[] arguments, CancellationToken ct)
    {
        var names = await ReadNamesAsync(connection, sql, arguments, ct);
        return (names, names.FirstOrDefault());
    }

    /// <summary>Runs a query of the catalog that returns each table's schema and name, and the default schema.</summary>
    protected static async Task<List<ListedTable>> ReadTablesAsync(ScanConnection connection, string sql, CancellationToken ct) =>
        (await connection.ReadAllAsync(new(sql, [], [ScanColumn.Text, ScanColumn.Text, ScanColumn.Text]), ct))
        .ConvertAll(row => new ListedTable(row[0]!, row[1]!, row[0] == row[2]));

    protected static IEnumerable<DataRow> RowsOf(DataTable? table) => table?.Rows.Cast<DataRow>() ?? [];

    protected static object? ValueIn(DataRow row, string column) =>
        row.Table.Columns.Contains(column) && !row.IsNull(column) ? row[column] : null;

    private static (int Precision, int Scale) DigitsOf(DataTable? schema, int ordinal) =>
        RowsOf(schema).ElementAtOrDefault(ordinal) is { } row
        && (ValueIn(row, SchemaTableColumn.NumericPrecision), ValueIn(row, SchemaTableColumn.NumericScale)) is ({ } precision, { } scale)
            ? (Convert.ToInt32(precision, CultureInfo.InvariantCulture), Convert.ToInt32(scale, CultureInfo.InvariantCulture))
            : default;
}
