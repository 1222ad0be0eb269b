using ActorBroker.Kafka;
using ActorBroker.Messages;

namespace ActorBroker.Client.Links;

/// <summary>Copies ACLs and quotas. It removes only those that the source has removed, never this cluster's own.</summary>
/// <remarks>Each method takes the keys of what was copied before, and returns status entries with the keys of what is copied now.</remarks>
internal sealed class AccessSync(BrokerAdmin source, BrokerAdmin target)
{
    public const string AclPrefix = "acl ", QuotaPrefix = "quota ";
    private const string Copied = "copied";
    private const int RulesPerRequest = 100;

    /// <summary>A Kafka cluster without an authorizer has no ACLs, and says so with an error.</summary>
    public static async Task<IReadOnlyList<AccessRule>> ListAclsAsync(BrokerAdmin admin, CancellationToken ct)
    {
        try
        {
            return await admin.ListAclsAsync(ct: ct);
        }
        catch (BrokerException refused) when (refused.Reason.StartsWith(nameof(ErrorCode.SecurityDisabled), StringComparison.Ordinal))
        {
            return [];
        }
    }

    /// <summary>Adds deny rules first, so that no allow rule is in force without its exceptions.</summary>
    /// <returns>The rules that the cluster does not support, and why.</returns>
    public static async Task<Dictionary<AccessRule, string>> AddAclsAsync(
        BrokerAdmin admin, IEnumerable<AccessRule> rules, CancellationToken ct)
    {
        Dictionary<AccessRule, string> refused = [];
        foreach (var some in rules.OrderBy(rule => rule.IsAllowed).Chunk(RulesPerRequest))
        {
            foreach (var rule in await WhyInvalidAsync(admin.CreateAclsAsync(some, ct: ct)) is null ? [] : some)
            {
                if (await WhyInvalidAsync(admin.CreateAclsAsync([rule], ct: ct)) is { } reason)
                {
                    refused[rule] = reason;
                }
            }
        }

        return refused;
    }

    /// <returns>Null if the change succeeded.</returns>
    public static async Task<string?> WhyInvalidAsync(Task change)
    {
        try
        {
            await change;
            return null;
        }
        catch (BrokerException refused) when (refused.Error is SessionError.InvalidRequest or SessionError.InvalidConfig)
        {
            return refused.Reason;
        }
    }

    /// <summary>Single limits, by a key that names their client.</summary>
    public static Dictionary<string, (IReadOnlyList<QuotaEntity> Client, string Name, double Value)> LimitsOf(
        IEnumerable<ClientQuota> quotas) =>
        quotas.SelectMany(quota => quota.Limits, (quota, limit) => (quota.Client, Name: limit.Key, limit.Value)).ToDictionary(
            limit => $"{QuotaPrefix}{string.Join(' ', limit.Client.OrderBy(part => part.Type, StringComparer.Ordinal))} {limit.Name}");

    public async Task<Dictionary<string, string>> SyncAclsAsync(IReadOnlyDictionary<string, string> before, CancellationToken ct)
    {
        var there = (await ListAclsAsync(source, ct)).Select(rule => rule.Normalized()).ToHashSet();
        var here = (await ListAclsAsync(target, ct)).ToHashSet();
        var refused = await AddAclsAsync(target, there.Except(here), ct);
        var revoked = here.Except(there).Where(rule => before.ContainsKey(KeyOf(rule))).OrderBy(rule => !rule.IsAllowed);
        foreach (var some in revoked.Chunk(RulesPerRequest))
        {
            await target.DeleteAclsAsync(some, ct: ct);
        }

        return there.DistinctBy(KeyOf).ToDictionary(KeyOf, rule => StatusOf(refused.GetValueOrDefault(rule)));
    }

    public async Task<Dictionary<string, string>> SyncQuotasAsync(IReadOnlyDictionary<string, string> before, CancellationToken ct)
    {
        var (there, here) = (LimitsOf(await source.ListQuotasAsync(ct: ct)), LimitsOf(await target.ListQuotasAsync(ct: ct)));
        Dictionary<string, string> status = [];
        foreach (var (key, (client, name, value)) in there)
        {
            status[key] = StatusOf(here.TryGetValue(key, out var current) && current.Value == value ? null
                : await WhyInvalidAsync(target.AlterQuotaAsync(client, new Dictionary<string, double> { [name] = value }, ct: ct)));
        }

        foreach (var (_, (client, name, _)) in here.Where(limit => before.ContainsKey(limit.Key) && !there.ContainsKey(limit.Key)))
        {
            await target.AlterQuotaAsync(client, remove: [name], ct: ct);
        }

        return status;
    }

    private static string KeyOf(AccessRule rule) => AclPrefix + rule;

    private static string StatusOf(string? refusal) => refusal is null ? Copied : ClusterLink.NotCopied + refusal;
}
