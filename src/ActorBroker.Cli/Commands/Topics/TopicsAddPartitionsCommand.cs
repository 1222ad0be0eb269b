using System.CommandLine;
using System.Numerics;
using ActorBroker.Administration;
using ActorBroker.Cli.Administration;
using ActorBroker.Client;

namespace ActorBroker.Cli.Commands.Topics;

/// <summary><c>topics add-partitions NAME --total N</c></summary>
internal static class TopicsAddPartitionsCommand
{
    public static Command Create(CliIo io)
    {
        var name = SharedOptions.Topic();
        var total = OptionFactory.Number(
            "--total", "New partition count, which must be higher than the current one.", "N", 1, int.MaxValue);
        total.Required = true;
        const string Description = "Add partitions to a topic. This changes the partition of existing keys.";
        return new Command("add-partitions", Description) { name, total, Confirmation.Yes }.WithAction(io, async context =>
        {
            var (topic, count) = (context.Get(name), (int)context.Get(total)!.Value);
            await context.ConfirmOnTerminalAsync(() => EffectAsync(context, topic, count));
            await context.Admin.AddPartitionsAsync(topic, count, ct: context.Cancellation);
            await context.Admin.AwaitTopicAsync(topic, count, context.Cancellation);
            context.Report($"topic {topic} has {count} partitions", new() { ["topic"] = topic, ["partitions"] = count });
        });
    }

    /// <summary>A hash has the same remainder for both counts in gcd(old, new) of every <paramref name="total"/> cases.</summary>
    private static async Task<string?> EffectAsync(CommandContext context, string topic, int total)
    {
        var contents = await TopicContents.ReadAsync(context.Admin, topic, context.Cancellation);
        if (contents is null || contents.Records == 0 || contents.Topic.Partitions.Length >= total) return null;
        var moved = 100 - (100.0 * (int)BigInteger.GreatestCommonDivisor(contents.Topic.Partitions.Length, total) / total);
        return $"About {moved:0}% of the keys get another partition. The topic has {TopicContents.Text(contents.Records)}, which stay "
            + "where they are, so a consumer can read a key's new records before its old ones. This cannot be undone.";
    }
}
