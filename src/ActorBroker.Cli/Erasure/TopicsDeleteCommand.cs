using System.CommandLine;
using ActorBroker.Administration;
using ActorBroker.Backup.Trash;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Connectors;
using ActorBroker.Client;

namespace ActorBroker.Cli.Erasure;

/// <summary><c>topics delete NAME</c></summary>
internal sealed class TopicsDeleteCommand
{
    private readonly Argument<string> _name = SharedOptions.Topic();
    private readonly Option<bool> _purge =
        OptionFactory.Flag("--purge", "Erase the records at once, instead of keeping them in the trash.");
    private readonly Option<bool> _withTable = OptionFactory.Flag("--with-table", "With --purge: also delete the topic's table.");

    public static Command Create(CliIo io)
    {
        var it = new TopicsDeleteCommand();
        return new Command("delete", "Delete a topic and all its records.")
        {
            it._name, it._purge, it._withTable, ConnectorAdmin.Group, Confirmation.Yes,
        }.WithAction(io, it.RunAsync);
    }

    private async Task RunAsync(CommandContext context)
    {
        var (topic, withTable) = (context.Get(_name), context.Get(_withTable));
        if (withTable && !context.Get(_purge)) throw new UsageException("a table has no trash, so --with-table needs --purge");
        await context.ConfirmOnTerminalAsync(() => EffectAsync(context, topic, withTable));
        if (context.Get(_purge)) await PurgeAsync(context, topic, withTable);
        else await context.Admin.DeleteTopicAsync(topic, ct: context.Cancellation);
        context.Report($"deleted topic {topic}", new() { ["topic"] = topic, ["deleted"] = true });
    }

    private async Task<string?> EffectAsync(CommandContext context, string topic, bool withTable)
    {
        var contents = await TopicContents.ReadAsync(context.Admin, topic, context.Cancellation);
        if (contents is null || (contents.Records == 0 && !withTable)) return null;
        var fate = SettingsEffect.FateIn(await context.TrashRetentionAsync(topic, context.Get(_purge)));
        return $"This deletes topic {topic} and {TopicContents.Text(contents.Records)}{fate}."
            + (withTable ? " Its table is destroyed too." : "");
    }

    /// <summary>A table may have the only copy of old rows, so only the user's word deletes it.</summary>
    private static async Task PurgeAsync(CommandContext context, string topic, bool withTable)
    {
        var table = await TableConnectorOfAsync(context, topic, isRequired: withTable);
        var connectors = withTable && table is not null ? await ConnectorAdmin.OpenAsync(context) : null;
        var writer = connectors is null ? null : await connectors.FindAsync(table!);
        if (await context.Admin.PurgeTopicAsync(topic, context.Cancellation))
        {
            await context.Io.WarnAsync($"the trash still holds an earlier topic of that name: see `{CommandLine.Name} trash list`");
        }

        if (writer is not null)
        {
            await connectors!.DeleteAsync(writer);
            await PurgeIfPresentAsync(context, writer.Name + InternalNames.DeadLettersSuffix);
        }
        else if (table is not null)
        {
            await context.Io.WarnAsync($"its table keeps its rows. To delete that too, run `{CommandLine.Name} connect delete {table}`");
        }
    }

    private static async Task PurgeIfPresentAsync(CommandContext context, string topic)
    {
        var ct = context.Cancellation;
        if (await context.Admin.FindTopicAsync(topic, ct) is not null) await context.Admin.PurgeTopicAsync(topic, ct);
    }

    /// <param name="isRequired">Whether to fail if the user may not read the topic's settings, which a deletion does not need.</param>
    /// <returns>Null if the topic has no table.</returns>
    private static async Task<string?> TableConnectorOfAsync(CommandContext context, string topic, bool isRequired)
    {
        try
        {
            if (await context.Admin.FindTopicAsync(topic, context.Cancellation) is not { } found) return null;
            var hasTable = (await context.Admin.DescribeConfigsAsync(topic, ct: context.Cancellation))
                .Any(each => each is { Name: TableNames.Enable, Value: "true" } or { Name: TableNames.Offsets, Value: [_, ..] });
            return hasTable ? TableNames.ConnectorOf(topic, found.Id) : null;
        }
        catch (BrokerException refused) when (refused.Error == SessionError.NotAllowed && !isRequired)
        {
            return null;
        }
    }
}
