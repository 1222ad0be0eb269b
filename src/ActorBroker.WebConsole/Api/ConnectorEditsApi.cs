using System.ComponentModel;
using ActorBroker.Administration;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect;
using ActorBroker.Messages;
using ActorBroker.Sessions.Authorization;
using ActorBroker.WebConsole.Http;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Api;

internal sealed record ConnectorSettingView(
    [property: Description("One that ends in .* stands for all that begin alike.")] string Name,
    [property: Description("In Markdown.")] string Description,
    bool IsRequired,
    bool IsList,
    string? Default,
    IReadOnlyList<string>? Choices,
    string? Min,
    string? Max);

internal sealed record ConnectorSectionView(
    [property: Description("For one kind's own settings, that kind.")] string Title,
    IReadOnlyList<string> Kinds,
    [property: Description("In Markdown.")] string Introduction,
    ConnectorSettingView[] Settings);

internal sealed record WorkerGroupView(
    bool MayControl, [property: Description("The settings of the built-in kinds.")] ConnectorSectionView[] Sections);

internal sealed record ConnectorSettingsView(
    string Kind,
    [property: Description("Changes with every update.")] string Revision,
    [property: Description("Secrets appear as their references.")] IReadOnlyDictionary<string, string> Settings,
    [property: Description("The settings that are left out, because an earlier release has stored a secret in them.")] string[] Hidden);

internal sealed record ConnectorToCreate(string Name, string Kind, Dictionary<string, string?> Settings);

internal sealed record ConnectorChange(
    [property: Description("Only those that change. Null or an empty value removes one.")] Dictionary<string, string?>? Settings = null,
    [property: Description("Refuses the change unless the connector still has this revision.")] string? Revision = null,
    [property: Description("Resets the offsets, so that everything is delivered again.")] bool Reset = false);

internal sealed record ConnectorPlan(
    [property: Description("What would be destroyed, repeated or left out; empty if nothing.")] IReadOnlyList<string> Effects);

internal sealed record ConnectorOutcome(string Message);

/// <summary>Creates, changes and deletes connectors through <see cref="ConnectorEditor"/>, as <c>actorbroker connect</c> does.</summary>
/// <remarks>No signature of a handler names a type of the connectors, so that a node without any never loads their assembly.</remarks>
internal static class ConnectorEditsApi
{
    public static readonly Parameter[] DeletionQuery =
    [
        new("revision", "Refuses the deletion unless the connector still has this revision."),
        new("force", "Skips the cleanup at the source.", "boolean"),
    ];

    /// <summary>Less than a request's timeout, so that a missing worker gets its own message.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(25);

    public static Task<WorkerGroupView> DescribeGroupAsync(ApiCall call)
    {
        List<ConnectorSectionView> sections = [];
        foreach (var section in SettingDefinitions.Sections)
        {
            List<ConnectorSettingView> settings = [];
            foreach (var (name, description, isRequired, isList, byDefault, choices, min, max) in section.Settings)
            {
                settings.Add(new(name, description, isRequired, isList, byDefault, choices, min, max));
            }

            sections.Add(new(section.Title, section.Kinds, section.Introduction, [.. settings]));
        }

        return Task.FromResult(new WorkerGroupView(call.Caller.MayWrite(ConnectorCatalog.DescriptionsOf(call["workers"])), [.. sections]));
    }

    public static async Task<ConnectorSettingsView> DescribeAsync(ApiCall call)
    {
        var connector = await FindAsync(call);
        var isSecret = connector.Settings.ToLookup(LiteralSecrets.IsIn);
        return new(connector.Kind, connector.Revision, isSecret[false].ToDictionary(), [.. isSecret[true].Select(each => each.Key)]);
    }

    public static Task<ConnectorOutcome> CreateAsync(ApiCall call, ConnectorToCreate request)
    {
        call.Details = $"name {request.Name}, kind {request.Kind}{NamesOf(request.Settings)}";
        if (request.Kind.Length == 0) throw Refusal.BadRequest("The kind is empty. Name one, such as postgres or sql.");
        var connector = WithSettings(new(request.Name, request.Kind, new Dictionary<string, string>()), request.Settings);
        return EditAsync(call, async () => OutcomeOf(await EditorOf(call).CreateAsync(connector)));
    }

    public static async Task<ConnectorPlan> PlanAsync(ApiCall call, ConnectorChange change)
    {
        var (old, changed) = await PrepareAsync(call, change);
        return new(await new ChangeEffects(call.Admin, CatalogOf(call), call.Ct).OfChangeAsync(old, changed));
    }

    public static async Task<ConnectorOutcome> ChangeAsync(ApiCall call, ConnectorChange change)
    {
        call.Details = (change.Reset ? "reset" : "no reset") + NamesOf(change.Settings);
        var (_, changed) = await PrepareAsync(call, change);
        return await EditAsync(call, async () => OutcomeOf(await EditorOf(call).ChangeAsync(changed)));
    }

    public static async Task<ConnectorPlan> PlanDeletionAsync(ApiCall call) =>
        new(await new ChangeEffects(call.Admin, CatalogOf(call), call.Ct).OfDeletionAsync(await FindAsync(call), IsForced(call)));

    public static async Task<ConnectorOutcome> DeleteAsync(ApiCall call)
    {
        call.Details = IsForced(call) ? "forced" : "";
        var (connector, catalog) = (await FindAsync(call), CatalogOf(call));
        Check(connector with { Revision = call.Query("revision") ?? "" }, connector);
        if (IsForced(call))
        {
            call.Demand(new RequiredPermission(AccessOperation.Write, ResourceKind.Topic, catalog.Statuses.Name));
            DemandDeletingOffsets(call, connector);
        }

        return await EditAsync(call, async () =>
        {
            try
            {
                await (IsForced(call) ? catalog.ForgetAsync(connector, call.Services.End) : EditorOf(call).DeleteAsync(connector));
                return new($"Connector {connector.Name} is deleted.");
            }
            catch (ConnectorChangeException waits) when (waits.Failure == ChangeFailure.Pending)
            {
                return new($"Connector {connector.Name} is deleted as soon as a worker has cleaned up after it.");
            }
        });
    }

    private static bool IsForced(ApiCall call) => call.Query<bool>("force") ?? false;

    /// <summary>The audit log gets no values, because a refused one may be a secret.</summary>
    private static string NamesOf(Dictionary<string, string?>? settings) =>
        settings is { Count: > 0 } ? $", settings {string.Join(' ', settings.Keys)}" : "";

    private static ConnectorDescription WithSettings(ConnectorDescription connector, Dictionary<string, string?>? changes) =>
        ConnectorEditor.WithSettings(connector, (changes ?? []).Select(each => KeyValuePair.Create(each.Key, each.Value ?? "")));

    private static ConnectorCatalog CatalogOf(ApiCall call) => ConnectorReports.IsWorkerGroup(call["workers"])
        ? new(call.Client, call["workers"])
        : throw Refusal.BadRequest($"The group of workers {ConnectorCatalog.ProblemWith(call["workers"])}.");

    /// <summary>The change outlasts its request, because one that fails late must still be rolled back.</summary>
    private static ConnectorEditor EditorOf(ApiCall call) => new(
        call.Client, CatalogOf(call), call.Services.Host.Clock, Patience,
        text => Akka.Event.LoggingExtensions.Warning(call.Services.Host.Node.System.Log, "{0}", text), call.Services.End);

    private static async Task<ConnectorDescription> FindAsync(ApiCall call) =>
        (await CatalogOf(call).ListAsync(ct: call.Ct)).GetValueOrDefault(call["name"])
        ?? throw Refusal.NotFound("There is no such connector.");

    private static async Task<(ConnectorDescription Old, ConnectorDescription Changed)> PrepareAsync(ApiCall call, ConnectorChange change)
    {
        var old = await FindAsync(call);
        if (old.Goal == ConnectorGoal.Delete) throw Refusal.NotFound($"Connector {old.Name} is being deleted.");
        if (change.Reset) DemandDeletingOffsets(call, old);
        var changed = WithSettings(old, change.Settings) with
        {
            Revision = change.Revision ?? old.Revision,
            Lineage = change.Reset ? "" : old.Lineage,
        };
        Check(changed, old);
        return (old, changed);
    }

    private static void DemandDeletingOffsets(ApiCall call, ConnectorDescription connector) =>
        call.Demand(new RequiredPermission(AccessOperation.Delete, ResourceKind.Topic, CatalogOf(call).PositionsOf(connector).Name));

    private static void Check(ConnectorDescription changed, ConnectorDescription old)
    {
        try
        {
            ConnectorEditor.Check(changed, old);
        }
        catch (ConnectorChangeException refused)
        {
            throw RefusalOf(refused);
        }
    }

    private static async Task<ConnectorOutcome> EditAsync(ApiCall call, Func<Task<ConnectorOutcome>> edit)
    {
        try
        {
            return await edit().WaitAsync(call.Ct);
        }
        catch (ConnectorChangeException refused)
        {
            return refused.Failure == ChangeFailure.Pending ? new(SentenceOf(refused.Message)) : throw RefusalOf(refused);
        }
    }

    /// <summary>The code is what the audit log gets, instead of a worker's error that may quote a setting.</summary>
    private static Refusal RefusalOf(ConnectorChangeException refused) => new(
        refused.Failure switch
        {
            ChangeFailure.Missing => StatusCodes.Status404NotFound,
            ChangeFailure.Conflict => StatusCodes.Status409Conflict,
            _ => StatusCodes.Status400BadRequest,
        },
        SentenceOf(refused.Message))
    { Code = $"{refused.Failure}" };

    private static ConnectorOutcome OutcomeOf((ConnectorDescription Stored, ConnectorStatus Status) result) =>
        new($"Connector {result.Stored.Name} is {result.Status.State.ToString().ToLowerInvariant()} on {result.Status.Worker}.");

    private static string SentenceOf(string text) => char.ToUpperInvariant(text[0]) + text[1..] + (text[^1] is '.' or '?' ? "" : ".");
}
