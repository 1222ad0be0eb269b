using System.CommandLine;
using ActorBroker.Administration;
using ActorBroker.Cli.Administration;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Topics;

/// <summary><c>topics elect [TOPIC]</c></summary>
internal static class TopicsElectCommand
{
    public static Command Create(CliIo io)
    {
        var name = new Argument<string?>("TOPIC") { Description = "Only this topic; otherwise all.", Arity = ArgumentArity.ZeroOrOne };
        var accept = OptionFactory.Flag(
            "--accept-loss", "Unclean leader election for partitions without a majority. Can lose acknowledged records.");
        return new Command("elect", "Elect the preferred leaders.") { name, accept }.WithAction(io, async context =>
        {
            var topic = context.Get(name) is { } named ? await context.Admin.TopicAsync(named, context.Cancellation) : null;
            var partitions = topic?.Partitions.Select(partition => new TopicPartition(topic.Name, partition.Number)).ToArray();
            var state = context.Get(accept) ? await TryReadStateAsync(context) : null;
            var elections = await context.Admin.ElectLeadersAsync(partitions, context.Get(accept), ct: context.Cancellation);
            var elected = elections.Where(election => election.Refusal is null).Select(election => election.Partition.ToString()).ToArray();
            var refused = elections.Where(election => election.Refusal is not null).ToArray();
            if (refused.Length == 0 || (context.Get(accept) && elected.Length > 0))
            {
                var names = string.Join(", ", elected);
                var source = elections.Any(
                    election => election.Refusal is null && state?.LostTopics.Contains(election.Partition.Topic) != false)
                    ? "with the records that are left on one replica, which may be none"
                    : "from one surviving replica, which may lack the latest records";
                context.Report(
                    elected.Length == 0 ? "all have their leaders"
                    : context.Get(accept)
                    ? $"{MessageFormat.Count(elected.Length, "partition")} {(elected.Length == 1 ? "continues" : "continue")} {source}: "
                        + $"{names}"
                    : $"elected: {names}",
                    new() { ["elected"] = elected.ToJson(name => name) });
            }

            if (refused.Length > 0)
            {
                await context.Output.FlushAsync(context.Cancellation);    // unclean elections are reported even if others failed
                throw new CliException(
                    $"{refused[0].Partition} has no new leader: "
                        + $"{refused[0].Refusal}{(refused.Length == 1 ? "" : $"; nor have {refused.Length - 1} more")}");
            }
        });
    }

    /// <summary>The state only chooses the wording of the result, so the election is requested even if it cannot be read.</summary>
    private static async Task<ClusterState?> TryReadStateAsync(CommandContext context)
    {
        try
        {
            return await ClusterState.ReadAsync(context.Admin, allowPartial: true, context.Cancellation);
        }
        catch (BrokerException)
        {
            return null;
        }
    }
}
