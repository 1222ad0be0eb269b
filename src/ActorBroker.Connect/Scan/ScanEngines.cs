using System.Data.Common;
using System.Text.RegularExpressions;

namespace ActorBroker.Connect.Scan;

/// <summary>Chooses the engine by the prefix of the setting <c>from</c>.</summary>
internal static partial class ScanEngines
{
    public const string Setting = "from";
    private const string MetadataPooling = "Metadata Pooling";

    /// <param name="drivers">By their prefixes.</param>
    public static ScanEngine Of(ConnectorContext context, IReadOnlyDictionary<string, ScanDriver> drivers)
    {
        var from = context.Settings.Text(
            Setting, "the database: sqlite:FILE, PostgreSQL's like 'Host=db;Database=shop;Username=me', or that after mysql: or mariadb:");
        var prefix = Prefix().Match(from).Groups[1].Value;
        var ignoresHiddenRows = context.Settings.Choice("hidden-rows", "alarm", "ignore") == "ignore";
        return prefix switch
        {
            _ when drivers.TryGetValue(prefix, out var driver) =>
                new DriverEngine(driver, AddressOf(context.Settings, $"{prefix}:", driver.Factory), ignoresHiddenRows),
            "" => new PostgresEngine(context, ignoresHiddenRows),
            "mysql" or "mariadb" => new MySqlEngine(context, $"{prefix}:"),
            "sqlite" => new SqliteEngine(context.Settings.AllowedPath(from["sqlite:".Length..])),
            _ => throw new ConnectorException(
                $"this worker has no driver for {prefix}:, only for {string.Join(", ", drivers.Keys.Order().Select(each => $"{each}:")
                    .Concat(["sqlite:", "mysql:", "mariadb:"]))} and PostgreSQL, whose connection string has no prefix. "
                + "For any other database, create a worker with `dotnet new actorbroker-scan-worker`, and name its group with --group"),
        };
    }

    public static bool IsPrefix(string text) => Prefix().Match($"{text}:").Length == text.Length + 1;

    /// <summary>A PostgreSQL URL has no prefix: its driver explains what it takes instead.</summary>
    [GeneratedRegex("^([a-z0-9-]{1,40}):(?!//)")]
    private static partial Regex Prefix();

    private static string AddressOf(ConnectorSettings settings, string prefix, DbProviderFactory factory)
    {
        var address = factory.CreateConnectionStringBuilder() ?? [];
        ConnectionStrings.Fill(address, settings, Setting, prefix, keyword => keyword is null
            ? $"the setting {Setting} is not a connection string, like '{prefix}Data Source=db;User Id=me;Password=…'"
            : $"the setting {Setting} has a keyword or a value that the driver of {prefix} refuses, at '{keyword}'");
        DisablePooling(address);

        // Oracle's driver would remember the columns of a statement, by which a scan notices DDL.
        if (address.ContainsKey(MetadataPooling)) address[MetadataPooling] = "false";
        return address.ConnectionString;
    }

    /// <summary>A pool would keep connections open after the connector has stopped, and return a broken one for the next attempt.</summary>
    private static void DisablePooling(DbConnectionStringBuilder address)
    {
        try
        {
            address["Pooling"] = "false";
        }
        catch (Exception cause) when (cause is ArgumentException or KeyNotFoundException)
        {
            // This driver has no pool.
        }
    }
}
