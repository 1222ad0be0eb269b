using System.Globalization;
using ActorBroker.Cli.Commands.Security;
using ActorBroker.Client;
using ActorBroker.Client.Links;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Migration;

/// <summary>Lists the features and settings of the source cluster that applications will miss after migrating to the target cluster, which
/// this file calls "here".</summary>
internal static class MigrationObstacles
{
    /// <summary>Broker settings whose value applications can depend on.</summary>
    private static readonly string[] SettingsToMatch = ["auto.create.topics.enable", "num.partitions", "allow.everyone.if.no.acl.found"];

    /// <summary>Limits that must not be lower on the target, or it would reject requests that the source accepts, or expire state
    /// sooner.</summary>
    private static readonly string[] LimitsToMatch =
    [
        "offsets.retention.minutes", "offset.metadata.max.bytes", "transaction.max.timeout.ms", "transactional.id.expiration.ms",
        "group.max.session.timeout.ms",
    ];

    /// <summary>Settings that load Java code into a broker.</summary>
    private static readonly string[] Plugins =
        ["create.topic.policy.class.name", "alter.config.policy.class.name", "client.quota.callback.class"];

    /// <returns>The broker settings of one online node; empty if the cluster does not show them to this user.</returns>
    public static async Task<Dictionary<string, string>> NodeSettingsAsync(BrokerAdmin admin, CancellationToken ct)
    {
        var nodes = (await admin.DescribeClusterAsync(ct: ct)).Nodes.Where(node => !node.IsFenced).Take(1);
        var settings = await admin.DescribeConfigsAsync([.. nodes.Select(node => node.Id)], ct: ct).OrNullAsync();
        return settings?.Values.SelectMany(entries => entries).DistinctBy(entry => entry.Name)
            .ToDictionary(entry => entry.Name, entry => entry.Value ?? "") ?? [];
    }

    public static IEnumerable<string> OfGroups(IReadOnlyList<GroupSummary> groups) =>
    [
        .. Named(
            OfType(groups, "streams"),
            "will not work: groups of the streams protocol (KIP-1071): {0}. With group.protocol=classic they continue at their offsets"),
        .. Named(
            OfType(groups, ShareGroupAdmin.ProtocolType),
            "not copied: share groups {0}. They skip their backlog unless you run `groups config` and `groups reset-offsets --share` here"),
    ];

    /// <summary>Reports the topics that are not copied because their names have the reserved prefix. Kafka's internal topics are not
    /// reported: committed offsets are copied separately, and the rest of their content has no meaning on the target.</summary>
    public static IEnumerable<string> OfTopics(IEnumerable<TopicDescription> topics) => Named(
        topics.Where(topic => !topic.IsInternal && InternalNames.HasPrefix(topic.Name) && topic.Name != InternalNames.Schemas)
            .Select(topic => topic.Name),
        "not copied: topics whose names begin with __: {0}");

    /// <param name="here">The target's broker settings, which say whether it knows groups.</param>
    public static IEnumerable<string> OfAcls(IReadOnlyList<AccessRule> rules, Dictionary<string, string> here)
    {
        var whyNoGroups = here.GetValueOrDefault(GroupAcls.IgnoredSetting) is [_, ..] why ? why : null;
        var refused = rules.Distinct().Select(rule => (Rule: rule, Why: AclChecks.WhyUnmatchable(rule, whyNoGroups)))
            .Where(each => each.Why is not null).ToDictionary(each => each.Rule, each => each.Why!);
        foreach (var rule in rules)
        {
            var shown = $"{rule.Principal} from {rule.Host} {(rule.IsAllowed ? "may" : "must not")} {AclSyntax.NameOf(rule.Operation)} "
                + $"{AclSyntax.NameOf(rule.Resource)} {rule.Name}{(rule.IsPrefix ? "*" : "")}";
            if ((refused.GetValueOrDefault(rule) ?? AccessSync.WhyWithheld(rule, refused.Keys)) is { } reason)
            {
                yield return $"not copied: the ACL {shown}: {reason}";
            }
            else if (GroupAcls.IsForGroup(rule))
            {
                yield return $"differs: groups come only from tokens, so this ACL has no effect on other clients: {shown}";
            }
            else if (!Enum.IsDefined(rule.Resource) || !Enum.IsDefined(rule.Operation))
            {
                yield return $"differs: there are no delegation tokens or two-phase commits, so this ACL has no effect: {shown}";
            }
        }
    }

    public static IEnumerable<string> OfNodeSettings(Dictionary<string, string> there, Dictionary<string, string> here)
    {
        foreach (var name in SettingsToMatch.Concat(LimitsToMatch).Where(name => there.ContainsKey(name) && here.ContainsKey(name)))
        {
            if (SettingsToMatch.Contains(name) ? there[name] != here[name] : NumberOf(there[name]) > NumberOf(here[name]))
            {
                yield return $"differs: the broker setting {name} is {here[name]} here, and {there[name]} at the source";
            }
        }

        foreach (var name in Plugins.Where(name => there.GetValueOrDefault(name) is [_, ..]))
        {
            yield return $"will not work: the source's plugin {name}={there[name]}";
        }

        // Kafka lists GSSAPI by default, so only a listener shows whether SASL is in use.
        var usesSasl = there.GetValueOrDefault("listeners", "").Contains("SASL", StringComparison.OrdinalIgnoreCase)
            || there.Keys.Any(name => name.Split('.') is ["listener", "name", .., "sasl", "jaas", "config"]);
        if (usesSasl && here.TryGetValue("sasl.enabled.mechanisms", out var offered))
        {
            foreach (var mechanism in MigrateCommand.ListOf(there.GetValueOrDefault("sasl.enabled.mechanisms")).Except(offered.Split(',')))
            {
                yield return $"will not work: clients that authenticate with {mechanism}, which no listener offers here";
            }
        }
    }

    private static long NumberOf(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0;

    private static IEnumerable<string> OfType(IEnumerable<GroupSummary> groups, string type) => groups
        .Where(group => group.ProtocolType == type || group.Type.Equals(type, StringComparison.OrdinalIgnoreCase))
        .Select(group => group.GroupId);

    private static string[] Named(IEnumerable<string> names, string note)
    {
        var list = string.Join(", ", names);
        return list.Length == 0 ? [] : [note.Replace("{0}", list, StringComparison.Ordinal)];
    }
}
