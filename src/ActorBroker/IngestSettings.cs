using System.Collections.Frozen;
using ActorBroker.Messages;
using ActorBroker.Messages.Configuration;
using ActorBroker.Security.Access;
using ActorBroker.Storage;
using ActorBroker.Topics;

namespace ActorBroker;

/// <summary>One of broker.ingest.write-keys. Its name is public, and allows nothing but writing to its topics.</summary>
/// <param name="Topic">Null: it takes no tracking events.</param>
/// <param name="OtlpPrefix">Null: it takes no OTLP.</param>
/// <param name="Origins">As browsers send them, or <c>*</c>.</param>
internal sealed record WriteKey(
    string Name, string? Topic, string? OtlpPrefix, IReadOnlySet<string> Origins, long BytesPerSecond, bool StoresAddress)
{
    public const string Path = "broker.ingest.write-keys", AnyOrigin = "*";

    public bool Allows(string origin) => Origins.Contains(origin) || Origins.Contains(AnyOrigin);
}

/// <summary>broker.ingest.*, documented in reference.conf.</summary>
internal sealed record IngestSettings(
    string Host, int Port, int GrpcPort, bool UsesTls, int ConnectionsMax, int RequestBytesMax, long MemoryMax, string OtlpPrefix,
    IReadOnlyDictionary<string, WriteKey> WriteKeys)
{
    private const int UsualConnectionsMax = 10_000, KeyLengthMax = 100;

    public bool IsOn => Port >= 0 || GrpcPort >= 0;

    /// <exception cref="SettingsException">A setting cannot be used.</exception>
    public static IngestSettings Read(SettingsReader at)
    {
        var settings = new IngestSettings(
            at.Text("host"), at.Count("port", -1, 65535), at.Count("grpc-port", -1, 65535), at.Flag("tls"),
            at.Text("connections-max") == "auto"
                ? Math.Min(UsualConnectionsMax, (OpenFileLimit.Allowed / 4) ?? int.MaxValue)
                : at.Count("connections-max", 1, 1_000_000),
            (int)at.Bytes("request-bytes-max", ByteSizes.MiB, 256 * ByteSizes.MiB),
            at.Bytes("memory-max", 16 * ByteSizes.MiB, 1024L * ByteSizes.GiB),
            ReadTopic(at, "otlp-prefix", ".metrics") ?? throw at.Wrong("otlp-prefix", "is empty. Name one, such as otel."),
            at.Named("write-keys").Select(key => ReadKey(key.Name, key.At)).ToDictionary(key => key.Name));
        return settings.Port > 0 && settings.Port == settings.GrpcPort
            ? throw at.Wrong("grpc-port", "is also broker.ingest.port. gRPC needs a port of its own, usually 4317.")
            : settings;
    }

    private static WriteKey ReadKey(string name, SettingsReader at)
    {
        var path = $"{WriteKey.Path}.{name}";
        if (name.Length is 0 or > KeyLengthMax || !name.All(each => char.IsAsciiLetterOrDigit(each) || each is '-' or '_'))
        {
            throw new SettingsException(WriteKey.Path, $"{path} is not a valid key. Use up to {KeyLengthMax} letters, digits, - and _.");
        }

        var (topic, prefix) = (ReadTopic(at, "topic", InternalNames.RejectedSuffix), ReadTopic(at, "otlp-prefix", ".metrics"));
        if (topic is null && prefix is null)
        {
            throw new SettingsException(path, $"{path} allows nothing. Give it a topic for tracking events, or an otlp-prefix.");
        }

        // One origin may be given without brackets, as with --set.
        var origins = at.OptionalText("origins") is { } one ? [one] : at.List("origins");
        return new(
            name, topic, prefix, origins.Select(origin => ReadOrigin(path, origin)).ToFrozenSet(),
            at.Bytes("bytes-per-second", ByteSizes.KiB, 100L * ByteSizes.GiB), at.Flag("store-address"));
    }

    /// <param name="suffix">The longest that is appended to the name.</param>
    private static string? ReadTopic(SettingsReader at, string setting, string suffix)
    {
        if (at.OptionalText(setting) is not { } name) return null;
        if ((TopicNames.Validate(name) ?? TopicNames.Validate(name + suffix)) is { } problem)
        {
            throw at.Wrong(setting, $"cannot be used: {problem}");
        }

        var isReserved = ReservedNames.Has(ResourceKind.Topic, name) || ReservedNames.Has(ResourceKind.Topic, name + suffix);
        return isReserved || TopicNames.IsInternal(name) ? throw at.Wrong(setting, "names an internal topic. Use another one.") : name;
    }

    private static string ReadOrigin(string path, string text)
    {
        if (text == WriteKey.AnyOrigin) return text;

        // Apps with a web view have schemes of their own, such as capacitor://localhost.
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url) || url is not { Host: [_, ..], PathAndQuery: "/", UserInfo: "" }
            || text.Contains('*', StringComparison.Ordinal))
        {
            throw new SettingsException(
                $"{path}.origins",
                $"{path}.origins has {text}, which is not an origin. Write each like \"https://shop.example\", without a path or a "
                    + "wildcard, or write \"*\" for all.");
        }

        var host = url.HostNameType == UriHostNameType.Dns ? url.IdnHost : url.Host;
        return url.IsDefaultPort ? $"{url.Scheme}://{host}" : $"{url.Scheme}://{host}:{url.Port}";
    }
}
