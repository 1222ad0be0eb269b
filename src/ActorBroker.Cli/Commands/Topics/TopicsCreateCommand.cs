using System.CommandLine;
using ActorBroker.Administration;
using ActorBroker.Cli.Administration;
using ActorBroker.Client;

namespace ActorBroker.Cli.Commands.Topics;

/// <summary><c>topics create NAME</c></summary>
internal static class TopicsCreateCommand
{
    private const int AsConfigured = -1;

    public static Command Create(CliIo io)
    {
        var name = new Argument<string>("NAME") { Description = $"{TopicNameRule.Text}." };
        var partitions = OptionFactory.Number("--partitions", "Number of partitions. Default: the broker's setting.", "N", 1, int.MaxValue);
        var replicas = OptionFactory.Number(
            "--replication-factor", "Replicas per partition. Default: the broker's setting.", "N", 1, short.MaxValue);
        var configs = OptionFactory.Many(
            "--config", "A setting of the topic, such as retention.ms=12h; may be repeated.", "NAME=VALUE");
        var ifAbsent = OptionFactory.Flag("--if-not-exists", "Succeed if the topic already exists.");
        return new Command("create", "Create a topic.") { name, partitions, replicas, configs, ifAbsent }.WithAction(io, async context =>
        {
            var topic = context.Get(name);
            var settings = Quantities.SettingValuesOf(OptionFactory.Settings("--config", context.Get(configs)));
            var isNew = true;
            try
            {
                await context.Admin.CreateTopicAsync(
                    new NewTopic(
                        topic, (int)(context.Get(partitions) ?? AsConfigured), (int)(context.Get(replicas) ?? AsConfigured), settings),
                            ct: context.Cancellation);
            }
            catch (TopicExistsException) when (context.Get(ifAbsent))
            {
                isNew = false;
            }

            var info = await context.Admin.AwaitTopicAsync(topic, partitionsMin: 1, context.Cancellation);
            context.Report(
                isNew
                    ? $"created topic {topic}: {MessageFormat.Count(info.Partitions.Length, "partition")}, replication factor "
                        + $"{info.ReplicationFactor()}"
                    : $"topic {topic} exists already",
                new()
                {
                    ["topic"] = topic,
                    ["created"] = isNew,
                    ["partitions"] = info.Partitions.Length,
                    ["replicationFactor"] = info.ReplicationFactor(),
                });
        });
    }
}
