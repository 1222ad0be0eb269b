using System.Data.Common;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Postgres;
using ActorBroker.Registry.Rows;
using Npgsql;
using NpgsqlTypes;

namespace ActorBroker.Connect.Scan;

/// <summary>Reads and sends all values in the server's text, so every type works, as a key too. Types that are not built in stay
/// text.</summary>
internal sealed class PostgresEngine(ConnectorContext context, bool ignoresHiddenRows)
    : ScanEngine(Preset, AddressOf(context, ignoresHiddenRows))
{
    private static readonly ScanDriver Preset = new(NpgsqlFactory.Instance) { ParameterMarker = '$' };
    private string _user = "";

    /// <summary>As an option of the connection, the style would also replace the database's order of day and month.</summary>
    public override async Task PrepareSessionAsync(DbConnection connection, CancellationToken ct)
    {
        _user = ((NpgsqlConnection)connection).UserName ?? "";
        await using var command = connection.CreateCommand();
        command.CommandText = "SET DateStyle = ISO";
        await command.ExecuteNonQueryAsync(ct);
    }

    public override void Prepare(DbCommand command) => ((NpgsqlCommand)command).AllResultTypesAreUnknown = true;

    public override string Fold(string name) => string.Concat(name.Select(each => char.IsAscii(each) ? char.ToLowerInvariant(each) : each));

    public override string TypeNameOf(DbDataReader reader, int ordinal) => $"{((NpgsqlDataReader)reader).GetDataTypeOID(ordinal)}";

    public override string? TextOf(DbDataReader reader, int ordinal, ScanColumn column) => reader.IsDBNull(ordinal) ? null
        : column.Type!.Data.Kind == DataKind.TimestampTz ? PostgresInstants.InUtc(reader.GetString(ordinal))
        : PostgresInstants.AreIn(column.TypeName) ? PostgresInstants.AllInUtc(reader.GetString(ordinal))
        : reader.GetString(ordinal);

    public override void Bind(DbParameter parameter, ScanColumn column, string text) =>
        (((NpgsqlParameter)parameter).NpgsqlDbType, parameter.Value) = (NpgsqlDbType.Unknown, text);

    /// <summary>The routine tells this refusal from that of a missing grant, in any language.</summary>
    public override string? RemedyFor(Exception failure) => failure is PostgresException { Routine: "check_enable_rls" }
        ? $"let the user or the view's owner see all rows (ALTER ROLE {Database.Quote(_user)} BYPASSRLS), {HiddenRowsChoice}"
        : null;

    public override Task<string[]> ColumnNamesAsync(ScanConnection connection, Relation relation, CancellationToken ct) =>
        ReadNamesAsync(connection, """
            SELECT attname FROM pg_attribute
            WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped AND has_column_privilege(attrelid, attnum, 'SELECT')
            ORDER BY attnum
            """, [ScanStatements.FromOf(Driver, relation)], ct);

    public override Task<(string[] Columns, string? Leading)> PrimaryKeyAsync(
        ScanConnection connection, Relation relation, CancellationToken ct) => ReadKeyAsync(connection, """
        SELECT a.attname FROM pg_index i JOIN unnest(i.indkey) WITH ORDINALITY k (number, place) ON k.place <= i.indnkeyatts
        JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = k.number
        WHERE i.indrelid = $1::regclass AND i.indisprimary ORDER BY k.place
        """, [ScanStatements.FromOf(Driver, relation)], ct);

    /// <summary>A partition is read through its table.</summary>
    public override Task<List<ListedTable>> ListAsync(ScanConnection connection, CancellationToken ct) => ReadTablesAsync(connection, """
        SELECT n.nspname, c.relname, current_schema() FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
        WHERE c.relkind IN ('r', 'p') AND NOT c.relispartition AND n.nspname !~ '^(pg_|information_schema$)'
        """, ct);

    protected override ColumnType? TypeOf(DbDataReader reader, int ordinal, Func<(int Precision, int Scale)> digits)
    {
        var id = ((NpgsqlDataReader)reader).GetDataTypeOID(ordinal);
        if (id == BuiltInTypes.TimeTz) return ColumnType.Text;
        if (id != BuiltInTypes.Numeric) return BuiltInTypes.Find(id, modifier: -1, hasBinaryDecimals: false) ?? ColumnType.Text;
        var (precision, scale) = digits();
        return ScanValues.TypeOf(typeof(decimal), precision, scale);
    }

    /// <summary>With <c>row_security</c> off, a statement fails if a policy applies to it, also within a view or a function.</summary>
    private static string AddressOf(ConnectorContext context, bool ignoresHiddenRows)
    {
        var address = Database.LocalAddressOf(context, ScanEngines.Setting);
        address.Options += $" -c default_transaction_read_only=on -c row_security={(ignoresHiddenRows ? "on" : "off")}";
        return address.ConnectionString;
    }
}
