using System.Security.Cryptography;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>SCRAM user and ACL operations of <see cref="BrokerAdmin"/> (KIP-554, KIP-140).</summary>
public static class SecurityAdmin
{
    private const sbyte Any = 1, Literal = 3, Prefixed = 4;
    private const sbyte Forbidden = 2, Allowed = 3;

    /// <summary>Lists the SCRAM users and their mechanisms.</summary>
    public static Task<IReadOnlyDictionary<string, IReadOnlyList<string>>> ListUsersAsync(
        this BrokerAdmin admin, TimeSpan? timeout = null, CancellationToken ct = default) =>
        admin.Brokers.RetryAsync<IReadOnlyDictionary<string, IReadOnlyList<string>>>("Could not list users", async end =>
        {
            var broker = await admin.Brokers.ConnectToAnyAsync(end).ConfigureAwait(false);
            var response = await admin.Brokers.RequestAsync<DescribeUserScramCredentialsResponse>(
                broker, new DescribeUserScramCredentialsRequest { Users = null }, end).ConfigureAwait(false);
            KafkaErrors.ThrowIf(response.ErrorCode, "Could not list users", response.ErrorMessage);
            return response.Results.ToDictionary(
                user => user.User,
                IReadOnlyList<string> (user) => [.. user.CredentialInfos.Select(each => Scram.NameOf((ScramMechanism)each.Mechanism))]);
        }, timeout, ct);

    /// <summary>Sets a user's password for all SCRAM mechanisms, creating the user if necessary. The password itself never leaves this
    /// process. ActorBroker closes the connections that authenticated before.</summary>
    /// <exception cref="BrokerException">Nothing was changed; on Apache Kafka, one mechanism may have been.</exception>
    public static Task SetPasswordAsync(
        this BrokerAdmin admin, string user, string password, TimeSpan? timeout = null, CancellationToken ct = default) => ChangeAsync(
        admin, user,
        new AlterUserScramCredentialsRequest
        {
            Upsertions = [.. Enum.GetValues<ScramMechanism>().Select(mechanism => Upsertion(user, password, mechanism))],
        }, timeout, ct);

    /// <summary>Deletes a user. ActorBroker also closes its connections.</summary>
    /// <exception cref="BrokerException">There is no such user.</exception>
    public static async Task RemoveUserAsync(this BrokerAdmin admin, string user, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var known = (await admin.ListUsersAsync(timeout, ct).ConfigureAwait(false)).GetValueOrDefault(user)
            ?? [Scram.NameOf(ScramMechanism.Sha256)];
        var request =
            new AlterUserScramCredentialsRequest
            {
                Deletions =
                    [.. known.Select(
                        name => new AlterUserScramCredentialsRequest.ScramCredentialDeletion
                        {
                            Name = user,
                            Mechanism = (sbyte)Scram.Find(name)!,
                        })],
            };
        await ChangeAsync(admin, user, request, timeout, ct).ConfigureAwait(false);
    }

    /// <summary>Lists all ACLs.</summary>
    public static Task<IReadOnlyList<AccessRule>> ListAclsAsync(
        this BrokerAdmin admin, TimeSpan? timeout = null, CancellationToken ct = default) =>
        admin.Brokers.RetryAsync<IReadOnlyList<AccessRule>>("Could not list ACLs", async end =>
        {
            var broker = await admin.Brokers.ConnectToAnyAsync(end).ConfigureAwait(false);
            var request = new DescribeAclsRequest
            {
                ResourceTypeFilter = Any,
                ResourceNameFilter = null,
                PatternTypeFilter = Any,
                PrincipalFilter = null,
                HostFilter = null,
                Operation = Any,
                PermissionType = Any,
            };
            var response = await admin.Brokers.RequestAsync<DescribeAclsResponse>(broker, request, end).ConfigureAwait(false);
            KafkaErrors.ThrowIf(response.ErrorCode, "Could not list ACLs", response.ErrorMessage);
            return
            [
                .. response.Resources.SelectMany(resource => resource.Acls, (resource, rule) => new AccessRule(
                    (ResourceKind)resource.ResourceType, resource.ResourceName, resource.PatternType == Prefixed, rule.Principal, rule.Host,
                    (AccessOperation)rule.Operation, rule.PermissionType == Allowed)),
            ];
        }, timeout, ct);

    /// <summary>Creates ACLs. Existing ones are unchanged.</summary>
    /// <exception cref="BrokerException">One of them is refused; others may have been added.</exception>
    public static Task CreateAclsAsync(
        this BrokerAdmin admin, IReadOnlyCollection<AccessRule> rules, TimeSpan? timeout = null, CancellationToken ct = default) =>
            admin.ChangeAsync<CreateAclsResponse>(
        "ACLs were not added",
        new CreateAclsRequest
        {
            Creations =
            [
                .. rules.Select(rule => new CreateAclsRequest.AclCreation
                {
                    ResourceType = (sbyte)rule.Resource,
                    ResourceName = rule.Name,
                    ResourcePatternType = rule.IsPrefix ? Prefixed : Literal,
                    Principal = rule.Principal,
                    Host = rule.Host,
                    Operation = (sbyte)rule.Operation,
                    PermissionType = rule.IsAllowed ? Allowed : Forbidden,
                }),
            ],
        },
        response => response.Results.Find(result => result.ErrorCode != 0) is { } refused
            ? (refused.ErrorCode, refused.ErrorMessage)
            : ((short)0, null),
        timeout,
        ct);

    /// <summary>Deletes ACLs.</summary>
    /// <returns>The number deleted.</returns>
    public static async Task<int> DeleteAclsAsync(
        this BrokerAdmin admin, IReadOnlyCollection<AccessRule> rules, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var count = 0;
        await admin.ChangeAsync<DeleteAclsResponse>(
            "ACLs were not removed",
            new DeleteAclsRequest
            {
                Filters =
                [
                    .. rules.Select(rule => new DeleteAclsRequest.DeleteAclsFilter
                    {
                        ResourceTypeFilter = (sbyte)rule.Resource,
                        ResourceNameFilter = rule.Name,
                        PatternTypeFilter = rule.IsPrefix ? Prefixed : Literal,
                        PrincipalFilter = rule.Principal,
                        HostFilter = rule.Host,
                        Operation = (sbyte)rule.Operation,
                        PermissionType = rule.IsAllowed ? Allowed : Forbidden,
                    }),
                ],
            },
            response =>
            {
                count = response.FilterResults.Sum(result => result.MatchingAcls.Count);
                return response.FilterResults.Find(result => result.ErrorCode != 0) is { } refused
                    ? (refused.ErrorCode, refused.ErrorMessage)
                    : ((short)0, null);
            },
            timeout,
            ct).ConfigureAwait(false);
        return count;
    }

    /// <summary>Changes a user's credentials for all mechanisms in one request. Apache Kafka allows only one change per user in a request,
    /// so after its rejection this method sends one request per mechanism.</summary>
    private static async Task ChangeAsync(
        BrokerAdmin admin, string user, AlterUserScramCredentialsRequest request, TimeSpan? timeout, CancellationToken ct)
    {
        var response = await admin.ChangeAsync<AlterUserScramCredentialsResponse>(
            $"User {user} was not changed",
            request,
            reply => MustSplit(reply) ? default : (reply.Results[0].ErrorCode, reply.Results[0].ErrorMessage),
            timeout,
            ct).ConfigureAwait(false);
        if (MustSplit(response))
        {
            var parts = request.Upsertions.Select(each => new AlterUserScramCredentialsRequest { Upsertions = [each] })
                .Concat(request.Deletions.Select(each => new AlterUserScramCredentialsRequest { Deletions = [each] }));
            foreach (var part in parts)
            {
                await ChangeAsync(admin, user, part, timeout, ct).ConfigureAwait(false);
            }
        }

        bool MustSplit(AlterUserScramCredentialsResponse reply) =>
            reply.Results[0].ErrorCode == (short)ErrorCode.DuplicateResource && request.Upsertions.Count + request.Deletions.Count > 1;
    }

    private static AlterUserScramCredentialsRequest.ScramCredentialUpsertion Upsertion(
        string user, string password, ScramMechanism mechanism)
    {
#pragma warning disable RS0030 // a salt must not be predictable
        var salt = RandomNumberGenerator.GetBytes(Scram.SaltBytes);
#pragma warning restore RS0030
        return new()
        {
            Name = user,
            Mechanism = (sbyte)mechanism,
            Iterations = Scram.IterationsMin,
            Salt = salt,
            SaltedPassword = Scram.SaltedPassword(mechanism, password, salt, Scram.IterationsMin),
        };
    }
}
