using System.CommandLine;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Connectors;
using ActorBroker.Cli.Input;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Client.Links;
using ActorBroker.Client.Tokens;

namespace ActorBroker.Cli.Migration;

/// <summary><c>migrate</c>, and what its subcommands share. A link is a connector of the kind <c>link</c>, which copies another cluster's
/// topics at their original offsets. The copies refuse producers until they are promoted.</summary>
internal static class MigrateCommand
{
    public const string Kind = "link";
    public const string SchemasTopic = "_schemas";
    public const string NoSuchTopic = "the source has no such topic that is not excluded and that this user may describe";

    public static readonly Option<string> Name = new("--name")
    {
        Description = "Name of the link.",
        Recursive = true,
        DefaultValueFactory = _ => Kind,
    };

    public static readonly Option<string> From = new("--from") { Description = "Bootstrap servers of the source.", Required = true };
    public static readonly Option<string?> Topics = OptionFactory.Text("--topics", "Only these topics. Default: all.", "NAME,PREFIX*");
    public static readonly Option<string?> Exclude = OptionFactory.Text("--exclude", "Topics to leave out.", "NAME,PREFIX*");
    public static readonly Option<string?> SourceConfig = OptionFactory.Text(
        "--source-config", "TLS and SASL settings for the source, as for -F.", "FILE");

    public static Command Create(CliIo io) =>
        new("migrate", "Copy another cluster into this one at the same offsets, to migrate or to keep a standby.")
        {
            Name,
            ConnectorAdmin.Group,
            MigratePlanCommand.Create(io),
            MigrateStartCommand.Create(io),
            MigrateStatusCommand.Create(io),
            MigratePromoteCommand.Create(io),
        };

    /// <summary>This cluster's credentials are never sent to the source.</summary>
    public static BrokerAdmin ConnectToSource(CommandContext context, string servers) => new(context.Admin.Options with
    {
        ContactPoints = BootstrapAddresses.Parse(servers),
        Security = ClientConfigFile.Read(context.Get(SourceConfig) ?? "").Security,
        WaitsForBrokers = true,
    });

    /// <summary>Throws if the target cluster is not ActorBroker. Call it first, so that the topics that store connectors are not created in
    /// such a cluster.</summary>
    public static async Task RequireActorBrokerAsync(CommandContext context)
    {
        var settings = await MigrationObstacles.NodeSettingsAsync(context.Admin, context.Cancellation);
        if (settings.Count > 0 && !settings.ContainsKey("broker.drain"))
        {
            throw new CliException("--bootstrap names a cluster that is not ActorBroker, and only ActorBroker can be the target of a link. "
                + "To copy back to Kafka, run `actorbroker connect mirror` there: see \"Going back to Kafka\" in the manual");
        }
    }

    /// <summary>The link settings that correspond to <see cref="SourceConfig"/>.</summary>
    public static Dictionary<string, string?> SourceSettings(CommandContext context)
    {
        if (context.Get(SourceConfig) is not { } file) return [];
        var (security, properties) = (ClientConfigFile.Read(file).Security, ClientConfigFile.Properties(file));
        string[] oauth = security.Mechanism == ClientSecurity.Bearer ? [.. TokenEndpoint.Names, ClientSecurity.ExtensionsName] : [];
        return new(oauth.ToDictionary(name => name, properties.GetValueOrDefault))
        {
            ["security.protocol"] = (security.Mechanism is null ? "" : "sasl_") + (security.UsesTls ? "ssl" : "plaintext"),
            ["sasl.mechanism"] = security.Mechanism,
            ["sasl.username"] = security.Mechanism is null or ClientSecurity.Bearer ? null : security.User,
            ["sasl.password"] = security.Mechanism is null or ClientSecurity.Bearer ? null : security.Password,
            ["ssl.ca.location"] = security.Authorities,
            ["ssl.certificate.location"] = security.Certificate,
            ["ssl.key.location"] = security.CertificateKey,
        };
    }

    /// <summary>The names and patterns of <see cref="Topics"/> that select nothing, and so are probably misspelt.</summary>
    public static IEnumerable<string> Unmatched(IEnumerable<string> patterns, IEnumerable<string> topics) =>
        patterns.Where(pattern => pattern != "*" && !topics.Any(topic => LinkOptions.Matches([pattern], topic)));

    public static string[] ListOf(string? text, params string[] byDefault) =>
        text?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) is [_, ..] items ? items : byDefault;

    public static async Task<ConnectorDescription?> FindAsync(CommandContext context, ConnectorAdmin admin) =>
        (await admin.Catalog.ListAsync(ct: context.Cancellation)).GetValueOrDefault(context.Get(Name)) is { Kind: Kind } link ? link : null;

    public static string WordFor(LinkState state) => state.ToString().ToLowerInvariant();
}
