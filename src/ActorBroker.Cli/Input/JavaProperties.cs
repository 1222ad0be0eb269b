using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Client.Tokens;

namespace ActorBroker.Cli.Input;

/// <summary>Translates the security properties of Kafka's Java client to librdkafka's.</summary>
internal static partial class JavaProperties
{
    public const string Jaas = "sasl.jaas.config";
    private const string ExtensionPrefix = "extension_";

    private static readonly Dictionary<string, string> JaasNames = new()
    {
        ["username"] = "sasl.username",
        ["password"] = "sasl.password",
        ["clientId"] = TokenEndpoint.ClientIdName,
        ["clientSecret"] = TokenEndpoint.SecretName,
        ["scope"] = TokenEndpoint.ScopeName,
    };

    public static bool HasCredentials(Dictionary<string, string> settings) =>
        settings.ContainsKey("sasl.username") || settings.ContainsKey(TokenEndpoint.ClientIdName);

    /// <summary>Properties that the file has in librdkafka's form are kept.</summary>
    /// <exception cref="ArgumentException">A property has no translation. The message never has a secret.</exception>
    public static void Translate(Dictionary<string, string> settings)
    {
        var truststore = settings.GetValueOrDefault("ssl.truststore.location");
        if (truststore is not null && IsPem("ssl.truststore.type")) settings.TryAdd("ssl.ca.location", truststore);
        if (settings.TryGetValue("ssl.keystore.location", out var keystore) && IsPem("ssl.keystore.type"))
        {
            settings.TryAdd("ssl.certificate.location", keystore);
            settings.TryAdd("ssl.key.location", keystore);
        }

        Alias("sasl.oauthbearer.client.credentials.client.id", TokenEndpoint.ClientIdName);
        Alias("sasl.oauthbearer.client.credentials.client.secret", TokenEndpoint.SecretName);
        if (!settings.TryGetValue(Jaas, out var jaas) || settings.ContainsKey("sasl.username")) return;

        // Backslashes escape twice: in the properties file, and in JAAS's quotes.
        List<string> extensions = [];
        foreach (Match option in JaasOption().Matches(Unescaped(jaas)))
        {
            var (name, value) = (option.Groups["name"].Value, Unescaped(option.Groups["value"].Value));
            if (JaasNames.TryGetValue(name, out var translated)) settings.TryAdd(translated, value);
            if (name.StartsWith(ExtensionPrefix, StringComparison.Ordinal)) extensions.Add($"{name[ExtensionPrefix.Length..]}={value}");
        }

        if (extensions.Count > 0) settings.TryAdd(ClientSecurity.ExtensionsName, string.Join(',', extensions));
        if (truststore is not null && settings.ContainsKey("sasl.username") && !settings.ContainsKey("ssl.ca.location"))
        {
            throw new ArgumentException(
                "ssl.truststore.location is read only with ssl.truststore.type=PEM: " +
                "convert it with `keytool -list -rfc`, or set ssl.ca.location");
        }

        void Alias(string java, string name)
        {
            if (settings.TryGetValue(java, out var value)) settings.TryAdd(name, value);
        }

        bool IsPem(string name) => "PEM".Equals(settings.GetValueOrDefault(name), StringComparison.OrdinalIgnoreCase);
    }

    private static string Unescaped(string text) =>
        Escape().Replace(text, found => found.Length > 2 ? Regex.Unescape(found.Value) : found.Value[1..]);

    [GeneratedRegex(@"\\(u[0-9a-fA-F]{4}|.)")]
    private static partial Regex Escape();

    [GeneratedRegex("""\b(?<name>\w+)\s*=\s*("(?<value>([^"\\]|\\.)*)"|'(?<value>([^'\\]|\\.)*)'|(?<value>[^\s;]+))""")]
    private static partial Regex JaasOption();
}
