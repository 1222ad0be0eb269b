using System.Data.Common;
using System.Text.RegularExpressions;

namespace ActorBroker.Connect;

/// <summary>Reads the settings that hold an ADO.NET connection string, and keeps their secrets out of the status and the errors.</summary>
internal static partial class ConnectionStrings
{
    /// <summary>Reads the address of a server whose driver is built in.</summary>
    /// <param name="prefix">Names the driver in front of the string, such as <c>mysql:</c>, or is empty.</param>
    /// <param name="kind">Such as "an Npgsql connection string".</param>
    /// <param name="files">The keywords that name a file, which must be in the secrets folder.</param>
    public static T OfServer<T>(ConnectorSettings settings, string setting, string prefix, string kind, string[] files)
        where T : DbConnectionStringBuilder, new()
    {
        var example = $"{prefix}Host=db;Database=shop;Username=me;Password={{env:CONNECT_PASSWORD}}";
        var refusal = $"the setting {setting} is not {kind}, like '{example}'";
        settings.Text(setting, $"the database, like '{example}'");
        var address = new T();
        Fill(address, settings, setting, prefix, _ => refusal);
        if (address["Host"] is not string { Length: > 0 }) throw new ConnectorException(refusal);
        foreach (var keyword in files)
        {
            if (address[keyword] is string { Length: > 0 } file) address[keyword] = settings.SecretPath(file);
        }

        return address;
    }

    /// <summary>Splits the setting, and then resolves its secrets, because a password may contain semicolons and quotes. The whole string
    /// can be a secret too.</summary>
    /// <param name="refusalAt">Words the error for a keyword, or for null if it is no connection string. The driver's own message may quote
    /// a password.</param>
    public static void Fill(
        DbConnectionStringBuilder address, ConnectorSettings settings, string setting, string prefix, Func<string?, string> refusalAt)
    {
        var given = WithoutPrefix(settings.Unresolved(setting));
        var text = given.StartsWith('{') ? WithoutPrefix(settings.Resolve(given)) : given;
        string? current = null;
        try
        {
            var parts = new DbConnectionStringBuilder { ConnectionString = text };
            foreach (string keyword in parts.Keys)
            {
                current = keyword;
                var value = settings.Resolve((string)parts[keyword]);
                address[keyword] = SecretKeyword().IsMatch(keyword) ? settings.MarkSecret(value) : value;
            }
        }
        catch (Exception cause) when (cause is not ConnectorException)
        {
            throw new ConnectorException(refusalAt(current));
        }

        string WithoutPrefix(string value) => value.StartsWith(prefix, StringComparison.Ordinal) ? value[prefix.Length..] : value;
    }

    [GeneratedRegex("password|pwd|psw|secret|token", RegexOptions.IgnoreCase)]
    private static partial Regex SecretKeyword();
}
