using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect;

/// <summary>Limits how long a literal secret, which an earlier release has stored, outlives the description that held it.</summary>
/// <remarks>Without a deadline, a topic with so few records is compacted after a week.</remarks>
internal static class SecretExpiry
{
    private const string Setting = "max.compaction.lag.ms";
    private const long LagMs = 60_000;

    /// <summary>Gives the topic a deadline for compaction, unless it has an earlier one.</summary>
    /// <param name="stored">The description that is about to be replaced.</param>
    public static async Task ArrangeAsync(
        BrokerAdmin admin, ConnectorCatalog catalog, ConnectorDescription stored, Action<string> warn, CancellationToken ct)
    {
        if (!stored.Settings.Any(LiteralSecrets.IsIn)) return;
        var descriptions = catalog.Descriptions;
        try
        {
            var current = (await admin.DescribeConfigsAsync(descriptions.Name, ct: ct)).FirstOrDefault(each => each.Name == Setting)?.Value;
            if (!long.TryParse(current, CultureInfo.InvariantCulture, out var lagMs) || lagMs > LagMs)
            {
                await admin.AlterConfigsAsync(descriptions.Name, new Dictionary<string, string> { [Setting] = $"{LagMs}" }, ct: ct);
            }
        }
        catch (BrokerException refused)
        {
            warn($"the old secret of {stored.Name} stays in {descriptions.Name} for up to a week after its "
                + $"removal, because {Setting} could not be set ({refused.Message})");
        }
    }
}
