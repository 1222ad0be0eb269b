using ActorBroker.Client;

namespace ActorBroker.Cli.Input;

/// <summary>A file of <c>name=value</c> lines, as kcat and other programs with librdkafka read it: one file does for all of them, and no password stands on a command line.</summary>
internal static class ClientConfigFile
{
    private const string Variable = "ACTORBROKER_CLIENT_CONFIG";

    private const string Brokers = "bootstrap.servers";

    /// <summary>As Kafka's own client has it (KIP-768).</summary>
    private const string TokenAddress = "sasl.oauthbearer.token.endpoint.url";

    /// <param name="path">Null: the file that the environment names, if it does.</param>
    /// <exception cref="CliException">The file cannot be read, or says what does not fit together.</exception>
    /// <returns>Also where brokers are; null: the file does not say.</returns>
    public static (ClientSecurity Security, string? Brokers) Read(string? path)
    {
        path ??= Environment.GetEnvironmentVariable(Variable);
        if (string.IsNullOrEmpty(path))
        {
            return (ClientSecurity.None, null);
        }

        Dictionary<string, string> settings = [];
        try
        {
            foreach (var line in File.ReadLines(path).Select(line => line.Trim()).Where(line => line.Length > 0 && line[0] != '#'))
            {
                var equals = line.IndexOf('=', StringComparison.Ordinal);
                if (equals <= 0) throw new CliException($"{path}: a line is not NAME=VALUE");    // it may hold a password
                settings[line[..equals].Trim()] = line[(equals + 1)..].Trim();
            }

            return (ClientSecurity.Of(settings, TokenOf(settings)), settings.GetValueOrDefault(Brokers));
        }
        catch (Exception cause) when (cause is ArgumentException or IOException or UnauthorizedAccessException)
        {
            var hint = settings.ContainsKey("sasl.jaas.config")
                ? ". Java's sasl.jaas.config is not read: use librdkafka's sasl.username, sasl.password and ssl.ca.location"
                : "";
            throw new CliException($"{path}: {cause.Message}{hint}");
        }
    }

    /// <summary>Read for each login: whoever gets tokens writes a new one there before the old one ends.</summary>
    private static Func<CancellationToken, Task<string>>? TokenOf(Dictionary<string, string> settings) =>
        (settings.GetValueOrDefault("sasl.mechanism") ?? settings.GetValueOrDefault("sasl.mechanisms")) != "OAUTHBEARER" ? null
        : Uri.TryCreate(settings.GetValueOrDefault(TokenAddress), UriKind.Absolute, out var address) && address.IsFile && File.Exists(address.LocalPath)
            ? async cancel => (await File.ReadAllTextAsync(address.LocalPath, cancel)).Trim()
            : throw new ArgumentException($"authentication with OAUTHBEARER needs a file with a token: {TokenAddress}=file:///PATH");
}
