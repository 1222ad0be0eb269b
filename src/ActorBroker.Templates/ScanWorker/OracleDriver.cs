using System.Data.Common;
using ActorBroker.Connect;
using Oracle.ManagedDataAccess.Client;
using Oracle.ManagedDataAccess.Types;

namespace ScanWorker;

/// <summary>Reads Oracle 19c or later. A DATE has a time of day, and is published as a timestamp.</summary>
internal sealed class OracleDriver : ScanDriver
{
    private const int Whole = -1, FetchBytes = 1024 * 1024, ParsedDigitsMax = 38;

    public OracleDriver()
        : base(OracleClientFactory.Instance) => ParameterMarker = ':';

    /// <summary>By default the driver binds by position, reads no LONG value, and fetches each LOB in a round trip of its own.</summary>
    public override void Prepare(DbCommand command)
    {
        var oracle = (OracleCommand)command;
        (oracle.BindByName, oracle.InitialLONGFetchSize, oracle.InitialLOBFetchSize, oracle.FetchSize) = (true, Whole, Whole, FetchBytes);
    }

    /// <summary>An invisible column has no number.</summary>
    public override string ColumnsQuery(IReadOnlyList<string> table) => $"""
        SELECT column_name FROM all_tab_columns WHERE owner = {OwnerOf(table)} AND table_name = {Literal(table[^1])}
        ORDER BY column_id NULLS LAST, column_name
        """;

    public override string PrimaryKeyQuery(IReadOnlyList<string> table) => $"""
        SELECT c.column_name FROM all_constraints k JOIN all_cons_columns c ON c.owner = k.owner AND c.constraint_name = k.constraint_name
        WHERE k.owner = {OwnerOf(table)} AND k.table_name = {Literal(table[^1])} AND k.constraint_type = 'P' ORDER BY c.position
        """;

    public override string RowPoliciesQuery(IReadOnlyList<string> table) => $"""
        SELECT policy_name FROM all_policies WHERE object_owner = {OwnerOf(table)} AND object_name = {Literal(table[^1])}
        AND enable = 'YES' AND sel = 'YES' AND NOT EXISTS (SELECT 1 FROM session_privs WHERE privilege = 'EXEMPT ACCESS POLICY')
        """;

    /// <summary>The driver would read a NUMBER with few digits as a floating-point number, and an instant without its time zone.</summary>
    public override Type? TypeOf(DbDataReader reader, int ordinal)
    {
        var (own, usual) = (reader.GetProviderSpecificFieldType(ordinal), reader.GetFieldType(ordinal));
        if (own == typeof(OracleTimeStampTZ) || own == typeof(OracleTimeStampLTZ)) return typeof(DateTimeOffset);
        var isInteger = usual == typeof(short) || usual == typeof(int) || usual == typeof(long);
        return IsNumber(reader, ordinal) && !isInteger ? typeof(decimal) : usual;
    }

    /// <summary>A NUMBER is read as text, because it can have more digits than a decimal.</summary>
    public override object ValueOf(DbDataReader reader, int ordinal)
    {
        if (IsNumber(reader, ordinal)) return TextOf((OracleDecimal)reader.GetProviderSpecificValue(ordinal));
        if (TypeOf(reader, ordinal) != typeof(DateTimeOffset)) return reader.GetValue(ordinal);
        return InUtc(reader, ordinal) is { } utc ? new DateTimeOffset(utc.Value.Ticks, TimeSpan.Zero) : DateTimeOffset.MaxValue;
    }

    /// <summary>With another type than its column's, a parameter would keep Oracle from using an index, or depend on the session's
    /// language.</summary>
    public override void Bind(DbParameter parameter, string columnType, object value)
    {
        var oracle = (OracleParameter)parameter;
        (oracle.OracleDbType, oracle.Value) = (value, Enum.Parse<OracleDbType>(columnType)) switch
        {
            (DateTimeOffset instant, _) => (OracleDbType.TimeStampTZ, new OracleTimeStampTZ(instant.DateTime, "+00:00")),
            (long or decimal or string, OracleDbType.Int16 or OracleDbType.Int32 or OracleDbType.Int64 or OracleDbType.Single
                or OracleDbType.Double or OracleDbType.Decimal) => NumberOf($"{value}"),
            (_, var type) => (type, value),
        };
    }

    private static string OwnerOf(IReadOnlyList<string> table) =>
        table is [.., var owner, _] ? Literal(owner) : "SYS_CONTEXT('USERENV', 'CURRENT_SCHEMA')";

    private static string Literal(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    /// <returns>Null for an "end of time" that a change of zone moves beyond the year 9999, where the driver fails.</returns>
    private static OracleTimeStampTZ? InUtc(DbDataReader reader, int ordinal)
    {
        try
        {
            var instant = reader.GetProviderSpecificValue(ordinal);
            return instant is OracleTimeStampLTZ local ? local.ToUniversalTime() : ((OracleTimeStampTZ)instant).ToUniversalTime();
        }
        catch (ArgumentOutOfRangeException)
        {
            return null;
        }
    }

    /// <summary>The driver cannot parse the longest numbers. Without a decimal point, the server does so in any language.</summary>
    private static (OracleDbType, object) NumberOf(string text)
    {
        var (digits, point) = (text.Replace(".", "", StringComparison.Ordinal), text.IndexOf('.', StringComparison.Ordinal));
        return digits.Trim('-', '0').Length <= ParsedDigitsMax
            ? (OracleDbType.Decimal, new OracleDecimal(text))
            : (OracleDbType.Varchar2, point < 0 ? digits : $"{digits}E-{digits.Length - point}");
    }

    private static bool IsNumber(DbDataReader reader, int ordinal) => reader.GetProviderSpecificFieldType(ordinal) == typeof(OracleDecimal)
        && reader.GetDataTypeName(ordinal) is not (nameof(OracleDbType.BinaryFloat) or nameof(OracleDbType.BinaryDouble));

    /// <summary>The driver writes 0.5 as .5.</summary>
    private static string TextOf(OracleDecimal number) => number.ToString() switch
    {
        ['.', ..] text => $"0{text}",
        ['-', '.', ..] text => $"-0{text[1..]}",
        var text => text,
    };
}
