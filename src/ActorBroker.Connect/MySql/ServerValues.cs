using System.Globalization;
using System.Net;
using MySqlConnector;

namespace ActorBroker.Connect.MySql;

/// <summary>Reads values for a comparison. The server prints each by its declared type, so a mistake in a <see cref="ColumnFormat"/> or in
/// the query of a snapshot is not repeated.</summary>
internal static class ServerValues
{
    public static string Expression(CatalogColumn column) => (MySqlDatabase.Quote(column.Row.Name), column.Type) switch
    {
        (var name, _) when column.FullType == "bit(1)" => $"ELT({name} + 1, 'f', 't')",
        (var name, "tinyint" or "smallint" or "mediumint" or "int" or "bigint" or "year" or "bit" or "decimal") =>
            $"CAST({name} * 1 AS CHAR)",
        (var name, "float" or "double") => $"CAST({name} AS DOUBLE)",

        // A zero date is in no time zone.
        (var name, "timestamp") => $"CONCAT(IFNULL(CAST(CONVERT_TZ({name}, @@time_zone, '+00:00') AS CHAR), CAST({name} AS CHAR)), '+00')",
        (var name, "date" or "datetime" or "time" or "uuid" or "inet4" or "inet6" or "enum" or "set") => $"CAST({name} AS CHAR)",
        (var name, "vector") => $"CAST({name} AS BINARY)",

        // A function would give a null for a result above max_allowed_packet.
        (var name, _) => name,
    };

    /// <summary>Floats and addresses have several spellings, and may be compared as text.</summary>
    public static string TextOf(MySqlDataReader reader, int place, CatalogColumn column) => (reader.GetValue(place), column.Type) switch
    {
        (byte[] bytes, _) => $"\\x{Convert.ToHexStringLower(bytes)}",
        (double number, "float") => ((float)number).ToString(CultureInfo.InvariantCulture),
        (double number, _) => number.ToString(CultureInfo.InvariantCulture),
        (string text, "inet6") when IPAddress.TryParse(text, out var address) => address.ToString(),
        (var text, _) => (string)text,
    };
}
