using System.Collections.Immutable;
using ActorBroker.Connect.Schemas;

namespace ActorBroker.Registry.Schemas;

/// <summary>Validates requests that modify the registry, and returns the change to store.</summary>
internal static class RegistryCommands
{
    /// <summary>Limits the total size of all schemas, because every node that serves requests holds them in memory.</summary>
    private const long CharactersMax = 64 * 1024 * 1024;
    private const int VersionsMax = 100_000;
    // One user may take up at most this fraction (one eighth) of each limit.
    private const int UserShares = 8;

    /// <summary>The <c>normalize</c> setting is stored only so that clients can read it back. It has no effect, because schemas are always
    /// compared in normalized form.</summary>
    private const string Normalize = "normalize";

    private static readonly string[] UnsupportedConfigs =
    [
        "alias", "compatibilityGroup", "compatibilityPolicy", "validateFields", "validateRules",
        "defaultMetadata", "overrideMetadata", "defaultRuleSet", "overrideRuleSet",
    ];

    public static Decision Register(RegistryState state, RegistryRequest request, string subject, CancellationToken ct)
    {
        var candidate = CandidateSchema.Of(state, request);
        var (versions, level) = (state.VersionsOf(subject, withDeleted: false), state.LevelOf(subject));
        if (candidate.Id is { } id) return RegistryModes.ImportVersion(state, request, subject, candidate, id);
        if (candidate.FindIn(state, versions) is { } known) return new(new SchemaView(state.Text(known.Id), known));
        candidate.CheckAsNew(state, versions.LastOrDefault(), ct);
        if (Compatibility.FindProblem(state, level, candidate, versions, ct) is { } problem)
        {
            throw new RegistryException(
                RegistryError.Incompatible,
                $"Schema being registered is incompatible with an earlier schema for subject \"{subject}\": {problem}. Change it, or the "
                    + $"level {level} (PUT /config/{subject}).");
        }

        CheckCapacity(state, request);
        var same = candidate.FindIn(state, state.All(withDeleted: true));
        var added = new SubjectVersion(subject, state.NextVersion(subject), same?.Id ?? state.NextId);
        if (candidate.Version is { } wanted && wanted != added.Version)
        {
            throw new RegistryException(
                RegistryError.NotPermitted, $"The next version is {added.Version}, not {wanted}. Leave it out, or import it with an id.");
        }

        return new(
            new SchemaView(candidate.Text, added, same is null ? null : state.Text(same.Id)),
            new VersionAdded(subject, added.Version, added.Id, request.User) { Text = same is null ? candidate.Text : null });
    }

    public static void CheckCapacity(RegistryState state, RegistryRequest request)
    {
        if (state.All(withDeleted: true).Count() >= VersionsMax || CharactersOf(state.Texts.Values) >= CharactersMax)
        {
            throw new RegistryException(
                RegistryError.NotPermitted,
                $"The registry is full: it holds {VersionsMax} versions and {CharactersMax} characters at most. Delete some with "
                    + "permanent=true.");
        }

        if (request.User is { } user && state.All(withDeleted: true).Where(each => each.User == user).ToArray() is var own
            && (own.Length >= VersionsMax / UserShares
                || CharactersOf(own.DistinctBy(each => each.Id).Select(each => state.Text(each.Id))) >= CharactersMax / UserShares))
        {
            throw new RegistryException(
                RegistryError.NotPermitted,
                $"{user} has the {VersionsMax / UserShares} versions or {CharactersMax / UserShares} characters that one user may have. "
                    + "Delete some with permanent=true.");
        }

        static long CharactersOf(IEnumerable<SchemaText> texts) =>
            texts.Sum(text => (long)text.Schema.Length + text.References.Sum(each => each.Name.Length));
    }

    public static Decision DeleteSubject(RegistryState state, string subject, bool isPermanent)
    {
        var (all, live) = (state.Subject(subject, withDeleted: true), state.VersionsOf(subject, withDeleted: false));
        var error = isPermanent ? RegistryError.SubjectNotSoftDeleted : RegistryError.SubjectSoftDeleted;
        RequireSoftDeleteFirst($"Subject '{subject}'", live.IsEmpty, isPermanent, error);
        var change = Delete(state, isPermanent ? all : live, isPermanent);
        return new(change.Versions, change);
    }

    public static Decision DeleteVersion(RegistryState state, string subject, string version, bool isPermanent)
    {
        var found = state.Version(subject, version, withDeleted: isPermanent || !RegistryState.IsLatest(version));
        var error = isPermanent ? RegistryError.VersionNotSoftDeleted : RegistryError.VersionSoftDeleted;
        RequireSoftDeleteFirst($"Version {found.Version} of subject '{subject}'", found.IsDeleted, isPermanent, error);
        return new(found.Version, Delete(state, [found], isPermanent));
    }

    /// <param name="subject">Null for the global default.</param>
    public static Decision SetLevel(RegistryState state, RegistryRequest request, string? subject)
    {
        var given = RegistryJson.Read<Dictionary<string, object?>>(request.Body.Span);
        if (Array.Find(UnsupportedConfigs, name => given.GetValueOrDefault(name)?.ToString() is not (null or "" or "False")) is { } other)
        {
            throw new RegistryException(
                RegistryError.NotPermitted, $"This registry does not support {other}. It has compatibility and {Normalize}.");
        }

        var body = RegistryJson.Read<LevelBody>(request.Body.Span);
        if (body is not { Compatibility: null, Normalize: not null })
        {
            body = body with { Compatibility = Compatibility.Checked(body.Compatibility) };
        }

        var level = state.Levels.GetValueOrDefault(subject ?? "");
        var change = body.Normalize is { } flag ? state.ChangeOf(subject, Normalize, $"{flag}") : null;
        return new(body, (body.Compatibility ?? level) == level ? change : (change ?? new(subject)) with { Level = body.Compatibility });
    }

    /// <inheritdoc cref="SetLevel"/>
    public static Decision DeleteLevel(RegistryState state, string? subject) => HasConfig(state, subject)
        ? new(ConfigOf(state, subject), (state.ChangeOf(subject, Normalize, null) ?? new(subject)) with { Level = null })
        : throw new RegistryException(RegistryError.SubjectNotFound, $"Subject '{subject}' has no compatibility level of its own.");

    public static bool HasConfig(RegistryState state, string? subject) =>
        subject is null || state.Levels.ContainsKey(subject) || state.ExplicitSettingOf(subject, Normalize) is not null;

    public static object ConfigOf(RegistryState state, string? subject) => new
    {
        compatibilityLevel = state.LevelOf(subject),
        normalize = state.SettingOf(subject, Normalize) is { } flag ? bool.Parse(flag) : (bool?)null,
    };

    /// <summary>Requires a soft delete before a permanent one.</summary>
    private static void RequireSoftDeleteFirst(string what, bool isDeleted, bool isPermanent, RegistryError error)
    {
        if (isDeleted == isPermanent) return;
        throw new RegistryException(
            error, isDeleted
                ? $"{what} was soft deleted. Set permanent=true to delete it permanently."
                : $"{what} is not soft deleted. Delete it without permanent=true first.");
    }

    private static VersionsDeleted Delete(RegistryState state, ImmutableList<SubjectVersion> versions, bool isPermanent)
    {
        var change = new VersionsDeleted(versions[0].Subject, [.. versions.Select(each => each.Version)], isPermanent);
        foreach (var user in state.All(withDeleted: isPermanent).Except(versions))
        {
            if (state.Text(user.Id).References.FirstOrDefault(
                reference => reference.Subject == change.Subject && change.Versions.Contains(reference.Version)) is { } used)
            {
                throw new RegistryException(
                    RegistryError.Referenced,
                    $"Schema {user.Id} refers to version {used.Version} of subject '{used.Subject}'. Delete that one first.");
            }
        }

        return change;
    }

    private sealed record LevelBody(string? Compatibility = null, bool? Normalize = null);
}
