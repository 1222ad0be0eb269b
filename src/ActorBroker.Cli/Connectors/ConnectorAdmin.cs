using System.CommandLine;
using System.CommandLine.Parsing;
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

    public static readonly Option<bool> Yes = new("--yes")
    {
        Description = "In a terminal, skip the confirmation of a change that destroys or repeats data.",
        Recursive = true,
    };

    private readonly ChangeEffects _effects = new(context.Admin, catalog, context.Cancellation);
    private readonly ConnectorEditor _editor = new(
        client, catalog, context.Io.Clock, context.Admin.Options.RequestTimeout, text => context.Io.Error.WriteLine($"warning: {text}"),
        context.Cancellation);

    public ConnectorCatalog Catalog => catalog;

    /// <summary>Scripts cannot answer. Commands outside <c>connect</c> have their own options for what destroys data.</summary>
    private bool Asks => context.Io.IsInputTerminal && !context.Get(Yes)
        && context.Parsed.CommandResult.Parent is CommandResult parent && parent.Command.Options.Contains(Yes);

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
            if (Asks)
            {
                var old = await FindAsync(changed.Name);
                ConnectorEditor.Check(changed, old);
                await ConfirmAsync(changed, await _effects.OfChangeAsync(old, changed));
            }

            return await ReportAsync(await _editor.ChangeAsync(changed, accepted));
        });

    public Task<Dictionary<Loss, string>> LossesAsync(ConnectorDescription connector) => _editor.LossesAsync(connector);

    public async Task ConfirmDeletionAsync(ConnectorDescription connector, bool isForced)
    {
        if (Asks) await ConfirmAsync(connector, await _effects.OfDeletionAsync(connector, isForced));
    }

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

    private async Task ConfirmAsync(ConnectorDescription connector, List<string> effects)
    {
        if (effects is []) return;
        await context.Io.Error.WriteAsync($"{connector}: {string.Join(' ', effects)} Type yes to continue: ");
        await context.Io.Error.FlushAsync(context.Cancellation);
        using var input = new StreamReader(context.Io.Input, leaveOpen: true);
        if ((await input.ReadLineAsync(context.Cancellation).AsTask().WaitAsync(context.Cancellation))?.Trim() != "yes")
        {
            throw new CliException($"connector {connector.Name} is left as it was (--yes skips the confirmation)");
        }
    }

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
