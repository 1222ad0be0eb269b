using ActorBroker.Client;
using ActorBroker.Client.Tokens;

namespace ActorBroker.Cli.Input;

/// <summary>Reads a librdkafka properties file, so that one file serves this tool, kcat and others, and no password appears on a command
/// line.</summary>
internal static class ClientConfigFile
{
    /// <summary>The property of Confluent's registry clients that chooses their token.</summary>
    public const string BearerSource = "bearer.auth.credentials.source";

    private const string Variable = "ACTORBROKER_CLIENT_CONFIG";

    private const string Brokers = "bootstrap.servers";

    private static readonly string[] TlsFiles = ["ssl.ca.location", "ssl.certificate.location", "ssl.key.location"];

    /// <summary>The properties that the tool reads. The CRL locations are not read, but are listed so that they are not reported as
    /// misspellings of the CA locations.</summary>
    private static readonly string[] Known =
    [
        Brokers, JavaProperties.Jaas, .. TlsFiles, "security.protocol", "sasl.mechanism", "sasl.mechanisms", "sasl.username",
        "sasl.password", "ssl.truststore.location", "ssl.truststore.type", "ssl.keystore.location", "ssl.keystore.type", "ssl.crl.location",
        "schema.registry.url", "schema.registry.ssl.ca.location", "schema.registry.ssl.crl.location", "basic.auth.user.info",
        "schema.registry.basic.auth.user.info", BearerSource, ClientSecurity.ExtensionsName, .. TokenEndpoint.Names,
    ];

    /// <param name="path">Null for the file that the environment names, if any.</param>
    /// <param name="warnings">Receives warnings about misspelled properties. Other unknown ones are assumed to be for other
    /// programs.</param>
    /// <exception cref="CliException">The file cannot be read, or is inconsistent.</exception>
    /// <returns>The security settings, and the bootstrap servers if the file has them.</returns>
    public static (ClientSecurity Security, string? Brokers) Read(string? path, TextWriter? warnings = null)
    {
        path ??= Environment.GetEnvironmentVariable(Variable);
        if (string.IsNullOrEmpty(path))
        {
            return (ClientSecurity.None, null);
        }

        Dictionary<string, string> settings = [];
        try
        {
            settings = Properties(path);
            foreach (var name in settings.Keys)
            {
                if (NameSuggestions.Correct(name, Known) is { } suggestion && suggestion != name)
                {
                    warnings?.WriteLine($"warning: {path}: {name} is ignored. Did you mean {suggestion}?");
                }
            }

            var security = ClientSecurity.Of(settings, FileTokenOf(settings));
            if (security.UsesTls && TlsFiles.FirstOrDefault(name => IsMissing(settings, name)) is { } missing)
            {
                throw new CliException($"{path}: {missing}={settings[missing]}: no such file in the working directory, or beside this one");
            }

            return (security, settings.GetValueOrDefault(Brokers));
        }
        catch (Exception cause) when (cause is ArgumentException or IOException or UnauthorizedAccessException)
        {
            var hint = settings.ContainsKey(JavaProperties.Jaas) && !JavaProperties.HasCredentials(settings)
                ? ". Java's sasl.jaas.config is not read beyond its options username and password, or clientId and clientSecret"
                : "";
            throw new CliException($"{path}: {cause.Message}{hint}");
        }
    }

    /// <summary>The file's properties, with those of Kafka's Java client translated; none if there is no file.</summary>
    public static Dictionary<string, string> Properties(string? path)
    {
        path ??= Environment.GetEnvironmentVariable(Variable);
        var (settings, lines) = (new Dictionary<string, string>(), string.IsNullOrEmpty(path) ? [] : File.ReadAllLines(path));
        for (var at = 0; at < lines.Length; at++)
        {
            if (lines[at].Trim() is not [not ('#' or '!'), ..] line) continue;
            var equals = line.AsSpan().IndexOfAny('=', ':');
            if (equals <= 0) throw new CliException($"{path}: line {at + 1} is not NAME=VALUE");    // not quoted: may hold a password
            var (name, value) = (line[..equals].Trim(), line[(equals + 1)..].Trim());

            // In Java, a trailing backslash continues the line. Only these two properties are continued, because a password in a librdkafka
            // file may end with a backslash.
            while (name is JavaProperties.Jaas or Brokers && value.EndsWith('\\') && ++at < lines.Length)
            {
                value = value[..^1] + lines[at].Trim();
            }

            settings[name] = value;
        }

        JavaProperties.Translate(settings);
        string[] files = [.. TlsFiles, "schema.registry.ssl.ca.location", TokenEndpoint.AuthoritiesName];
        foreach (var name in files.Where(name => IsMissing(settings, name)))
        {
            // Like librdkafka, the tool looks in the working directory first. The file is not there, so try the config file's directory.
            if (Path.Combine(Path.GetDirectoryName(Path.GetFullPath(path!))!, settings[name]) is var beside && File.Exists(beside))
            {
                settings[name] = beside;
            }
        }

        return settings;
    }

    private static bool IsMissing(Dictionary<string, string> settings, string name) =>
        settings.GetValueOrDefault(name) is [_, ..] file && !File.Exists(file);

    /// <summary>As in Kafka's Java client (KIP-768), the endpoint may be a file. It is read for each authentication, because an external
    /// process replaces the token before it expires.</summary>
    private static Func<CancellationToken, Task<string>>? FileTokenOf(Dictionary<string, string> settings) =>
        (settings.GetValueOrDefault("sasl.mechanism") ?? settings.GetValueOrDefault("sasl.mechanisms")) != ClientSecurity.Bearer
            || !Uri.TryCreate(settings.GetValueOrDefault(TokenEndpoint.UrlName), UriKind.Absolute, out var address) || !address.IsFile
            ? null
        : File.Exists(address.LocalPath) ? async cancel => (await File.ReadAllTextAsync(address.LocalPath, cancel)).Trim()
        : throw new ArgumentException($"{TokenEndpoint.UrlName}: there is no file {address.LocalPath} with a token");
}
