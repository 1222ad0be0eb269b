using System.Globalization;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Observability.Clients;
using ActorBroker.Sessions.Authorization;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>The clients that a node has seen, for DescribeNodeClients.</summary>
internal static class ClientReport
{
    private const string NodeClientPrefix = "node-";

    public static ClientsData Of(NodeServices node)
    {
        var (tracker, image) = (node.Activity, node.Metadata.Current);
        var (entries, nowMs) = (tracker.All(), tracker.NowMs);
        var report = new ClientsData { ObservedMs = Math.Min(nowMs, ClientActivityTable.RetentionMs), HasAllNames = true };
        foreach (var entry in entries)
        {
            if (image.Topic(entry.Key.TopicId) is { } topic && !InternalNames.HasPrefix(topic.Name))
            {
                var isNode = entry.Key.Path == ClientPath.Kafka && IsNodeClient(entry.Key.ClientId, tracker, image);
                report.Entries.Add(DataOf(entry, topic.Name, isNode ? ClientPath.Node : entry.Key.Path, nowMs));
            }
        }

        return report;
    }

    /// <summary>Leaves out the topics and groups that a caller may not describe. Without Describe on the cluster, other users' clients
    /// lose their names, because a client ID often contains the name of a group or an application.</summary>
    public static ClientsData VisibleTo(this ClientsData all, string user, bool isSubjectToAcls, Func<RequiredPermission, bool> may)
    {
        if (!isSubjectToAcls)
        {
            return all;
        }

        var hasAllNames = may(RequiredPermission.OnCluster(AccessOperation.Describe));
        var visible =
            from entry in all.Entries
            where may(new(AccessOperation.Describe, ResourceKind.Topic, entry.Topic))
            let isNamed = hasAllNames || entry.User == user
            let isOfGroup = (ClientRole)entry.Role is ClientRole.Group or ClientRole.Member
            where !isOfGroup
                || (may(new(AccessOperation.Describe, ResourceKind.Group, entry.Owner!)) && (isNamed || entry.User is null))
            let owner = isOfGroup || MayReadConnector(entry.Owner, may) ? entry.Owner : null
            group entry by (entry.Topic, entry.Role, entry.Path, isNamed ? entry.User : null, isNamed ? entry.ClientId : null, owner);
        return new ClientsData
        {
            ObservedMs = all.ObservedMs,
            IsRestricted = true,
            HasAllNames = hasAllNames,
            Entries = [.. visible.Select(same => Merge(same, may(new(AccessOperation.Read, ResourceKind.Topic, same.Key.Topic))))],
        };
    }

    /// <summary>A node's client is called node-ID, unless <c>actorbroker.client.client-id</c> is set.</summary>
    private static bool IsNodeClient(string? clientId, ClientTracker tracker, ClusterImage image) => clientId is not null
        && (clientId == tracker.OwnClientId || clientId == NodeClientPrefix + ClientIdPattern.Wildcard
            || (clientId.StartsWith(NodeClientPrefix, StringComparison.Ordinal)
                && int.TryParse(clientId.AsSpan(NodeClientPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                && image.Nodes.ContainsKey(new NodeId(id))));

    private static bool MayReadConnector(string? transactionalId, Func<RequiredPermission, bool> may) =>
        transactionalId?.Split('.') is [_, var workers, _, ..]
        && may(new(AccessOperation.Read, ResourceKind.Topic, InternalNames.ConnectorDescriptionsOf(workers)));

    private static ClientData DataOf(ClientActivity entry, string topic, ClientPath path, long nowMs)
    {
        var (rates, violations) = (entry.Traffic.RatesAt(nowMs), entry.Violations);
        return new ClientData
        {
            Topic = topic,
            Role = (sbyte)entry.Key.Role,
            Path = (sbyte)path,
            User = entry.Key.User,
            ClientId = entry.Key.ClientId,
            Owner = entry.Key.Owner,
            RecordsPerSecond = rates.Records,
            BytesPerSecond = rates.Bytes,
            IdleMs = Math.Max(0, nowMs - entry.LastMs),
            Violations = violations?.Records ?? 0,
            Rejected = violations?.Rejected ?? 0,
            ViolationIdleMs = violations is null ? -1 : Math.Max(0, nowMs - violations.LastMs),
            Violation = violations?.Sample,
            Schemas =
            [
                .. (entry.Schemas?.All ?? []).Where(seen => nowMs - seen.LastMs < ClientActivityTable.RetentionMs).Select(seen =>
                    new SchemaData
                    {
                        IsKey = seen.Schema.IsKey,
                        SchemaId = seen.Schema.Id,
                        SchemaGuid = seen.Schema.Guid,
                        IdleMs = Math.Max(0, nowMs - seen.LastMs),
                    }),
            ],
        };
    }

    /// <summary>Combines entries that the caller cannot tell apart, so that their number stays hidden too.</summary>
    /// <param name="mayRead">A violation's text names a record's fields, so it needs Read on the topic.</param>
    private static ClientData Merge(
        IGrouping<(string Topic, sbyte Role, sbyte Path, string? User, string? ClientId, string? Owner), ClientData> same, bool mayRead)
    {
        var latest = same.Where(each => each.Violations > 0).MinBy(each => each.ViolationIdleMs);
        return new ClientData
        {
            Topic = same.Key.Topic,
            Role = same.Key.Role,
            Path = same.Key.Path,
            User = same.Key.User,
            ClientId = same.Key.ClientId,
            Owner = same.Key.Owner,
            RecordsPerSecond = same.Sum(each => each.RecordsPerSecond),
            BytesPerSecond = same.Sum(each => each.BytesPerSecond),
            IdleMs = same.Min(each => each.IdleMs),
            Violations = same.Sum(each => each.Violations),
            Rejected = same.Sum(each => each.Rejected),
            ViolationIdleMs = latest?.ViolationIdleMs ?? -1,
            Violation = mayRead ? latest?.Violation : null,

            // Any five bytes that begin with 0 look like a schema ID, so one that the registry does not know is record content.
            Schemas =
            [
                .. same.SelectMany(each => each.Schemas).OrderBy(each => each.IdleMs)
                    .DistinctBy(each => (each.IsKey, each.SchemaId, each.SchemaGuid)).Where(_ => mayRead),
            ],
        };
    }
}
