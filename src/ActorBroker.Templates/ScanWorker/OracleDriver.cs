using System.Data.Common;
using ActorBroker.Connect;
using Oracle.ManagedDataAccess.Client;
using Oracle.ManagedDataAccess.Types;

namespace ScanWorker;

/// <summary>Reads Oracle 12c or later. A DATE has a time of day, and is published as a timestamp.</summary>
internal sealed class OracleDriver : ScanDriver
{
    private const int Whole = -1, FetchBytes = 1024 * 1024;

    public OracleDriver()
        : base(OracleClientFactory.Instance) => ParameterMarker = ':';

    /// <summary>By default the driver binds by position, reads no LONG value, and fetches each LOB in a round trip of its own.</summary>
    public override void Prepare(DbCommand command)
    {
        var oracle = (OracleCommand)command;
        (oracle.BindByName, oracle.InitialLONGFetchSize, oracle.InitialLOBFetchSize, oracle.FetchSize) = (true, Whole, Whole, FetchBytes);
    }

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
        var instant = reader.GetProviderSpecificValue(ordinal);
        var utc = instant is OracleTimeStampLTZ local ? local.ToUniversalTime() : ((OracleTimeStampTZ)instant).ToUniversalTime();
        return new DateTimeOffset(utc.Value.Ticks, TimeSpan.Zero);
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
                or OracleDbType.Double or OracleDbType.Decimal) => (OracleDbType.Decimal, new OracleDecimal($"{value}")),
            (_, var type) => (type, value),
        };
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
