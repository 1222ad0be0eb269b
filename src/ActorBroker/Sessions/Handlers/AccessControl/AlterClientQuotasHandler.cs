using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Sessions.Handlers.AccessControl;

/// <summary>Changes client quotas (KIP-546). The controller applies each entity separately.</summary>
internal sealed class AlterClientQuotasHandler() : RequestHandler<AlterClientQuotasRequest>(ApiKey.AlterClientQuotas)
{
    protected override void Handle(PendingRequest request, AlterClientQuotasRequest body) => new Operation(request).Start(body);

    private sealed class Operation(PendingRequest request) : ControllerOperation(request)
    {
        private readonly AlterClientQuotasResponse _response = new();

        protected override IResponse Response => _response;

        public void Start(AlterClientQuotasRequest body)
        {
            foreach (var entry in body.Entries)
            {
                var part = _response.Entries.Count;
                _response.Entries.Add(new AlterClientQuotasResponse.EntryData
                {
                    ErrorMessage = null,
                    Entity =
                        [.. entry.Entity.Select(
                            entity => new AlterClientQuotasResponse.EntityData
                            {
                                EntityType = entity.EntityType,
                                EntityName = entity.EntityName,
                            })],
                });
                if (FindProblem(entry) is { } problem)
                {
                    Request.LogRejection(problem);
                    Refuse(part, ErrorCode.InvalidRequest, problem);
                    continue;
                }

                var changes = entry.Ops.ToImmutableDictionary(change => change.Key, change => change.Remove ? (double?)null : change.Value);
                SendSubRequest(part, Request.Node.Metadata.Controller, new ChangeQuota(
                    Request.SubRequestId(part), EntityOf(entry)!, changes, body.ValidateOnly));
            }

            RespondWhenAllReplied();
        }

        protected override void Refuse(int subRequest, ErrorCode error, string message) =>
            (_response.Entries[subRequest].ErrorCode, _response.Entries[subRequest].ErrorMessage) = ((short)error, message);

        private static QuotaEntity? EntityOf(AlterClientQuotasRequest.EntryData entry) =>
            entry.Entity.OrderBy(part => part.EntityType, StringComparer.Ordinal).ToArray() switch
            {
                [{ EntityType: not QuotaEntity.UserAndClientId } only] => new QuotaEntity(only.EntityType, only.EntityName),
                [{ EntityType: QuotaEntity.ClientId } client, { EntityType: QuotaEntity.User } user] =>
                    QuotaEntity.Pair(user.EntityName, client.EntityName),
                _ => null,
            };

        /// <summary>The controller checks the limits too, but one that is not finite could not be sent to it.</summary>
        private static string? FindProblem(AlterClientQuotasRequest.EntryData entry) =>
            entry.Entity.Select(entity => new QuotaEntity(entity.EntityType, entity.EntityName).FindProblem())
                .FirstOrDefault(problem => problem is not null)
            ?? (EntityOf(entry) is not { } client ? "a quota is for a user, a client-id, both together, or an ip"
            : entry.Ops.GroupBy(change => change.Key).FirstOrDefault(key => key.Count() > 1) is { Key: var twice }
            ? $"{twice} appears in the request more than once"
            : entry.Ops.Where(change => !change.Remove).Select(change => QuotaKey.ProblemOf(client, change.Key, change.Value))
                .FirstOrDefault(problem => problem is not null) ?? WhyLimitsNoClient(entry));

        /// <summary>A quota that an earlier release has stored under such a name can still be removed.</summary>
        private static string? WhyLimitsNoClient(AlterClientQuotasRequest.EntryData entry) =>
            entry.Ops.Exists(change => !change.Remove)
            && entry.Entity.Find(part => part.EntityType == QuotaEntity.User)?.EntityName is { } user
                ? Principals.WhyNoQuotaUser(user)
                : null;
    }
}
