using System.Globalization;
using System.Net;
using ActorBroker.Messages.Configuration;
using Akka.Configuration;

namespace ActorBroker.Membership;

/// <summary>broker.discovery.*: the identity of a node in a set of hosts named <c>Prefix-0.Domain</c>, <c>Prefix-1.Domain</c> and so on,
/// such as the pods of a StatefulSet.</summary>
internal sealed record Discovery(string Prefix, int Ordinal, string Domain, int SeedCount)
{
    /// <summary>The first seed cannot tell a first start from the loss of its disk, so it needs another node to confirm that there is no
    /// cluster: Akka keeps it from becoming a full member until then, and <see cref="NodeAdmission"/> asks that node.</summary>
    public bool NeedsSecondNode => SeedCount > 1;

    /// <returns>Null: discovery is off.</returns>
    /// <exception cref="SettingsException">The domain or the host name cannot be used.</exception>
    public static Discovery? Read(Config config)
    {
        var at = new SettingsReader(config, "broker.discovery");
        if (!config.HasPath("broker.discovery") || at.OptionalText("domain") is not { } domain)
        {
            return null;
        }

        if (Uri.CheckHostName(domain) != UriHostNameType.Dns)
        {
            throw at.Wrong("domain", "is not a DNS name, such as kafka-nodes.default.svc.cluster.local.");
        }

        var name = (at.OptionalText("host-name") ?? Dns.GetHostName()).Split('.')[0];
        var dash = name.LastIndexOf('-');
        if (dash <= 0 || Uri.CheckHostName(name) != UriHostNameType.Dns || name[(dash + 1)..] is ['0', _, ..]
            || !int.TryParse(name.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var ordinal))
        {
            throw at.Wrong("domain", $"needs a host name that ends in the node's ID, such as kafka-0, but this host is '{name}'. "
                + "Rename it, or set broker.discovery.host-name.");
        }

        return new Discovery(name[..dash], ordinal, domain, at.Count("seed-count", 1, 9));
    }

    /// <summary>The settings that follow from the name. Names are resolved for each connection, so addresses may change.</summary>
    public string ToHocon(string systemName, int akkaPort)
    {
        var seeds = Enumerable.Range(0, SeedCount).Select(seed => $"\"akka.tcp://{systemName}@{HostOf(seed)}:{akkaPort}\"");
        return $"""
            broker.node-id = {Ordinal}
            broker.kafka.advertised-host = "{HostOf(Ordinal)}"
            akka.remote.dot-netty.tcp.public-hostname = "{HostOf(Ordinal)}"
            akka.cluster.seed-nodes = [{string.Join(", ", seeds)}]
            """;
    }

    private string HostOf(int ordinal) => $"{Prefix}-{ordinal}.{Domain}".ToLowerInvariant();
}
