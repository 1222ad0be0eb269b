using System.Collections.Immutable;
using ActorBroker.Cluster;
using LimitsByKey = System.Collections.Immutable.ImmutableDictionary<string, double>;

namespace ActorBroker.Sessions;

/// <summary>Finds the quotas of a client. For each key only the most specific user or client-id quota applies (KIP-55).
/// A quota of the client's address applies in addition.</summary>
internal static class QuotaPrecedence
{
    /// <returns>Each set of limits, with the entity whose connections share its budget.</returns>
    public static (QuotaEntity Client, LimitsByKey Limits)[] Resolve(
        ImmutableDictionary<QuotaEntity, LimitsByKey> quotas, string userName, string clientId, string address)
    {
        QuotaEntity user = new(QuotaEntity.User, userName), client = new(QuotaEntity.ClientId, clientId), ip = new(QuotaEntity.Ip, address);
        var pair = QuotaEntity.Pair(userName, clientId);
        return
        [
            .. FirstOfEachKey(
                quotas,
                (pair, pair), (QuotaEntity.Pair(userName, null), pair), (user, user),
                (QuotaEntity.Pair(null, clientId), pair), (QuotaEntity.Pair(null, null), pair), (user with { Name = null }, user),
                (client, client), (client with { Name = null }, client)),
            .. FirstOfEachKey(quotas, (ip, ip), (ip with { Name = null }, ip)),
        ];
    }

    private static IEnumerable<(QuotaEntity Client, LimitsByKey Limits)> FirstOfEachKey(
        ImmutableDictionary<QuotaEntity, LimitsByKey> quotas, params (QuotaEntity Configured, QuotaEntity Charged)[] order)
    {
        HashSet<string> decided = [];
        foreach (var (configured, charged) in order)
        {
            if (quotas.GetValueOrDefault(configured)?.RemoveRange(decided) is { IsEmpty: false } limits)
            {
                decided.UnionWith(limits.Keys);
                yield return (charged, limits);
            }
        }
    }
}
