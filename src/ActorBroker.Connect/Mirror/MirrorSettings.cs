using System.IO.Enumeration;
using ActorBroker.Client;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Mirror;

/// <summary>The source cluster of a mirror, and the topics and groups to copy.</summary>
internal sealed class MirrorSettings(ConnectorContext context)
{
    private const string OAuth = "sasl.oauthbearer";
    private static readonly string[] AuthenticationTexts =
    [
        "security.protocol", "sasl.mechanism", "sasl.username", $"{OAuth}.token.endpoint.url", $"{OAuth}.client.id", $"{OAuth}.scope",
        $"{OAuth}.extensions", $"{OAuth}.token.parameters",
    ];

    private static readonly string[] AuthenticationSecrets = ["sasl.password", $"{OAuth}.client.secret"];
    private static readonly string[] AuthenticationFiles =
        ["ssl.ca.location", "ssl.certificate.location", "ssl.key.location", "https.ca.location"];

    private readonly IReadOnlyList<string> _topics = context.Settings.List("topics") is [_, ..] some ? some : ["*"];
    private readonly IReadOnlyList<string> _excluded = context.Settings.List("exclude");
    private readonly IReadOnlyList<string> _groups = context.Settings.List("groups") is [_, ..] some ? some : ["*"];

    public AdminOptions Source { get; } = SourceOf(context, "mirror");

    public Transforms Transforms { get; } = TransformsOf(context.Settings);

    public Func<string, string> Route => Transforms.Route;

    public bool SkipsGaps { get; } = context.Settings.Choice("gaps", "stop", "skip") == "skip";

    /// <summary>The interval at which topics, settings and groups are synchronized.</summary>
    public TimeSpan Interval { get; } = IntervalOf(context.Settings);

    public bool HasGroups => _groups is not ["off"];

    public static AdminOptions SourceOf(ConnectorContext context, string kind) =>
        new(context.Settings.List("from", "brokers of the other cluster, like old-1:9092,old-2:9092"))
        {
            ClientId = $"{kind}-{context.Name}",
            Clock = context.Clock,
            Security = SecurityOf(context.Settings),
        };

    public static TimeSpan IntervalOf(ConnectorSettings settings) =>
        settings.Duration("interval", TimeSpan.FromSeconds(5), TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1));

    public bool WantsGroup(string group) => Matches(_groups, group);

    public async Task<TopicDescription[]> TopicsAsync(BrokerAdmin source, CancellationToken ct) =>
        [.. (await source.ListTopicsAsync(ct: ct)).Where(
            topic => Matches(_topics, topic.Name)
                && !Matches([.. _excluded, InternalNames.Prefix + "*", context.Name + InternalNames.DeadLettersSuffix], topic.Name))];

    public IEnumerable<string> Unmatched(TopicDescription[] topics) =>
        _topics.Where(pattern => !topics.Any(topic => Matches([pattern], topic.Name)));

    private static Transforms TransformsOf(ConnectorSettings settings) =>
        new Transforms(settings) is { Filters: false, RoutesByField: false } transforms
            ? transforms
            : throw new ConnectorException("a mirror copies whole partitions with their groups' offsets, so it takes neither the setting "
                + "filter nor a route with {field:NAME}: select with the settings topics and exclude, or filter in a sink");

    private static bool Matches(IEnumerable<string> patterns, string name) =>
        patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false));

    private static ClientSecurity SecurityOf(ConnectorSettings settings)
    {
        var given = AuthenticationTexts.ToDictionary(name => name, name => settings.OptionalText(name) ?? "");

        foreach (var name in AuthenticationSecrets) given[name] = settings.MarkSecret(settings.OptionalText(name) ?? "");
        foreach (var name in AuthenticationFiles) given[name] = settings.OptionalSecretPath(name) ?? "";
        if (settings.OptionalText("https.ca.location") == "probe") given.Remove("https.ca.location");    // the system's CAs, not a file
        settings.Choice($"{OAuth}.method", "oidc");    // librdkafka requires it, so copied settings have it
        var security = ClientSecurity.Of(given);
        return security is { Mechanism: null, User.Length: > 0 }
            ? throw settings.Wrong("sasl.username", "needs security.protocol = sasl_ssl or sasl_plaintext")
            : security.Token is null && given[$"{OAuth}.client.id"].Length > 0
            ? throw settings.Wrong($"{OAuth}.client.id", "needs sasl.mechanism = OAUTHBEARER, and a security.protocol with SASL")
            : security;
    }
}
