using System.Data.Common;
using System.Text;
using System.Text.Unicode;
using ActorBroker.Connect.Capture;
using ActorBroker.Registry.Rows;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace ActorBroker.Connect.Scan;

/// <summary>Reads a SQLite file. Its columns can hold values of any type, so a declared type is only a promise.</summary>
internal sealed class SqliteEngine(string file) : ScanEngine(Preset, AddressOf(file))
{
    /// <summary>SQLite takes an unknown name in double quotes for a string, so a dropped column would be published with its name.</summary>
    private static readonly ScanDriver Preset = new(SqliteFactory.Instance)
    {
        OpeningQuote = '`',
        ClosingQuote = '`',
        UpperCasesNames = false,
        SkipClause = "LIMIT 1 OFFSET {0}",
    };

    /// <summary>In the order of SQLite's rules for a column's affinity. Dates have no format of their own, and stay as they are.</summary>
    private static readonly (string Part, Type Type)[] Declared =
    [
        ("INT", typeof(long)), ("CHAR", typeof(string)), ("CLOB", typeof(string)), ("TEXT", typeof(string)), ("BLOB", typeof(byte[])),
        ("REAL", typeof(double)), ("FLOA", typeof(double)), ("DOUB", typeof(double)), ("BOOL", typeof(bool)), ("NUM", typeof(decimal)),
        ("DEC", typeof(decimal)), ("", typeof(string)),
    ];

    /// <summary>Each type can hold the values of those before it.</summary>
    private static readonly (string Name, Type Type)[] Stored =
        [("integer", typeof(long)), ("real", typeof(double)), ("blob", typeof(byte[])), ("text", typeof(string))];

    public override bool ReconnectsForEachScan => true;

    public override DbConnection CreateConnection() =>
        File.Exists(file) ? base.CreateConnection() : throw new FileNotFoundException($"the worker has no file {file}");

    /// <summary>A query must not reach other files than the worker allows.</summary>
    public override Task PrepareSessionAsync(DbConnection connection, CancellationToken ct)
    {
        raw.sqlite3_limit(((SqliteConnection)connection).Handle, raw.SQLITE_LIMIT_ATTACHED, 0);
        return Task.CompletedTask;
    }

    /// <summary>Keeps the driver's short timeout, because a wait for a writer cannot be cancelled.</summary>
    public override void Prepare(DbCommand command)
    {
    }

    /// <summary>Empty for an expression, or a column without a type. The driver would give the type of the current value.</summary>
    public override string TypeNameOf(DbDataReader reader, int ordinal) =>
        raw.sqlite3_column_decltype(((SqliteDataReader)reader).Handle, ordinal).utf8_to_string() is { } name and not "ANY" ? name : "";

    /// <summary>A column without a type gets the widest type among its values, and keeps its last one while it has no values.</summary>
    public override async Task<ScanColumn[]> AdjustAsync(
        ScanConnection connection, Relation relation, ScanColumn[] columns, ScanLayout layout, Func<string, bool> isText,
        CancellationToken ct)
    {
        columns = Array.ConvertAll(columns, column => isText(column.Name) ? column with { Type = ColumnType.Text } : column);
        var untyped = Array.FindAll(columns, column => column.Type is null);
        if (untyped is []) return columns;
        var cases = string.Concat(Stored.Select((each, rank) => $" WHEN '{each.Name}' THEN {rank}"));
        var ranks = string.Join(", ", untyped.Select(each => $"MAX(CASE typeof({ScanStatements.Quote(Driver, each.Name)}){cases} END)"));
        var statement = new ScanStatement(
            $"SELECT {ranks} FROM {ScanStatements.FromOf(Driver, relation)}", [], Array.ConvertAll(untyped, _ => ScanColumn.Text));
        var found = (await connection.ReadAllAsync(statement, ct))[0];
        return Array.ConvertAll(columns, column =>
            column with { Type = column.Type ?? TypeOf(found[Array.IndexOf(untyped, column)], layout.KindOf(column.Name)) });
    }

    /// <summary>SQLite stores any bytes as text, and the driver replaces those that are not UTF-8.</summary>
    public override string? TextOf(DbDataReader reader, int ordinal, ScanColumn column)
    {
        if (reader.IsDBNull(ordinal)) return null;
        var (value, kind) = (reader.GetValue(ordinal), column.Type!.Data.Kind);
        if (value is not string text || !text.Contains('\uFFFD', StringComparison.Ordinal)) return ScanValues.TextOf(value, kind);
        var stored = raw.sqlite3_column_blob(((SqliteDataReader)reader).Handle, ordinal);
        return kind == DataKind.Bytes ? ScanValues.TextOf(stored.ToArray(), kind)
            : Utf8.IsValid(stored) ? ScanValues.TextOf(text, kind)
            : throw new DecoderFallbackException();
    }

    public override Task<(string[] Columns, string? Leading)> PrimaryKeyAsync(
        ScanConnection connection, Relation relation, CancellationToken ct) =>
        ReadKeyAsync(connection, "SELECT name FROM pragma_table_info(@p0) WHERE pk > 0 ORDER BY pk", [relation.Parts[^1]], ct);

    public override Task<List<ListedTable>> ListAsync(ScanConnection connection, CancellationToken ct) => ReadTablesAsync(
        connection, "SELECT schema, name, 'main' FROM pragma_table_list WHERE type = 'table' AND name NOT GLOB 'sqlite_*'", ct);

    protected override ColumnType? TypeOf(DbDataReader reader, int ordinal, Func<(int Precision, int Scale)> digits) =>
        TypeNameOf(reader, ordinal) is [_, ..] name
            ? ScanValues.TypeOf(Declared.First(each => name.Contains(each.Part, StringComparison.OrdinalIgnoreCase)).Type)
            : null;

    private static string AddressOf(string file) =>
        new SqliteConnectionStringBuilder { DataSource = file, Pooling = false, Mode = SqliteOpenMode.ReadOnly }.ConnectionString;

    /// <param name="rank">The place of the widest value in <see cref="Stored"/>; null if there is no value.</param>
    private static ColumnType TypeOf(string? rank, DataKind? previous) => rank is [var digit]
        ? ScanValues.TypeOf(Stored[digit - '0'].Type)!
        : Stored.Select(each => ScanValues.TypeOf(each.Type)!).FirstOrDefault(type => type.Data.Kind == previous) ?? ColumnType.Text;
}
