using ActorBroker.Cli.Administration;
using ActorBroker.Client;

namespace ActorBroker.Cli.Doctor;

/// <summary>Runs all checks. The web console compiles them too, so they use only the client's public API.</summary>
internal static class Diagnosis
{
    public const string NotChecked = "not-checked";

    /// <param name="client">See <see cref="ConnectorChecks.FindAsync"/>.</param>
    /// <param name="deadLetters">Replaces that check, which reads every dead letter, with a caching one.</param>
    public static async Task<IEnumerable<Finding>> FindAsync(
        BrokerAdmin admin, Func<Task<BrokerClient>> client, ClusterSample load, CancellationToken ct,
        Func<Task<IEnumerable<Finding>>>? deadLetters = null)
    {
        var groups = new GroupChecks(admin, load, ct);
        IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>> configs = new Dictionary<string, IReadOnlyList<ConfigEntry>>();
        var found = await Task.WhenAll(
            CheckAsync("settings of topics", async () =>
            {
                if (load.State.Topics.Count > 0)
                {
                    configs = await admin.DescribeConfigsAsync([.. load.State.Topics.Select(topic => topic.Name)], ct: ct);
                }

                return [];
            }),
            CheckAsync("disks", () => load.Metrics.Count > 0
                ? Task.FromResult<IEnumerable<Finding>>([])
                : throw new CliException("no node reports metrics to this client; an ActorBroker node does with Describe on the cluster")),
            CheckAsync("committed offsets", groups.OfCommittedOffsetsAsync),
            CheckAsync(
                "members of groups",
                () => load.Unresponsive.Count == 0 ? groups.OfMembersAsync() : throw new CliException("a node does not respond")),
            CheckAsync(
                "transactions",
                () => load.Unresponsive.Count == 0 ? groups.OfTransactionsAsync() : throw new CliException("a node does not respond")),
            CheckAsync("share groups", new ShareChecks(admin, load, ct).FindAsync),
            CheckAsync("connectors", () => ConnectorChecks.FindAsync(client, load, admin.Options.Clock, ct)),
            CheckAsync("dead letters", deadLetters ?? groups.OfDeadLettersAsync));
        return [.. NodeChecks.Of(load, admin.Options.Security), .. TopicChecks.Of(load, configs), .. found.SelectMany(each => each)];
    }

    /// <summary>Reports a check that cannot run as a finding, so that it neither stops the others nor appears to have passed.</summary>
    private static async Task<IEnumerable<Finding>> CheckAsync(string what, Func<Task<IEnumerable<Finding>>> check)
    {
        try
        {
            return await check();
        }
        catch (Exception failure) when (failure is BrokerException or CliException)
        {
            return [new Finding(
                Severity.Advice, NotChecked, what, $"{what} are not checked: {failure.Message.TrimEnd('.')}", "fix that, then check again",
                "doctor")];
        }
    }
}
