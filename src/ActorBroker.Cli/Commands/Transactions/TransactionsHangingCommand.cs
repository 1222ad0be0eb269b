using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Administration;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Transactions;

/// <summary><c>transactions hanging TOPIC</c></summary>
internal static class TransactionsHangingCommand
{
    public static Command Create(CliIo io)
    {
        var name = SharedOptions.Topic();
        var abort = OptionFactory.Flag("--abort", "Abort them, which unblocks read_committed consumers.");
        return new Command(
            "hanging", "Find transactions that are open in a topic, and that no coordinator will end.") { name, abort }.WithAction(
            io, async context =>
        {
            var topic = context.Get(name);
            TopicPartition[] partitions =
                [.. (await context.Admin.TopicAsync(topic, context.Cancellation)).Numbers()
                    .Select(number => new TopicPartition(topic, number))];
            var (open, hanging) = await OpenTransactions.ReadAsync(context.Admin, partitions, context.Cancellation);
            foreach (var producer in context.Get(abort) ? hanging : [])
            {
                await context.Admin.AbortInPartitionAsync(producer, ct: context.Cancellation);
            }

            if (!context.IsJson && hanging.Count == 0)
            {
                context.Output.WriteLine(
                    $"no transaction hangs in "
                        + $"{topic}{(open == 0 ? "" : $"; {MessageFormat.Count(open, "open one")} will be ended by a coordinator")}");
                return;
            }

            var table = new TextTable("PARTITION", "PRODUCER", "EPOCH", "FROM OFFSET", context.Get(abort) ? "ABORTED" : "LAST WRITE");
            foreach (var producer in hanging)
            {
                table.Add(
                    producer.Partition.Partition, producer.ProducerId, producer.ProducerEpoch, producer.TransactionStart.Value,
                    context.Get(abort) ? "yes" : $"{producer.LastWrite:yyyy-MM-ddTHH:mm:ssZ}");
            }

            context.List(table, hanging, producer => new JsonObject
            {
                ["partition"] = producer.Partition.Partition,
                ["producer"] = producer.ProducerId,
                ["epoch"] = producer.ProducerEpoch,
                ["from"] = producer.TransactionStart.Value,
                ["aborted"] = context.Get(abort),
            });
        });
    }
}
