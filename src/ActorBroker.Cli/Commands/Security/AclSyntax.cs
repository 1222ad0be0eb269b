using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Security;

/// <summary>The command line's names for ACL operations, and the roles that stand for several of them.</summary>
internal static class AclSyntax
{
    private static readonly Dictionary<string, Dictionary<ResourceKind, AccessOperation[]>> Roles = new()
    {
        ["reader"] = new() { [ResourceKind.Topic] = [AccessOperation.Read], [ResourceKind.Group] = [AccessOperation.Read] },
        ["writer"] = new() { [ResourceKind.Topic] = [AccessOperation.Write], [ResourceKind.TransactionalId] = [AccessOperation.Write] },

        // This role lacks Alter on the cluster. That permission manages ACLs and users, so an operator could use it to gain any other.
        ["operator"] = new()
        {
            [ResourceKind.Topic] =
            [
                AccessOperation.Describe, AccessOperation.Create, AccessOperation.Alter, AccessOperation.Delete,
                AccessOperation.DescribeConfigs, AccessOperation.AlterConfigs,
            ],
            [ResourceKind.Group] = [AccessOperation.Describe, AccessOperation.Delete],
            [ResourceKind.TransactionalId] = [AccessOperation.Describe],
            [ResourceKind.Cluster] =
                [AccessOperation.Describe, AccessOperation.Create, AccessOperation.DescribeConfigs, AccessOperation.AlterConfigs],
        },
        ["administrator"] = Enum.GetValues<ResourceKind>().Where(kind => kind != ResourceKind.Any)
            .ToDictionary(kind => kind, _ => new[] { AccessOperation.All }),
    };

    public const string Help = "reader (of topics and groups), writer (to topics, with transactional ids), operator (all but records, "
        + "users and ACLs), administrator (all); or single operations: read, write, create, delete, alter, describe, describe-configs, "
        + "alter-configs, idempotent-write, all. Separate several with commas.";

    /// <summary>Also names the Kafka operations that have no effect in this broker. ACLs for them can still exist, copied from another
    /// cluster by a cluster link or restored from a backup.</summary>
    public static string NameOf(AccessOperation operation) => (sbyte)operation switch
    {
        13 => "create-tokens",
        14 => "describe-tokens",
        15 => "two-phase-commit",
        _ => Kebab(operation.ToString()),
    };

    public static string NameOf(ResourceKind resource) => (sbyte)resource switch
    {
        6 => "delegation-token",
        7 => "user",
        _ => Kebab(resource.ToString()),
    };

    /// <param name="words">Roles and operations, separated by commas.</param>
    /// <param name="resources">The resources that the user named. If there are none, the roles operator and administrator apply to
    /// all.</param>
    /// <exception cref="UsageException">The role or operation is unknown, or does not apply to a resource.</exception>
    public static IReadOnlyList<AccessRule> Read(
        string user, string words, IReadOnlyList<(ResourceKind Kind, string Name)> resources, string host, bool isAllowed) =>
        [.. words.Split(',').SelectMany(word => ReadOne(user, word.Trim(), resources, host, isAllowed)).Distinct()];

    private static AccessRule[] ReadOne(
        string user, string word, IReadOnlyList<(ResourceKind Kind, string Name)> resources, string host, bool isAllowed)
    {
        var operations = Roles.GetValueOrDefault(word)
            ?? (Enum.GetValues<AccessOperation>().Where(each => each != AccessOperation.Any && NameOf(each) == word)
                .ToArray() is [var single]
                ? resources.Select(resource => resource.Kind).Distinct().ToDictionary(kind => kind, _ => new[] { single })
                : throw new UsageException($"'{word}' is not a role or an operation. Use: {Help}"));
        if (resources.Count == 0)
        {
            resources = word is "operator" or "administrator"
                ? [.. operations.Keys.Select(kind => (kind, kind == ResourceKind.Cluster ? AccessRule.ClusterName : AccessRule.Everything))]
                : throw new UsageException($"{word} needs a resource: --topic orders, --topic 'orders*', --group billing, --cluster");
        }

        if (resources.FirstOrDefault(resource => !operations.ContainsKey(resource.Kind)) is { Name: { } name } wrong)
        {
            throw new UsageException($"{word} does not apply to {NameOf(wrong.Kind)} {name}");
        }

        return
        [
            .. resources.SelectMany(resource => operations[resource.Kind], (resource, operation) => new AccessRule(
                resource.Kind, IsPrefix(resource.Name) ? resource.Name[..^1] : resource.Name, IsPrefix(resource.Name),
                Principals.Parse(user), host, operation, isAllowed)),
        ];
    }

    private static bool IsPrefix(string name) => name.Length > 1 && name.EndsWith('*');

    private static string Kebab(string name) =>
        string.Concat(
            name.Select((letter, i) => char.IsUpper(letter) ? $"{(i > 0 ? "-" : "")}{char.ToLowerInvariant(letter)}" : letter.ToString()));
}
