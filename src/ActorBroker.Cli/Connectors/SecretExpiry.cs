using System.Globalization;
using ActorBroker.Cli.Commands;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Cli.Connectors;

/// <summary>Limits how long a literal secret, which an earlier release has stored, outlives the description that held it.</summary>
/// <remarks>Without a deadline, a topic with so few records is compacted after a week.</remarks>
internal static class SecretExpiry
{
    private const string Setting = "max.compaction.lag.ms";
    private const long LagMs = 60_000;

    /// <summary>Gives the topic a deadline for compaction, unless it has an earlier one.</summary>
    /// <param name="stored">The description that is about to be replaced.</param>
    public static async Task ArrangeAsync(CommandContext context, ConnectorCatalog catalog, ConnectorDescription stored)
    {
        if (!stored.Settings.Any(LiteralSecrets.IsIn)) return;
        var (admin, descriptions, ct) = (context.Admin, catalog.Descriptions, context.Cancellation);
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
            context.Io.Error.WriteLine($"warning: the old secret of {stored.Name} stays in {descriptions.Name} for up to a week after its "
                + $"removal, because {Setting} could not be set ({refused.Message})");
        }
    }
}
