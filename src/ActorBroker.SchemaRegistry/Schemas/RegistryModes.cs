using ActorBroker.Connect.Schemas;
using ActorBroker.Messages;

namespace ActorBroker.Registry.Schemas;

/// <summary>The modes of the registry and its subjects, and the import of schemas with given IDs and versions.</summary>
internal static class RegistryModes
{
    private const string Setting = "mode";
    private const string ReadWrite = "READWRITE", ReadOnly = "READONLY", ReadOnlyOverride = "READONLY_OVERRIDE", Import = "IMPORT";
    private static readonly string[] Modes = [ReadWrite, ReadOnly, ReadOnlyOverride, Import];

    /// <param name="subject">Null for the whole registry.</param>
    public static string Of(RegistryState state, string? subject) =>
        state.SettingOf(null, Setting) == ReadOnlyOverride ? ReadOnlyOverride : state.SettingOf(subject, Setting) ?? ReadWrite;

    /// <inheritdoc cref="Of"/>
    public static Decision Set(RegistryState state, RegistryRequest request, string? subject)
    {
        var requested = RegistryJson.Read<Body>(request.Body.Span).Mode;
        var mode = Array.Find(Modes, each => each.Equals(requested, StringComparison.OrdinalIgnoreCase))
            ?? throw new RegistryException(
                RegistryError.InvalidMode, $"'{requested}' is not a mode. Use one of: {string.Join(", ", Modes)}.");
        var existing = subject is null ? state.All(withDeleted: false) : state.VersionsOf(subject, withDeleted: false);
        return mode == Import && Of(state, subject) != Import && !request.Flag("force") && existing.Any()
            ? throw NotPermitted("Cannot import since found existing subjects. Set force=true to import beside them.")
            : new(new Body(mode), state.ChangeOf(subject, Setting, mode));
    }

    /// <inheritdoc cref="Of"/>
    public static Decision Delete(RegistryState state, string? subject) =>
        new(new Body(Of(state, subject)), state.ChangeOf(subject, Setting, null));

    /// <summary>Refuses a change that the subject's mode does not allow. The mode itself can always be changed.</summary>
    public static void Check(RegistryState state, string? subject, RegistryChange? change)
    {
        if (change is null or LevelSet { Setting: Setting }) return;
        var mode = Of(state, subject);
        if (mode is ReadOnly or ReadOnlyOverride || (mode == Import && change is VersionAdded { IsImported: false }))
        {
            var what = subject is null ? "The registry" : $"Subject '{subject}'";
            throw NotPermitted($"{what} is in {mode} mode. Set {ReadWrite} with PUT /mode or PUT /mode/SUBJECT.");
        }
    }

    /// <summary>Compatibility is not checked: the versions were accepted by the registry that they come from.</summary>
    public static Decision ImportVersion(RegistryState state, RegistryRequest request, string subject, CandidateSchema candidate, int id)
    {
        var (versions, existing) = (state.VersionsOf(subject, withDeleted: true), state.Tokens.ContainsKey(id) ? state.Text(id) : null);
        var same = versions.FindLast(each => candidate.Version is { } wanted ? each.Version == wanted : each.Id == id && !each.IsDeleted);
        var isOtherSchema = existing is not null && existing.Fingerprint != candidate.Text.Fingerprint;
        if (same?.Id == id && !isOtherSchema) return new(new SchemaView(existing!, same));
        if (Of(state, subject) != Import)
        {
            throw NotPermitted($"Subject '{subject}' is not in {Import} mode. Leave out id and version, or set the mode with PUT /mode.");
        }

        // Choosing an ID needs a cluster-wide permission, because all subjects share the IDs, which decide how any topic's
        // records are read.
        request.Demand(AccessOperation.AlterConfigs, null);
        if (isOtherSchema) throw NotPermitted($"Overwrite new schema with id {id} is not permitted: another schema has that ID.");
        if (same is not null) throw NotPermitted($"Version {same.Version} of subject '{subject}' exists with ID {same.Id}, not {id}.");
        RegistryCommands.CheckCapacity(state, request);
        var added = new SubjectVersion(subject, candidate.Version ?? state.NextVersion(subject), id);
        return new(
            new SchemaView(candidate.Text, added, existing),
            new VersionAdded(subject, added.Version, id, request.User)
            {
                Text = existing is null ? candidate.Text : null,
                IsImported = true,
            });
    }

    private static RegistryException NotPermitted(string message) => new(RegistryError.NotPermitted, message);

    private sealed record Body(string? Mode = null);
}
