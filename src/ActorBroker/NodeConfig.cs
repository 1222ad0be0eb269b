using System.Globalization;
using System.Reflection;
using ActorBroker.Configuration;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Messages.Configuration;
using ActorBroker.Security.Tls;
using ActorBroker.Sessions.Transport;
using ActorBroker.Storage;
using ActorBroker.Versions;
using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ActorBroker;

/// <summary>Builds a node's configuration from, in order of precedence: its options, its file, the broker's defaults and Akka's.</summary>
internal static class NodeConfig
{
    /// <summary>All members of an Akka cluster must have the same system name.</summary>
    public const string SystemName = "ActorBroker";

    private const string Embedded = """
        broker { data-dir = "", kafka.port = 0, http.port = -1, events.enabled = off, cluster { auto-finalize = on, trash-retention = 0s } }
        akka { loglevel = WARNING, cluster { leader-actions-interval = 20ms, periodic-tasks-initial-delay = 20ms } }
        akka.remote.dot-netty.tcp { port = 0, server-socket-worker-pool.pool-size-max = 1, client-socket-worker-pool.pool-size-max = 1 }
        """;

    /// <summary>Environment variables for containers and services. Any file overrides them.</summary>
    private const string EnvironmentSettings = """
        broker { data-dir = ${?ACTORBROKER_DATA}, kafka.host = ${?ACTORBROKER_HOST}, http.host = ${?ACTORBROKER_HOST} }
        broker.ingest.host = ${?ACTORBROKER_HOST}
        broker.security.unsecured-ports = ${?ACTORBROKER_UNSECURED_PORTS}
        akka.remote.dot-netty.tcp.hostname = ${?ACTORBROKER_HOST}
        """;

    /// <summary>reference.conf.</summary>
    public static readonly Config Defaults = Reference();
    private static readonly Config EmbeddedDefaults = ConfigurationFactory.ParseString(Embedded).WithFallback(Defaults);
    private static readonly KnownSettings Known = new(Defaults, ServerProperties.EquivalentOf);

    /// <exception cref="NodeStartException">The configuration is not valid HOCON, or has an unknown setting; the message says
    /// where.</exception>
    public static Config Build(BrokerNodeOptions options)
    {
        var defaults = options.IsEmbedded ? EmbeddedDefaults : Defaults;
        var config = Override(defaults, options);
        try
        {
            if (Discovery.Read(config) is not { } discovery)
            {
                return config;
            }

            var akkaPort = new SettingsReader(config, "akka.remote.dot-netty.tcp").Count("port", 1, 65535);
            var derived = Parse(new HoconSource("discovery", discovery.ToHocon(SystemName, akkaPort)));
            return Override(derived.Config.WithFallback(defaults), options);
        }
        catch (SettingsException cause)
        {
            throw InvalidSettingError(cause, options);
        }
    }

    private static Config Override(Config config, BrokerNodeOptions options)
    {
        foreach (var document in Read(options))
        {
            Known.Check(document, isAlone: !options.IsEmbedded);
            config = document.Config.WithFallback(config);
        }

        return config;
    }

    /// <summary>Those of <see cref="BrokerRelease.NewSettings"/> that the user has set, even to their defaults.</summary>
    public static string[] NewSettingsIn(BrokerNodeOptions options) =>
        [.. ReadGiven(options).SelectMany(document => options.Release.NewSettings.Where(document.Config.HasPath))];

    /// <summary>Builds the error for an invalid setting, with its source location.</summary>
    public static NodeStartException InvalidSettingError(SettingsException cause, BrokerNodeOptions options)
    {
        var place = Read(options).LastOrDefault(document => document.Config.HasPath(cause.Key))?.LocationOf(cause.Key.Split('.'));
        return new NodeStartException(place is null ? cause.Message : $"{place}: {cause.Message}", cause);
    }

    /// <summary>Appends the last known peers to the seeds, and adds the Akka role that carries the node ID.</summary>
    /// <param name="folder">The ID of the node's data directory, which is a role too.</param>
    public static Config WithPeers(Config config, NodeId node, IReadOnlyList<(NodeId Node, string Address)> peers, Guid folder = default)
    {
        var tcp = config.GetConfig("akka.remote.dot-netty.tcp");
        var host = tcp.GetString("public-hostname", "") is { Length: > 0 } shown ? shown : tcp.GetString("hostname", "");
        var port = tcp.GetInt("public-port") is > 0 and var publicPort ? publicPort : tcp.GetInt("port");
        if (HostAddress.IsAny(host))
        {
            host = HostAddress.Dialable(host);    // it is advertised to other nodes
        }

        // Akka has one transport, and fails in a tight loop on an address with the other scheme (akka.tcp or akka.ssl.tcp), such as one
        // that was stored before TLS was enabled.
        var (protocol, transport) = tcp.GetBoolean("enable-ssl") ? ("akka.ssl.tcp", AkkaTlsTransport.Setting) : ("akka.tcp", "");
        string Dialable(string address) => Address.Parse(address).WithProtocol(protocol).ToString();
        var self = port > 0 && host.Length > 0 ? new Address(protocol, SystemName, host, port).ToString() : null;
        var configuredSeeds = config.GetStringList("akka.cluster.seed-nodes").Select(Dialable);
        var knownPeers = peers.Select(peer => (peer.Node, Dialable(peer.Address)));
        var seeds = PeersFile.Seeds([.. configuredSeeds], [.. knownPeers], node, self);
        var shownHost = Quote(host);
        // Only the first seed may form a cluster, so it waits longer for an existing one. The other nodes retry their join quickly.
        var timeout = seeds.Count > 0 && seeds[0] != self && !config.HasPath("akka.cluster.seed-node-timeout")
            ? "\nakka.cluster.seed-node-timeout = 1s"
            : "";
        var minMembers = peers.Count == 0 && Discovery.Read(config) is { NeedsSecondNode: true }
            ? "\nakka.cluster.min-nr-of-members = 2"
            : "";
        var whole = ConfigurationFactory.ParseString(
            $"akka.remote.dot-netty.tcp.public-hostname = {shownHost}\n{NodeGuardianStrategy.Setting}\n"
            + $"akka.cluster {{ roles = [broker, {ClusterMembersActor.RolePrefix}{node}, "
            + $"{ClusterMembersActor.FolderRolePrefix}{folder:N}, {ClusterMembersActor.VersionRolePrefix}{BrokerRelease.Current.Version}], "
            + $"seed-nodes = [{string.Join(", ", seeds.Select(Quote))}] }}{timeout}{minMembers}\n{transport}").WithFallback(config);
        return new Config(new HoconRoot(whole.Root));    // flattened, because Akka searches every fallback layer for each section
    }

    /// <summary>All configuration sources, in ascending precedence.</summary>
    private static IEnumerable<HoconDocument> Read(BrokerNodeOptions options) =>
        options.IsEmbedded ? ReadGiven(options) : ReadGiven(options).Prepend(Parse(new HoconSource("environment", EnvironmentSettings)));

    /// <summary>The sources in which the user names settings.</summary>
    private static IEnumerable<HoconDocument> ReadGiven(BrokerNodeOptions options)
    {
        if (options.ConfigFile is { } file)
        {
            yield return ReadFile(OrStartError(() => HoconSource.Read(file, file)), isAlone: !options.IsEmbedded);
        }

        yield return Parse(new HoconSource("configuration", options.Config ?? ""));
        foreach (var setting in options.Set)
        {
            var at = setting.IndexOf('=', StringComparison.Ordinal);
            if (at <= 0)
            {
                throw new NodeStartException($"--set {setting}: a setting is given as path=value");
            }

            // The shell strips quotes, so quote any value that is not a list, section, substitution or quoted string.
            var value = setting[(at + 1)..].Trim();
            yield return Parse(
                new HoconSource("--set", $"{setting[..at]} = {(value is ['[' or '{' or '"' or '$', ..] ? value : Quote(value))}"));
        }

        foreach (var (name, key, value) in ExplicitSettings(options))
        {
            yield return Parse(new HoconSource(name, $"{key} = {value}"));
        }
    }

    private static HoconDocument Parse(HoconSource source) => OrStartError(() => new HoconDocument(source, Defaults));

    private static T OrStartError<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (HoconException broken)
        {
            throw new NodeStartException(broken.Message, broken.InnerException);
        }
    }

    /// <summary>If the file is invalid and looks like Kafka's <c>server.properties</c>, the error names the equivalent settings.</summary>
    private static HoconDocument ReadFile(HoconSource file, bool isAlone)
    {
        try
        {
            var document = Parse(file);
            Known.Check(document, isAlone);
            return document;
        }
        catch (NodeStartException) when (ServerProperties.Explain(file) is { } equivalents)
        {
            throw new NodeStartException(equivalents);
        }
    }

    /// <param name="options">Named as on the command line of the node's program.</param>
    private static IEnumerable<(string Name, string Key, string Value)> ExplicitSettings(BrokerNodeOptions options)
    {
        (string Name, string Key, object? Value)[] values =
        [
            ("--node-id", "broker.node-id", options.NodeId),
            ("--kafka-port", "broker.kafka.port", options.KafkaPort),
            ("--http-port", "broker.http.port", options.HttpPort),
            ("--data", "broker.data-dir", options.DataFolder),
            ("--akka-port", "akka.remote.dot-netty.tcp.port", options.AkkaPort),
        ];
        var given = values.Where(each => each.Value is not null)
            .Select(each => (each.Name, each.Key, Quote(Convert.ToString(each.Value, CultureInfo.InvariantCulture)!)));
        return options.Seeds.Count == 0
            ? given
            : given.Append(("--seed", "akka.cluster.seed-nodes", $"[{string.Join(", ", options.Seeds.Select(Quote))}]"));
    }

    private static string Quote(string text) =>
        '"' + text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal) + '"';

    private static Config Reference()
    {
        using var stream = Assembly.GetExecutingAssembly().GetManifestResourceStream("ActorBroker.reference.conf")
            ?? throw new InvariantException("reference.conf is in the assembly");
        using var reader = new StreamReader(stream);
        return ConfigurationFactory.ParseString(reader.ReadToEnd());
    }
}
