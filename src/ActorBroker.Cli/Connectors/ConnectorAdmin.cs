using System.CommandLine;
using ActorBroker.Cli.Commands;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect;
using ActorBroker.Connect.Running;

namespace ActorBroker.Cli.Connectors;

/// <summary>Applies a command's options through <see cref="ConnectorEditor"/>, and prints the result.</summary>
internal sealed class ConnectorAdmin(CommandContext context, BrokerClient client, ConnectorCatalog catalog)
{
    public static readonly Option<string> Group = new("--group")
    {
        Description = "The group of workers.",
        Recursive = true,
        DefaultValueFactory = _ => ConnectorCatalog.DefaultGroup,
    };

    public static readonly Option<string[]> Set = OptionFactory.Many(
        "--set", "A connector setting; an empty value removes it.", "NAME=VALUE");

    private readonly ChangeEffects _effects = new(context.Admin, catalog, context.Cancellation);
    private readonly ConnectorEditor _editor = new(
        client, catalog, context.Io.Clock, context.Admin.Options.RequestTimeout, text => context.Io.Error.WriteLine($"warning: {text}"),
        context.Cancellation);

    public ConnectorCatalog Catalog => catalog;

    public static async Task<ConnectorAdmin> OpenAsync(CommandContext context)
    {
        var client = await context.ClientAsync();
        return new(context, client, new ConnectorCatalog(client, RequireValidName(context.Get(Group))));
    }

    public Task<ConnectorDescription> FindAsync(string name) => OrFailAsync(() => _editor.FindAsync(name));

    /// <summary>Creates or replaces a connector. A new one that fails to start is deleted again.</summary>
    public async Task CreateAsync(ConnectorDescription connector, bool mayReplace)
    {
        var old = await _editor.TryFindAsync(RequireValidName(connector.Name));
        if (old is not null && !mayReplace)
        {
            throw new CliException($"there is a connector {old.Name} already: give another --name, or --replace its settings");
        }

        await _editor.WarnOfMissingInputAsync(old is null
            ? await ReportAsync(await OrFailAsync(() => _editor.CreateAsync(WithSettings(connector))))
            : await ChangeAsync(connector with { Lineage = old.Lineage, Revision = old.Revision }));
    }

    /// <inheritdoc cref="ConnectorEditor.ChangeAsync"/>
    public Task<ConnectorDescription> ChangeAsync(ConnectorDescription connector, Dictionary<Loss, string>? accepted = null) =>
        OrFailAsync(async () =>
        {
            var changed = WithSettings(connector);
            await ConfirmAsync(changed, async () =>
            {
                var old = await FindAsync(changed.Name);
                ConnectorEditor.Check(changed, old);
                return await _effects.OfChangeAsync(old, changed);
            });
            return await ReportAsync(await _editor.ChangeAsync(changed, accepted));
        });

    public Task<Dictionary<Loss, string>> LossesAsync(ConnectorDescription connector) => _editor.LossesAsync(connector);

    public Task ConfirmDeletionAsync(ConnectorDescription connector, bool isForced) =>
        ConfirmAsync(connector, () => _effects.OfDeletionAsync(connector, isForced));

    public Task DeleteAsync(ConnectorDescription connector) => OrFailAsync(async () =>
    {
        await _editor.DeleteAsync(connector);
        return connector;
    });

    /// <summary>The command line's own handler must not name a type of the connectors, whose assembly most commands never load.</summary>
    private static async Task<T> OrFailAsync<T>(Func<Task<T>> step)
    {
        try
        {
            return await step();
        }
        catch (ConnectorChangeException refused)
        {
            throw new CliException(refused.Message, refused);
        }
    }

    private static string RequireValidName(string name) =>
        ConnectorCatalog.ProblemWith(name) is { } problem ? throw new UsageException(problem) : name;

    private ConnectorDescription WithSettings(ConnectorDescription connector) =>
        ConnectorEditor.WithSettings(connector, OptionFactory.Pairs(Set.Name, context.Get(Set)));

    /// <summary>A command without the option, such as <c>migrate start</c>, has its own for what destroys data.</summary>
    private Task ConfirmAsync(ConnectorDescription connector, Func<Task<List<string>>> describe) =>
        !context.Parsed.CommandResult.Command.Options.Contains(Confirmation.Yes) ? Task.CompletedTask : context.ConfirmOnTerminalAsync(
            async () => await describe() is [_, ..] effects ? $"{connector}: {string.Join(' ', effects)}" : null);

    private async Task<ConnectorDescription> ReportAsync((ConnectorDescription Stored, ConnectorStatus Status) result)
    {
        var (stored, status) = (result.Stored, result.Status.WithEarlierRuns());
        var waiting = status.Lag?.Waiting is { } what ? $": {what}" : "";
        context.Report(
            $"connector {stored.Name} is {ConnectStatusCommand.StateOf(stored, status)} on {status.Worker}{waiting}",
            ConnectStatusCommand.ToJson(stored, status));
        await context.Output.FlushAsync(context.Cancellation);
        return stored;
    }
}
