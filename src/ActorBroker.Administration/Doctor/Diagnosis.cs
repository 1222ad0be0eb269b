using ActorBroker.Administration.Doctor.Catalog;
using ActorBroker.Client;

namespace ActorBroker.Administration.Doctor;

/// <summary>Runs all checks.</summary>
internal static class Diagnosis
{
    public const string NotChecked = "not-checked";

    /// <param name="client">See <see cref="ConnectorChecks.FindAsync"/>.</param>
    /// <param name="deadLetters">An optional replacement for the dead-letter check. That check reads every dead letter, so a caller may
    /// supply a version that caches its result.</param>
    public static async Task<IEnumerable<Finding>> FindAsync(
        BrokerAdmin admin, Func<Task<BrokerClient>> client, ClusterSample sample, CancellationToken ct,
        Func<Task<IEnumerable<Finding>>>? deadLetters = null)
    {
        var groups = new GroupChecks(admin, sample, ct);
        IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>> configs = new Dictionary<string, IReadOnlyList<ConfigEntry>>();
        var found = await Task.WhenAll(
            CheckAsync("settings of topics", async () =>
            {
                if (sample.State.Topics.Count > 0)
                {
                    configs = await admin.DescribeConfigsAsync([.. sample.State.Topics.Select(topic => topic.Name)], ct: ct);
                }

                return await CheckAsync("schema violations", () => ValidationChecks.FindAsync(admin, sample, configs, ct));
            }),
            CheckAsync("disks", () => sample.Metrics.Count > 0
                ? Task.FromResult<IEnumerable<Finding>>([])
                : throw new AdministrationException(
                    "no node reports metrics to this client; an ActorBroker node does with Describe on the cluster")),
            CheckAsync(
                "committed offsets", async () => (await groups.OfCommittedOffsetsAsync()).Concat(await groups.OfOffsetsPastTheEndAsync())),
            CheckAsync("members of groups", () => WithAllNodes(groups.OfMembersAsync)),
            CheckAsync("transactions", () => WithAllNodes(groups.OfTransactionsAsync)),
            CheckAsync("share groups", new ShareChecks(admin, sample, ct).FindAsync),
            CheckAsync("connectors", () => ConnectorChecks.FindAsync(client, sample, admin.Options.Clock, ct)),
            CheckAsync("dead letters", deadLetters ?? groups.OfDeadLettersAsync));
        var trash = await DiskChecks.MeasureTrashAsync(admin, sample, ct);
        var sinks = new SinkHoldChecks(admin, sample, configs, ct);
        var held = await CheckAsync("sinks that hold records", () => sinks.FindAsync(client));
        return
        [
            .. AlarmChecks.Of(sample), .. NoticeChecks.Of(sample), .. NodeChecks.Of(sample, admin.Options.Security, trash, sinks.LargestOn),
            .. TopicChecks.Of(sample, configs), .. found.SelectMany(each => each), .. held,
        ];

        Task<IEnumerable<Finding>> WithAllNodes(Func<Task<IEnumerable<Finding>>> check) =>
            sample.Unresponsive.Count == 0 ? check() : throw new AdministrationException("a node does not respond");
    }

    /// <summary>Reports a check that cannot run as a finding, so that it neither stops the others nor appears to have passed.</summary>
    private static async Task<IEnumerable<Finding>> CheckAsync(string what, Func<Task<IEnumerable<Finding>>> check)
    {
        try
        {
            return await check();
        }
        catch (Exception failure) when (failure is BrokerException or AdministrationException)
        {
            return [NodeDefinitions.NotChecked.FindingOf(what, $"{what} are not checked: {failure.Message.TrimEnd('.')}")];
        }
    }
}
