using System.ComponentModel;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Api;

internal sealed record Quota(
    [property: Description("Names by type: user, client-id or ip. Null is the type's default.")] Dictionary<string, string?> Entity,
    [property: Description("By Kafka's names, such as producer_byte_rate. In a change, null removes one.")]
    Dictionary<string, double?> Limits);

/// <summary>Client quotas.</summary>
internal static class QuotasApi
{
    private const int NameLengthMax = 1000;

    public static async Task<Page<Quota>> ListAsync(ApiCall call)
    {
        var isWanted = call.Filter();
        var quotas = (await call.Admin.ListQuotasAsync(ct: call.Ct)).Where(quota => isWanted(NameOf(quota.Client)));
        return call.PageOf(quotas.OrderBy(quota => NameOf(quota.Client), StringComparer.Ordinal), quota => new Quota(
            quota.Client.ToDictionary(part => part.Type, part => part.Name),
            quota.Limits.ToDictionary(limit => limit.Key, double? (limit) => limit.Value)));
    }

    public static Task AlterAsync(ApiCall call, Quota quota)
    {
        if (quota.Entity.Count == 0) throw Refusal.BadRequest("Name a user, a client ID or an IP address.");
        if (quota.Entity.Values.Concat(quota.Entity.Keys).Concat(quota.Limits.Keys).Any(name => name?.Length > NameLengthMax))
        {
            throw Refusal.BadRequest($"A name has at most {NameLengthMax} characters.");
        }

        QuotaEntity[] entity = [.. quota.Entity.Select(part => PartOf(call, part.Key, part.Value))];
        var set = quota.Limits.Where(limit => limit.Value is not null).ToDictionary(limit => limit.Key, limit => limit.Value!.Value);
        call.Details =
            $"{NameOf(entity)}: {string.Join(", ", quota.Limits.Select(limit => $"{limit.Key}={limit.Value ?? (object)"(none)"}"))}";
        return call.Admin.AlterQuotaAsync(entity, set, [.. quota.Limits.Keys.Except(set.Keys)], ct: call.Ct);
    }

    /// <summary>A user may be written as in an ACL. A name that has a quota is meant as it is listed, so that the quota can be
    /// removed.</summary>
    private static QuotaEntity PartOf(ApiCall call, string type, string? name) =>
        type == "user" && name is not null && !call.Image.Quotas.Keys.Any(stored => stored.Parts().Contains(new(type, name)))
            ? new(type, Principals.QuotaUserOf(name))
            : new(type, name);

    private static string NameOf(IEnumerable<QuotaEntity> entity) => string.Join(", ", entity);
}
