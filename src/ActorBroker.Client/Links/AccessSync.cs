using ActorBroker.Kafka;
using ActorBroker.Messages;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Client.Links;

/// <summary>Copies ACLs and quotas. It changes and removes only those that it has created, never this cluster's own.</summary>
/// <remarks>The status is the set of key-value entries that a cluster link stores after each refresh. Each method takes the entries of the
/// last status, and returns the new ones. An entry says whether the link created the item. An item is announced when a stored status says
/// that the link is about to create it.</remarks>
internal sealed class AccessSync(BrokerAdmin source, BrokerAdmin target)
{
    private const string Copied = "copied";
    private const string Announced = "being copied";
    private const string OwnedLocally = "this cluster's own";

    /// <summary>An item of unknown origin. A status stored by a release before 1.3 says "copied" even for items that this cluster already
    /// had.</summary>
    private const string CopiedOrLocal = "copied, or this cluster's own";
    private const string RemovedAtSource = ClusterLink.NotCopied
        + "the source has removed it, and it may be this cluster's own: remove it here, unless you need it";

    private const int RulesPerRequest = 100;

    /// <summary>Marks a status whose entries tell the link's items from this cluster's own.</summary>
    public static readonly KeyValuePair<string, string> Format = new("format", "2");

    /// <summary>Whether an item is created only after a stored status has announced it. Otherwise, after a crash, the link would take its
    /// copy for one of this cluster's own items.</summary>
    public bool Announces { get; init; }

    /// <summary>Whether an item was only announced, and waits for the next call to be created.</summary>
    public bool HasAnnounced { get; private set; }

    /// <summary>The entries of a stored status that say who created an item.</summary>
    public static Dictionary<string, string> StateIn(IReadOnlyDictionary<string, string> status) => status
        .Where(entry => LinkEntries.Acls.Declares(entry.Key) || LinkEntries.Quotas.Declares(entry.Key))
        .Where(entry => entry.Value is Copied or Announced or CopiedOrLocal or RemovedAtSource).Append(Format)
        .ToDictionary(entry => entry.Key, entry => entry.Value == Copied && !status.ContainsKey(Format.Key) ? CopiedOrLocal : entry.Value);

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
    /// <returns>The rules that the cluster refuses or that are withheld, and why.</returns>
    public static async Task<Dictionary<AccessRule, string>> AddAclsAsync(
        BrokerAdmin admin, IReadOnlyCollection<AccessRule> rules, CancellationToken ct)
    {
        Dictionary<AccessRule, string> refused = [];
        await AddAsync(rules.Where(rule => !rule.IsAllowed));
        AddWithheld(rules, refused);
        await AddAsync([.. rules.Where(rule => rule.IsAllowed && !refused.ContainsKey(rule))]);
        return refused;

        async Task AddAsync(IEnumerable<AccessRule> wanted)
        {
            foreach (var some in wanted.Chunk(RulesPerRequest))
            {
                foreach (var rule in await WhyInvalidAsync(admin.CreateAclsAsync(some, ct: ct)) is null ? [] : some)
                {
                    if (await WhyInvalidAsync(admin.CreateAclsAsync([rule], ct: ct)) is { } reason)
                    {
                        refused[rule] = reason;
                    }
                }
            }
        }
    }

    /// <summary>Why an allow rule would grant more without the refused rules; null if it would not.</summary>
    public static string? WhyWithheld(AccessRule rule, IEnumerable<AccessRule> refused) =>
        rule.IsAllowed && refused.FirstOrDefault(deny => !deny.IsAllowed && AclChecks.Limits(deny, rule)) is { } limit
            ? $"it would grant more without the refused ACL '{limit}'. Resolve that refusal, or add the allow here yourself"
            : null;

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

    /// <summary>Splits the quotas into individual limits, each under a status key that names the client and the limit.</summary>
    public static Dictionary<string, (IReadOnlyList<QuotaEntity> Client, string Name, double Value)> LimitsOf(
        IEnumerable<ClientQuota> quotas) =>
        quotas.SelectMany(quota => quota.Limits, (quota, limit) => (quota.Client, Name: limit.Key, limit.Value)).ToDictionary(
            limit => LinkEntries.Quotas[$"{string.Join(' ', limit.Client.OrderBy(part => part.Type, StringComparer.Ordinal))} {limit.Name}"]
                .Name);

    public async Task<Dictionary<string, string>> SyncAclsAsync(IReadOnlyDictionary<string, string> before, CancellationToken ct)
    {
        var there = (await ListAclsAsync(source, ct)).Select(rule => rule.Normalized()).ToHashSet();
        var here = (await ListAclsAsync(target, ct)).ToHashSet();
        var missing = there.Except(here).ToList();

        // No allow rule is created while a deny rule still waits for its announcement.
        var waitsForDeny = missing.Any(rule => !rule.IsAllowed && !MayCreate(before, KeyOf(rule)));
        var created = missing.Where(rule => MayCreate(before, KeyOf(rule)) && !(waitsForDeny && rule.IsAllowed)).ToHashSet();
        var refused = await AddAclsAsync(target, created, ct);

        // The link takes back the allow rules that it copied before the source got a deny rule that this cluster refuses.
        AddWithheld(there.Intersect(here).Where(rule => IsCreated(before, KeyOf(rule))), refused);
        var removed = here.Except(there).ToList();
        var unwanted = removed.Where(rule => IsCreated(before, KeyOf(rule))).Concat(refused.Keys.Intersect(here));
        foreach (var some in unwanted.OrderBy(rule => !rule.IsAllowed).Chunk(RulesPerRequest))
        {
            await target.DeleteAclsAsync(some, ct: ct);
        }

        var status = there.DistinctBy(KeyOf).ToDictionary(KeyOf, rule => refused.TryGetValue(rule, out var why) ? StatusOf(why)
            : here.Contains(rule) ? OwnerOf(before, KeyOf(rule))
            : created.Contains(rule) ? Copied
            : Announce());
        return WithUncertainRemovals(status, before, removed.Select(KeyOf));
    }

    public async Task<Dictionary<string, string>> SyncQuotasAsync(IReadOnlyDictionary<string, string> before, CancellationToken ct)
    {
        var (there, here) = (LimitsOf(await source.ListQuotasAsync(ct: ct)), LimitsOf(await target.ListQuotasAsync(ct: ct)));
        Dictionary<string, string> status = [];
        foreach (var (key, (client, name, value)) in there)
        {
            var exists = here.TryGetValue(key, out var current);
            status[key] = exists ? OwnerOf(before, key) : MayCreate(before, key) ? Copied : Announce();
            if (status[key] == Announced || (exists && current.Value == value))
            {
                continue;
            }

            var refusal = status[key] == OwnedLocally
                ? $"this cluster has its own value, {current.Value}: remove that to get the source's, {value}"
                : await WhyInvalidAsync(target.AlterQuotaAsync(client, new Dictionary<string, double> { [name] = value }, ct: ct));
            status[key] = refusal is null ? status[key] : StatusOf(refusal);
        }

        var removed = here.Keys.Except(there.Keys).ToList();
        foreach (var key in removed.Where(key => IsCreated(before, key)))
        {
            await target.AlterQuotaAsync(here[key].Client, remove: [here[key].Name], ct: ct);
        }

        return WithUncertainRemovals(status, before, removed);
    }

    private static void AddWithheld(IEnumerable<AccessRule> rules, Dictionary<AccessRule, string> refused)
    {
        AccessRule[] denies = [.. refused.Keys.Where(rule => !rule.IsAllowed)];
        foreach (var rule in rules)
        {
            if (WhyWithheld(rule, denies) is { } why) refused[rule] = why;
        }
    }

    private static bool IsCreated(IReadOnlyDictionary<string, string> before, string key) =>
        before.GetValueOrDefault(key) is Copied or Announced;

    private static string OwnerOf(IReadOnlyDictionary<string, string> before, string key) =>
        IsCreated(before, key) ? Copied : before.GetValueOrDefault(key) is CopiedOrLocal or RemovedAtSource ? CopiedOrLocal : OwnedLocally;

    private static Dictionary<string, string> WithUncertainRemovals(
        Dictionary<string, string> status, IReadOnlyDictionary<string, string> before, IEnumerable<string> removed)
    {
        foreach (var key in removed.Where(key => OwnerOf(before, key) == CopiedOrLocal))
        {
            status[key] = RemovedAtSource;
        }

        return status;
    }

    private bool MayCreate(IReadOnlyDictionary<string, string> before, string key) =>
        !Announces || before.GetValueOrDefault(key) is not (null or OwnedLocally);

    private string Announce()
    {
        HasAnnounced = true;
        return Announced;
    }

    private static string KeyOf(AccessRule rule) => LinkEntries.Acls[$"{rule}"].Name;

    private static string StatusOf(string refusal) => ClusterLink.NotCopied + refusal;
}
