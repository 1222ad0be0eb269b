using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Administration;
using ActorBroker.Backup.Trash;
using ActorBroker.Cli.Administration;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Topics;

/// <summary><c>topics alter NAME</c></summary>
internal static class TopicsAlterCommand
{
    public static Command Create(CliIo io)
    {
        var name = SharedOptions.Topic();
        var sets = OptionFactory.Many(
            "--config", "A setting and its new value, such as retention.ms=7d or retention.bytes=10GiB; may be repeated.", "NAME=VALUE");
        var deletes = OptionFactory.Many("--delete-config", "Reset a setting to its default; may be repeated.", "NAME");
        var replicas = OptionFactory.Number(
            "--replication-factor", "Replicas per partition; the cluster places them.", "N", 1, short.MaxValue);
        var wait = OptionFactory.Flag("--wait", "Wait until the replication factor is reached.");
        var purge = OptionFactory.Flag(
            "--purge", "Erase what a shortened retention removes or has removed, instead of keeping it in the trash.");
        const string Description = "Change the settings of a topic, and its replication factor.";
        var command = new Command("alter", Description) { name, sets, deletes, replicas, wait, purge, Confirmation.Yes };
        return command.WithAction(io, async context =>
        {
            var topic = context.Get(name);
            string[] reset = context.Get(deletes) ?? [];
            var set = Quantities.SettingValuesOf(
                OptionFactory.Settings("--config", context.Get(sets)).Where(pair => !reset.Contains(pair.Key)));
            await KeyPlacement.CompleteAsync(context, topic, set);
            KeyValuePair<string, string?>[] changes =
            [
                .. set.Select(pair => KeyValuePair.Create(pair.Key, (string?)pair.Value)),
                .. reset.Distinct().Select(each => KeyValuePair.Create(each, (string?)null)),
            ];
            var factor = (int?)context.Get(replicas);
            if (changes.Length == 0 && factor is null)
            {
                throw new UsageException("nothing to change: give --config NAME=VALUE, --delete-config NAME or --replication-factor N");
            }

            if (context.Get(wait) && factor is null)
            {
                throw new UsageException("there is nothing to wait for: --wait goes with --replication-factor");
            }

            await ConfirmAsync(context, topic, set, reset, context.Get(purge));
            if (changes.Length > 0) await context.Admin.AlterConfigsAsync(topic, set, reset, ct: context.Cancellation);
            if (context.Get(purge)) await context.Admin.PurgeRetentionAsync([topic], context.Cancellation);
            if (factor is { } wanted) await ReplicateAsync(context, topic, wanted, context.Get(wait));
            var sentences = changes.Select(
                change => change.Value is null ? $"{change.Key} back to its default" : $"{change.Key}={change.Value}");
            var json = new JsonObject { ["topic"] = topic, ["changed"] = changes.ToJson() };
            if (factor is not null) json["replicationFactor"] = factor;
            if (factor is not null)
            {
                sentences = sentences.Append($"replication factor {factor}{(context.Get(wait) ? "" : ", in progress")}");
            }

            context.Report($"changed topic {topic}: {string.Join(", ", sentences)}", json);
        });
    }

    private static async Task ConfirmAsync(
        CommandContext context, string topic, Dictionary<string, string> set, string[] reset, bool isPurged)
    {
        var effect = await SettingsEffect.OfAsync(
            context.Admin, topic, set, reset, () => context.TrashRetentionAsync(topic, isPurged), context.Cancellation);
        var earlier = isPurged ? await context.Admin.ListRetentionAsync([topic], context.Cancellation) : [];
        var purge = await TrashCommand.EffectOfPurgeAsync(context, earlier);
        if (effect.Sentences is [] && purge is null) return;

        // A script that says --purge means to erase records.
        var text = string.Join(' ', effect.Sentences.Append(purge).OfType<string>());
        var destroys = effect.RemovesRecords || purge is not null;
        await (destroys && (context.CanAsk() || !isPurged) ? context.ConfirmAsync(text) : context.NoteAsync(text));
    }

    private static async Task ReplicateAsync(CommandContext context, string topic, int factor, bool mustWait)
    {
        var description = await context.Admin.TopicAsync(topic, context.Cancellation);
        var partitions = description.Numbers().ToArray();
        await ReassignAsync(context.Admin, description, factor, context.Cancellation);
        if (!mustWait) return;
        var others = await context.UntilReassignedAsync(topic, partitions, partition => partition.Replicas.Length == factor);
        if (others.Length > 0)
        {
            throw new CliException(
                $"without {MessageFormat.Count(factor, "replica")}: "
                    + $"{ReassignmentWait.Names(topic, others.Select(partition => partition.Number))}; "
                    + "another reassignment replaced this one");
        }
    }

    private static async Task ReassignAsync(BrokerAdmin admin, TopicDescription topic, int factor, CancellationToken ct)
    {
        try
        {
            await admin.ReplicatePartitionsAsync([.. topic.Numbers().Select(Named)], factor, ct: ct);
        }
        catch (BrokerException refused) when (refused.Error == SessionError.InvalidRequest)
        {
            // Apache Kafka rejects a reassignment that names no nodes, so this tool chooses them. If all nodes have the drain setting, the
            // cluster is ActorBroker. Its rejection is rethrown, because naming the nodes would end the topic's automatic placement.
            var nodes = (await admin.DescribeClusterAsync(ct: ct)).Nodes;
            var settings = await admin.DescribeConfigsAsync([.. nodes.Select(node => node.Id)], ct: ct);
            if (settings.Values.All(ofNode => ofNode.Any(setting => setting.Name == ClusterAdmin.DrainSetting))) throw;
            foreach (var alike in ReplicaPlacement.Plan(topic, nodes, factor).GroupBy(each => string.Join(',', each.Value)))
            {
                await admin.ReassignPartitionsAsync([.. alike.Select(each => Named(each.Key))], alike.First().Value, ct: ct);
            }
        }

        TopicPartition Named(int partition) => new(topic.Name, partition);
    }
}
