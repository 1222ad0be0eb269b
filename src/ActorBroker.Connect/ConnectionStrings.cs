using System.Data.Common;

namespace ActorBroker.Connect;

internal static class ConnectionStrings
{
    /// <summary>Splits a setting that holds a connection string, and then resolves its secrets, because a password may contain semicolons
    /// and quotes. The whole string can be a secret too.</summary>
    /// <param name="prefix">Names the driver in front of the string, such as <c>mysql:</c>, or is empty.</param>
    /// <exception cref="ArgumentException">It is no connection string. The message may quote a password.</exception>
    public static IEnumerable<(string Keyword, string Value)> PartsOf(ConnectorSettings settings, string setting, string prefix = "")
    {
        var given = WithoutPrefix(settings.Unresolved(setting));
        var text = given.StartsWith('{') ? WithoutPrefix(settings.Resolve(given)) : given;
        var parts = new DbConnectionStringBuilder { ConnectionString = text };
        return parts.Keys.Cast<string>().Select(keyword => (keyword, settings.Resolve((string)parts[keyword])));

        string WithoutPrefix(string value) => value.StartsWith(prefix, StringComparison.Ordinal) ? value[prefix.Length..] : value;
    }
}
