using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Administration;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Cluster;

/// <summary><c>cluster scrub [TOPIC]</c></summary>
internal static class ClusterScrubCommand
{
    /// <summary>A node that restarts continues its scrub, so the command waits this long for it.</summary>
    private static readonly TimeSpan AbsenceMax = TimeSpan.FromMinutes(1);

    public static Command Create(CliIo io)
    {
        var topic = new Argument<string?>("TOPIC")
        {
            Description = "Only this topic. Without it, all topics and the metadata log.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var wait = OptionFactory.Flag("--wait", "Wait for the result. The exit code is 1 if damage remains, or a replica was not checked.");
        var decode = OptionFactory.Flag(
            "--decode", "Also decompress and decode every record. This downloads the objects of tiered topics. It implies --wait.");
        var rate = OptionFactory.Bytes(
            "--rate", "Bytes per second that each node reads.", 64 * ByteSizes.KiB, 100L * ByteSizes.GiB, 256 * ByteSizes.MiB);
        var cancel = OptionFactory.Flag("--cancel", "Cancel all requested scrubs instead. Background scrubbing continues.");
        const string Description = "Verify all replicas and the existence of their objects now, and repair what is damaged.";
        return new Command("scrub", Description) { topic, wait, decode, rate, cancel }.WithAction(io, async context =>
        {
            var state = await ClusterState.ReadWithHiddenAsync(context.Admin, context.Cancellation);
            var scrub = new Scrub(context, Guid.NewGuid(), context.Get(topic), context.Get(rate), context.Get(decode));
            var nodes = NodesOf(state, scrub.Topic);
            var waits = context.Get(wait) || scrub.Decodes;
            await (context.Get(cancel) ? CancelAsync(context, state) : RunAsync(scrub, nodes, waits));
            if (waits && !context.Get(cancel) && context.ExitCode == CommandLine.Ok) await RequireSameLeadersAsync(scrub, state);
        });
    }

    private static NodeDescription[] NodesOf(ClusterState state, string? topic)
    {
        if (topic is null)
        {
            return [.. state.Cluster.Nodes];
        }

        var found = state.Topics.FirstOrDefault(each => each.Name == topic)
            ?? throw new CliException($"there is no topic {topic}: `actorbroker topics list` shows the topics");
        return [.. state.Cluster.Nodes.Where(node => found.Partitions.Any(partition => partition.Replicas.Contains(node.Id)))];
    }

    private static async Task CancelAsync(CommandContext context, ClusterState state)
    {
        NodeId[] online = [.. state.Cluster.Nodes.Where(node => !node.IsFenced).Select(node => node.Id)];
        var responses = await Task.WhenAll(online.Select(node => context.Admin.CancelScrubsAsync(node, context.Cancellation)));
        NodeId[] busy = [.. online.Where((_, i) => responses[i]?.IsCancelled == true)];
        context.Report(
            busy.Length == 0 ? "no requested scrub is running" : $"cancelled the scrubs of {MessageFormat.Nodes(busy)}",
            new() { ["cancelled"] = new JsonArray([.. busy.Select(node => (JsonNode)node.Value)]) });
    }

    private static async Task RunAsync(Scrub scrub, NodeDescription[] nodes, bool waits)
    {
        var (context, progress) = (scrub.Context, new Progress(scrub.Context.Io));
        var backoff = new Backoff(context.Io.Clock, Timeout.InfiniteTimeSpan);
        var all = await Task.WhenAll(nodes.Select(
            node => node.IsFenced ? Task.FromResult(new NodeScrub(node.Id, null, "the node is offline")) : scrub.StartAsync(node.Id)));
        while (waits && all.Count(each => each.IsRunning) is > 0 and var running)
        {
            var (done, total) = (all.Sum(each => each.Progress?.BytesChecked ?? 0), all.Sum(each => each.Progress?.BytesTotal ?? 0));
            progress.Report(
                $"checked {MessageFormat.Size(done)} of {MessageFormat.Size(Math.Max(done, total))}, found "
                    + $"{all.Sum(each => each.Progress?.Found ?? 0)}, "
                + $"repaired {all.Sum(each => each.Progress?.Repaired ?? 0)}; waiting for {MessageFormat.Count(running, "node")}");
            await backoff.WaitAsync(context.Cancellation);
            all = await Task.WhenAll(all.Select(each => each.IsRunning ? scrub.PollAsync(each) : Task.FromResult(each)));
        }

        Report(context, all, waits);
        context.ExitCode = all.All(each => waits ? each.IsClean : each.Failure is null) ? CommandLine.Ok : CommandLine.Failed;
    }

    /// <summary>Only a leader checks a partition's objects. After a change, each node may have passed it as a follower.</summary>
    private static async Task RequireSameLeadersAsync(Scrub scrub, ClusterState before)
    {
        var context = scrub.Context;
        var earlier = before.Partitions.ToDictionary(each => (each.Topic.Name, each.Partition.Number), each => each.Partition);
        var changed = (
            from now in (await ClusterState.ReadWithHiddenAsync(context.Admin, context.Cancellation)).Partitions
            let then = earlier.GetValueOrDefault((now.Topic.Name, now.Partition.Number), now.Partition)
            where now.Topic.Name == (scrub.Topic ?? now.Topic.Name)
                && (then.Leader != now.Partition.Leader || (then.Epoch != now.Partition.Epoch && then.Replicas.Length > 1))
            select new TopicPartition(now.Topic.Name, now.Partition.Number)).ToHashSet();
        if (changed.Count == 0) return;

        TopicPartition[] tiered = [.. (await ClusterSample.ReadAsync(context.Admin, context.Cancellation)).Metrics.Values
            .SelectMany(node => node.Topics)
            .SelectMany(topic => topic.Replicas.Where(replica => replica.RemoteBytes > 0)
                .Select(replica => new TopicPartition(topic.Name, replica.Partition)))
            .Where(changed.Contains)];
        if (tiered is [var first, ..])
        {
            await context.Output.FlushAsync(context.Cancellation);
            throw new CliException(
                $"the leader of {first} changed during the scrub, so its objects may not have been checked. "
                + $"Scrub these topics again: {string.Join(", ", tiered.Select(each => each.Topic).Distinct())}");
        }
    }

    private static void Report(CommandContext context, NodeScrub[] all, bool isFinal)
    {
        var table = new TextTable("NODE", "CHECKED", "FOUND", "REPAIRED", "REMAINING", "RESULT");
        foreach (var each in all)
        {
            var progress = each.Progress;
            table.Add(
                each.Node, MessageFormat.Size(progress?.BytesChecked ?? 0), progress?.Found ?? 0, progress?.Repaired ?? 0,
                progress?.Remaining ?? 0,
                each.Result);
        }

        context.List(table, all, each => new JsonObject
        {
            ["node"] = each.Node.Value,
            ["bytesChecked"] = each.Progress?.BytesChecked ?? 0,
            ["found"] = each.Progress?.Found ?? 0,
            ["repaired"] = each.Progress?.Repaired ?? 0,
            ["remaining"] = each.Progress?.Remaining ?? 0,
            ["skipped"] = each.Progress?.Skipped ?? 0,
            ["clean"] = each.IsClean,
            ["result"] = each.Result,
        });
        if (!context.IsJson && !isFinal)
        {
            context.Output.WriteAdvice("`actorbroker why --kind scrub` shows the results when the nodes are done.");
        }
        else if (!context.IsJson && all.Any(each => each.Progress?.Remaining > 0))
        {
            context.Output.WriteAdvice("`actorbroker doctor` lists the damaged ranges and their remedies.");
        }
    }

    /// <param name="Failure">Why the node's scrub has no result.</param>
    /// <param name="AbsentSince">When the node stopped responding.</param>
    private sealed record NodeScrub(NodeId Node, ScrubProgress? Progress, string? Failure, long? AbsentSince = null)
    {
        public bool IsRunning => Failure is null && Progress!.IsRunning;

        public bool IsClean => Failure is null && Progress is { IsRunning: false, IsCancelled: false, Remaining: 0, Skipped: 0 };

        public string Result => Failure is not null ? $"not checked: {Failure}" : Progress switch
        {
            { IsRunning: true } => "started",
            { IsCancelled: true } => "cancelled",
            { Remaining: > 0, Skipped: > 0 } => $"damaged: {Progress.FirstRemaining}; {SkippedBy(Progress)}",
            { Remaining: > 0 } => $"damaged: {Progress.FirstRemaining}",
            { Skipped: > 0 } => SkippedBy(Progress),
            _ => "ok",
        };

        private static string SkippedBy(ScrubProgress scrub) =>
            $"{MessageFormat.Count(scrub.Skipped, "replica")} not checked: {scrub.SkipReason}";
    }

    private sealed record Scrub(CommandContext Context, Guid Id, string? Topic, long BytesPerSecond, bool Decodes)
    {
        public async Task<NodeScrub> StartAsync(NodeId node)
        {
            try
            {
                var started = Decodes
                    ? await Context.Admin.StartDecodingScrubAsync(node, Id, Topic, BytesPerSecond, Context.Cancellation)
                    : await Context.Admin.StartScrubAsync(node, Id, Topic, BytesPerSecond, Context.Cancellation);
                return new(node, started, started is null ? "it is no ActorBroker node" : null);
            }
            catch (BrokerException cause) when (cause is BrokerTimeoutException or BrokerUnavailableException)
            {
                return new(node, null, cause.Message);
            }
        }

        public async Task<NodeScrub> PollAsync(NodeScrub before)
        {
            var clock = Context.Io.Clock;
            try
            {
                var now = await Context.Admin.DescribeScrubAsync(before.Node, Id, Context.Cancellation);
                return now is { IsKnown: true } ? new(before.Node, now, null) : await StartAsync(before.Node);
            }
            catch (BrokerException cause) when (cause is BrokerTimeoutException or BrokerUnavailableException)
            {
                var since = before.AbsentSince ?? clock.GetTimestamp();
                return before with { AbsentSince = since, Failure = clock.GetElapsedTime(since) >= AbsenceMax ? cause.Message : null };
            }
        }
    }
}
