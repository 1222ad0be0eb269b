using System.CommandLine;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands;

/// <summary>Says what a command is about to destroy or repeat, and has the user confirm it.</summary>
/// <remarks>A script cannot answer. It needs <see cref="Yes"/> only where the command's name does not state the effect.</remarks>
internal static class Confirmation
{
    private const string TrashSetting = "trash.retention.ms";
    private static readonly TimeSpan SettingTimeout = TimeSpan.FromSeconds(5);

    public static readonly Option<bool> Yes = OptionFactory.Flag("--yes", "Do not ask for confirmation.");

    /// <summary>For a command whose name states its effect. In a script it goes ahead, without the requests that count.</summary>
    /// <param name="describe">Returns the effect, or null if there is nothing to lose.</param>
    /// <exception cref="CliException">The user has declined.</exception>
    public static async Task ConfirmOnTerminalAsync(this CommandContext context, Func<Task<string?>> describe)
    {
        if (context.CanAsk() && !context.Get(Yes) && await describe() is { } effect) await context.ConfirmAsync(effect);
    }

    /// <summary>For an effect that the command line does not show.</summary>
    /// <exception cref="CliException">The user has declined, or cannot be asked.</exception>
    public static async Task ConfirmAsync(this CommandContext context, string effect)
    {
        if (!context.CanAsk() && !context.Get(Yes))
        {
            throw new CliException($"nothing was changed: add {Yes.Name} to confirm this. {effect}");
        }

        await context.NoteAsync(effect);
        if (!context.Get(Yes) && !await context.AskAsync("Type yes to continue: "))
        {
            throw new CliException($"nothing was changed ({Yes.Name} skips the confirmation)");
        }
    }

    public static Task NoteAsync(this CommandContext context, string effect) =>
        context.Io.Error.WriteLineAsync(TextTable.Printable(effect));

    public static bool CanAsk(this CommandContext context) => context.Io is { IsInputTerminal: true, IsInteractive: true };

    /// <returns>Whether the answer is yes.</returns>
    public static async Task<bool> AskAsync(this CommandContext context, string prompt)
    {
        await context.Io.Error.WriteAsync(prompt, context.Cancellation);
        await context.Io.Error.FlushAsync(context.Cancellation);
        using var input = new StreamReader(context.Io.Input, leaveOpen: true);

        // A terminal's read ignores the token.
        return (await input.ReadLineAsync(context.Cancellation).AsTask().WaitAsync(context.Cancellation))?.Trim() == "yes";
    }

    /// <summary>How long the trash would keep what is removed from a topic.</summary>
    /// <returns>Null if the broker does not say, or the user may not read the cluster's settings.</returns>
    public static async Task<TimeSpan?> TrashRetentionAsync(this CommandContext context, string topic, bool isPurged)
    {
        if (isPurged || topic.StartsWith(TrashNames.TemporaryTopicPrefix, StringComparison.Ordinal)) return TimeSpan.Zero;
        var (admin, ct) = (context.Admin, context.Cancellation);
        if ((await admin.DescribeClusterAsync(ct: ct)).Nodes.FirstOrDefault(each => !each.IsFenced) is not { } node) return null;
        var byName = new Dictionary<string, NodeId> { [$"{node.Id}"] = node.Id };
        var settings = await admin.DescribeResourcesAsync(ConfigAdmin.NodeResource, byName, failure: null, SettingTimeout, ct, node.Id)
            .OrNullAsync();
        var value = settings?.GetValueOrDefault(node.Id)?.FirstOrDefault(each => each.Name == TrashSetting)?.Value;
        return long.TryParse(value, out var ms) ? TimeSpan.FromMilliseconds(ms) : null;
    }
}
