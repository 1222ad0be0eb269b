using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Administration;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Streams;

/// <summary><c>streams reset TOPOLOGY</c></summary>
internal static class StreamsResetCommand
{
    public static Command Create(CliIo io)
    {
        var name = new Argument<string>("TOPOLOGY") { Description = "Name of the topology. All its instances must be stopped." };
        var execute = OptionFactory.Flag("--execute", "Apply the reset. The default is a dry run.");
        const string Help = "Delete a topology's state and offsets, so that it reprocesses its input. Output, late events and dead letters "
            + "stay.";
        return new Command("reset", Help) { name, execute }.WithAction(io, async context =>
        {
            var topology = context.Get(name);
            var topics = await InternalTopicsAsync(context, topology);
            if (!context.Get(execute) && !context.IsJson) await context.NoteAsync(await EffectAsync(context, topics));
            if (context.Get(execute))
            {
                await DeleteGroupAsync(context, topology);
                foreach (var topic in topics) await context.Admin.DeleteTopicAsync(topic, ct: context.Cancellation);
            }

            if (!context.IsJson)
            {
                context.Output.WriteLine(context.Get(execute)
                    ? $"topology {topology} was reset: its group and these topics were deleted:"
                    : $"topology {topology} would lose its group and these topics; --execute deletes them:");
            }

            var table = new TextTable("TOPIC");
            foreach (var topic in topics) table.Add(topic);
            context.List(table, topics, topic => new JsonObject { ["topic"] = topic, ["deleted"] = context.Get(execute) });
        });
    }

    private static async Task<string> EffectAsync(CommandContext context, List<string> topics)
    {
        var contents = await Task.WhenAll(topics.Select(topic => TopicContents.ReadAsync(context.Admin, topic, context.Cancellation)));
        var records = contents.Aggregate((long?)0, (sum, each) => sum + each?.Records);
        return $"A reset deletes {TopicContents.Text(records)} in {MessageFormat.Count(topics.Count, "topic")}. "
            + "The topology then writes its output again.";
    }

    /// <returns>The existing topics. The one that lists the others is last, so that an interrupted reset can be repeated.</returns>
    private static async Task<List<string>> InternalTopicsAsync(CommandContext context, string topology)
    {
        var metadata = topology + InternalNames.TopologySuffix;
        if (await context.Admin.FindTopicAsync(metadata, context.Cancellation) is null)
        {
            throw new CliException($"there is no topology '{topology}', or it was already reset: the topic '{metadata}' does not exist");
        }

        var listed = await ReadListAsync(context, metadata) ?? throw new CliException(
            $"topology '{topology}' has not listed its topics in '{metadata}': run it once with ActorBroker.Streams 1.3 or later");
        List<string> existing = [];
        foreach (var topic in listed.Where(topic => topic.StartsWith($"{topology}-", StringComparison.Ordinal))
            .Append(topology + InternalNames.MembersSuffix).Distinct().Order(StringComparer.Ordinal))
        {
            if (await context.Admin.FindTopicAsync(topic, context.Cancellation) is not null) existing.Add(topic);
        }

        return [.. existing, metadata];
    }

    private static async Task<string[]?> ReadListAsync(CommandContext context, string metadata)
    {
        var partition = new TopicPartition(metadata, 0);
        var ends = await context.Admin.OffsetsAsync([partition], OffsetSpec.Latest, ct: context.Cancellation);
        await using var consumer = (await context.ClientAsync()).CreateConsumer<string?, string?>();
        consumer.Assign(new TopicPartitionStart(partition, Start.Earliest) { End = ends[partition].Offset });
        string? list = null;
        await foreach (var record in consumer.WithCancellation(context.Cancellation))
        {
            if (record.Key == InternalNames.TopologyTopicsKey) list = record.Value;
        }

        try
        {
            return list is null ? null : [.. JsonElement.Parse(list).EnumerateArray().Select(topic => $"{topic}")];
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException)
        {
            throw new CliException($"the list of topics in '{metadata}' is not a JSON array, so a topology has not written it", cause);
        }
    }

    /// <summary>The broker refuses to delete a group with members, so a running topology keeps its topics.</summary>
    private static async Task DeleteGroupAsync(CommandContext context, string topology)
    {
        try
        {
            await context.Admin.DeleteGroupAsync(topology, ct: context.Cancellation);
        }
        catch (GroupException none) when (none.Error == SessionError.GroupNotFound)
        {
            // It has never committed, or an interrupted reset has deleted it.
        }
        catch (GroupException running) when (running.Error == SessionError.NonEmptyGroup)
        {
            throw new CliException($"topology '{topology}' is running: stop all its instances first", running);
        }
    }
}
