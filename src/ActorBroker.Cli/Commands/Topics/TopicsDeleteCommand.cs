using System.CommandLine;
using ActorBroker.Backup.Trash;
using ActorBroker.Client;

namespace ActorBroker.Cli.Commands.Topics;

/// <summary><c>topics delete NAME</c></summary>
internal static class TopicsDeleteCommand
{
    public static Command Create(CliIo io)
    {
        var name = SharedOptions.Topic();
        var purge = OptionFactory.Flag("--purge", "Erase the records at once, instead of keeping them in the trash.");
        return new Command("delete", "Delete a topic and all its records.") { name, purge }.WithAction(io, async context =>
        {
            if (!context.Get(purge))
            {
                await context.Admin.DeleteTopicAsync(context.Get(name), ct: context.Cancellation);
            }
            else if (await context.Admin.PurgeTopicAsync(context.Get(name), context.Cancellation))
            {
                await io.Error.WriteLineAsync(
                    $"warning: the trash still holds an earlier topic of that name: see `{CommandLine.Name} trash list`");
            }

            context.Report($"deleted topic {context.Get(name)}", new() { ["topic"] = context.Get(name), ["deleted"] = true });
        });
    }
}
