using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Backup;

/// <summary>The settings that belong to no topic: the content of <c>settings.json</c>.</summary>
/// <param name="Defaults">The cluster-wide topic defaults, by Kafka's names of broker settings.</param>
/// <param name="Groups">The overrides of each group that has any.</param>
internal sealed record SettingsBackup(Dictionary<string, string> Defaults, Dictionary<string, Dictionary<string, string>> Groups)
{
    private const string AllNodes = "", InSyncMin = "min.insync.replicas";
    private const sbyte GroupResource = 32;
    private const ConfigSource OfGroup = (ConfigSource)8;

    public static SettingsBackup? Read(BackupFolder folder) => CheckedJson.Read(PathIn(folder), BackupJson.Default.SettingsBackup);

    /// <summary>Backs up the defaults and the settings of the chosen groups. What the user may not read keeps its earlier backup.</summary>
    /// <param name="denied">Receives what is left out, and the permission for it.</param>
    public static async Task TakeAsync(
        BrokerAdmin admin, BackupFolder folder, NameFilter groups, Action<string> denied, CancellationToken ct)
    {
        var earlier = Read(folder);
        var (defaults, byGroup) = (earlier?.Defaults ?? [], earlier?.Groups ?? []);
        try
        {
            defaults = await DefaultsAsync(admin, ct);
            var listed = groups.IsNone ? [] : await ListGroupsAsync(admin, ct);
            foreach (var group in listed.Union(byGroup.Keys).Where(groups.Matches).ToArray())
            {
                var reading = OverridesAsync(admin, group, ct);
                if (await reading.IsNotAllowedAsync()) denied($"the settings of group {group} (DescribeConfigs on it)");
                else if (await reading is { Count: > 0 } overrides) byGroup[group] = overrides;
                else byGroup.Remove(group);
            }
        }
        catch (BrokerException refused) when (refused.Error == SessionError.NotAllowed)
        {
            denied("topic defaults and group settings (DescribeConfigs on the cluster)");
        }

        if (earlier is not null || defaults.Count + byGroup.Count > 0)
        {
            CheckedJson.Write(PathIn(folder), new(defaults, byGroup), BackupJson.Default.SettingsBackup);
        }
    }

    /// <summary>Adds the defaults that the cluster lacks, unless they would change topics of its own, whose records they might
    /// delete.</summary>
    public async Task RestoreDefaultsAsync(BrokerAdmin admin, int ownTopics, int nodes, Action<string> report, CancellationToken ct)
    {
        if (Defaults.Count == 0) return;
        foreach (var (name, stored) in Defaults.ExceptBy((await DefaultsAsync(admin, ct)).Keys, setting => setting.Key))
        {
            var value = name == InSyncMin && int.TryParse(stored, CultureInfo.InvariantCulture, out var least) && least > nodes
                ? $"{nodes}"
                : stored;
            var refusal = ownTopics > 0
                ? $"it would change the {MessageFormat.Count(ownTopics, "topic")} that the cluster has already"
                : await WhyRefusedAsync(admin.AlterResourceAsync(
                    ConfigAdmin.NodeResource, AllNodes, "The default was not set", new Dictionary<string, string> { [name] = value }, null,
                    isValidateOnly: false, null, ct));
            report($"the cluster-wide default {name}={value} is {(refusal is null ? "restored" : $"not restored: {refusal}")}");
        }
    }

    /// <summary>Adds the settings that the groups lack.</summary>
    public async Task RestoreGroupsAsync(BrokerAdmin admin, Func<string, bool> isChosen, CancellationToken ct)
    {
        foreach (var (group, settings) in Groups.Where(group => isChosen(group.Key)))
        {
            var missing = settings.ExceptBy((await OverridesAsync(admin, group, ct)).Keys, setting => setting.Key).ToDictionary();
            if (missing.Count > 0 && await WhyRefusedAsync(admin.AlterGroupConfigsAsync(group, missing, ct: ct)) is { } refusal)
            {
                throw new BackupException($"all records are restored. {refusal}: fix that and repeat the command, or leave the group out "
                    + "with --groups");
            }
        }
    }

    private static BackupPath PathIn(BackupFolder folder) => folder.Root / "settings.json";

    private static async Task<string?> WhyRefusedAsync(Task change)
    {
        try
        {
            await change;
            return null;
        }
        catch (BrokerException refused) when (refused.Error == SessionError.InvalidConfig)
        {
            return refused.Message;
        }
    }

    private static async Task<Dictionary<string, string>> DefaultsAsync(BrokerAdmin admin, CancellationToken ct)
    {
        var names = new Dictionary<string, int> { [AllNodes] = 0 };
        var found = await admin.DescribeResourcesAsync(ConfigAdmin.NodeResource, names, "Could not describe the defaults", null, ct);
        return ValuesFrom(ConfigSource.Cluster, found[0]);
    }

    private static async Task<Dictionary<string, string>> OverridesAsync(BrokerAdmin admin, string group, CancellationToken ct) =>
        ValuesFrom(OfGroup, await admin.DescribeGroupConfigsAsync(group, ct: ct));

    private static Dictionary<string, string> ValuesFrom(ConfigSource source, IEnumerable<ConfigEntry> settings) =>
        settings.Where(each => each.Source == source && each.Value is not null).ToDictionary(each => each.Name, each => each.Value!);

    /// <summary>Lists the groups that have settings, also those that do not exist yet. Kafka can list them since 4.1.</summary>
    private static Task<string[]> ListGroupsAsync(BrokerAdmin admin, CancellationToken ct)
    {
        const string Failure = "Could not list the groups that have settings";
        return admin.Brokers.RetryAsync<string[]>(Failure, async end =>
        {
            var broker = await admin.Brokers.ConnectToAnyAsync(end);
            if (broker.Versions.Choose(ApiKey.ListClientMetricsResources) is null or 0) return [];
            var request = new ListClientMetricsResourcesRequest { ResourceTypes = [GroupResource] };
            var response = await admin.Brokers.RequestAsync<ListClientMetricsResourcesResponse>(broker, request, end);
            KafkaErrors.ThrowIf(response.ErrorCode, Failure);
            return [.. response.ConfigResources.Select(resource => resource.ResourceName)];
        }, null, ct);
    }
}
