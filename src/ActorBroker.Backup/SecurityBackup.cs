using ActorBroker.Client;
using ActorBroker.Client.Links;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Backup;

/// <param name="Verifier">The salted hash of the password; null if the cluster does not export it.</param>
internal sealed record BackedUpCredential(string User, sbyte Mechanism, string? Verifier);

/// <summary>The users, ACLs and quotas of a cluster: the content of <c>security.json</c>.</summary>
internal sealed record SecurityBackup(
    IReadOnlyList<BackedUpCredential> Users, IReadOnlyList<AccessRule> Acls, IReadOnlyList<ClientQuota> Quotas)
{
    public static SecurityBackup? Read(BackupFolder folder) => CheckedJson.Read(PathIn(folder), BackupJson.Default.SecurityBackup);

    /// <summary>Backs up users, ACLs and quotas. If the user may not read one of the three, its earlier backup is kept.</summary>
    /// <param name="denied">Receives what is left out, and the permission for it.</param>
    public static async Task TakeAsync(
        BrokerAdmin admin, BackupFolder folder, Action<string> report, Action<string> denied, CancellationToken ct)
    {
        var earlier = Read(folder);
        var backup = new SecurityBackup(
            await OrEarlierAsync(ExportUsersAsync(admin, ct), earlier?.Users, "users", "Alter"),
            await OrEarlierAsync(AccessSync.ListAclsAsync(admin, ct), earlier?.Acls, "ACLs", "Describe"),
            await OrEarlierAsync(admin.ListQuotasAsync(ct: ct), earlier?.Quotas, "quotas", "DescribeConfigs"));
        if (earlier is not null || backup.Users.Count + backup.Acls.Count + backup.Quotas.Count > 0)
        {
            CheckedJson.Write(PathIn(folder), backup, BackupJson.Default.SecurityBackup);
        }

        async Task<IReadOnlyList<T>> OrEarlierAsync<T>(
            Task<IReadOnlyList<T>> reading, IReadOnlyList<T>? before, string what, string operation)
        {
            try
            {
                return await reading.IfSupportedAsync() ?? [];
            }
            catch (BrokerException refused) when (!refused.IsRetriable)
            {
                // Any other refusal means that the cluster has none, as when Kafka runs without an authorizer.
                if (refused.Error == SessionError.NotAllowed) denied($"{what} ({operation} on the cluster, or add --no-security)");
                else report($"{what} are not backed up: {refused.Message}");
                return before ?? [];
            }
        }
    }

    /// <summary>Adds what the cluster lacks. Existing passwords and quotas are not changed.</summary>
    public async Task RestoreAsync(BrokerAdmin admin, Action<string> report, CancellationToken ct)
    {
        var existing = Users.Count == 0 ? [] : (await admin.ListUsersAsync(ct: ct)).Keys;
        var (users, quotas) = (0, 0);
        foreach (var user in Users.GroupBy(credential => credential.User).ExceptBy(existing, user => user.Key))
        {
            users += Count($"user {user.Key}", user.Any(credential => credential.Verifier is null)
                ? "the source did not export its password; set one with `actorbroker users set`"
                : await AccessSync.WhyInvalidAsync(ImportAsync(admin, user, ct)));
        }

        var refused = await AccessSync.AddAclsAsync(admin, Acls, ct);
        var acls = Acls.Sum(rule => Count($"ACL {rule}", refused.GetValueOrDefault(rule)));
        var own = AccessSync.LimitsOf(Quotas.Count == 0 ? [] : await admin.ListQuotasAsync(ct: ct));
        foreach (var (key, (client, name, value)) in AccessSync.LimitsOf(Quotas).Where(limit => !own.ContainsKey(limit.Key)))
        {
            var change = admin.AlterQuotaAsync(client, new Dictionary<string, double> { [name] = value }, ct: ct);
            quotas += Count(key, await AccessSync.WhyInvalidAsync(change));
        }

        report(
            $"restored {MessageFormat.Count(users, "user")}, {MessageFormat.Count(acls, "ACL")} and "
                + $"{MessageFormat.Count(quotas, "quota")}");

        int Count(string what, string? refusal)
        {
            if (refusal is not null)
            {
                report($"warning: {what} is not restored: {refusal}");
            }

            return refusal is null ? 1 : 0;
        }
    }

    private static BackupPath PathIn(BackupFolder folder) => folder.Root / "security.json";

    private static Task<IReadOnlyList<BackedUpCredential>> ExportUsersAsync(BrokerAdmin admin, CancellationToken ct) =>
        admin.Brokers.RetryAsync<IReadOnlyList<BackedUpCredential>>("Could not list users", async end =>
        {
            var request = new DescribeUserScramCredentialsRequest { Users = null, IncludeVerifiers = true };
            var response = await admin.Brokers.RequestAsync<DescribeUserScramCredentialsResponse>(
                await admin.Brokers.ConnectToAnyAsync(end), request, end);
            KafkaErrors.ThrowIf(response.ErrorCode, "Could not list users", response.ErrorMessage);
            return
            [
                .. response.Results.SelectMany(
                    user => user.CredentialInfos, (user, each) => new BackedUpCredential(user.User, each.Mechanism, each.Verifier)),
            ];
        }, null, ct);

    /// <summary>Creates a user from its password hashes, which are sent in the nonstandard field <c>Verifier</c>. A broker that ignores the
    /// field sees 0 SCRAM iterations, and refuses the request rather than set an empty password.</summary>
    private static async Task ImportAsync(BrokerAdmin admin, IEnumerable<BackedUpCredential> credentials, CancellationToken ct)
    {
        var request = new AlterUserScramCredentialsRequest();
        foreach (var credential in credentials)
        {
            request.Upsertions.Add(new() { Name = credential.User, Mechanism = credential.Mechanism, Verifier = credential.Verifier });
        }

        await admin.ChangeAsync<AlterUserScramCredentialsResponse>(
            "A user was not restored", request, response => (response.Results[0].ErrorCode, response.Results[0].ErrorMessage), null, ct);
    }
}
