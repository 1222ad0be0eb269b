using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Connect.Schemas;

namespace ActorBroker.Registry.Schemas;

/// <summary>The registry's state after the topic's records up to some offset. It is the same on every node, regardless of
/// compaction.</summary>
/// <remarks>Each attempted change has a token, a unique ID that is part of its records' keys, so compaction never replaces its records with
/// a concurrent writer's.</remarks>
internal sealed record RegistryState
{
    public const string ChangeKey = "change/";

    /// <summary>The token prefix of a change that imports a schema with an ID at or below <see cref="LastId"/>. A node of release 1.0.0
    /// would delete that schema's text as unused, so the text is stored under a key with this prefix, which that release ignores.</summary>
    public const string ImportedToken = "imported/";
    private const string TextKey = "text/";

    /// <summary>The tokens of the accepted changes, by change number.</summary>
    public ImmutableList<string> History { get; private init; } = [];

    /// <summary>The schema texts, by token.</summary>
    public ImmutableDictionary<string, SchemaText> Texts { get; private init; } = ImmutableDictionary<string, SchemaText>.Empty;

    /// <summary>For each schema ID in use, the token of the change that added it, under which its text is stored.</summary>
    public ImmutableDictionary<int, string> Tokens { get; private init; } = ImmutableDictionary<int, string>.Empty;

    /// <summary>The compatibility levels, by subject. The global default is under the empty subject.</summary>
    public ImmutableDictionary<string, string> Levels { get; private init; } = ImmutableDictionary<string, string>.Empty;

    public int LastId { get; private init; }

    public int NextId => Successor(LastId, "schema ID");

    /// <summary>The settings besides the level, by subject and name; the registry's own are under the empty subject.</summary>
    private ImmutableDictionary<(string, string), string> Settings { get; init; } = ImmutableDictionary<(string, string), string>.Empty;

    private ImmutableSortedDictionary<string, ImmutableList<SubjectVersion>> Subjects { get; init; } =
        ImmutableSortedDictionary.Create<string, ImmutableList<SubjectVersion>>(StringComparer.Ordinal);

    /// <summary>Returns all versions, ordered by subject and version.</summary>
    public IEnumerable<SubjectVersion> All(bool withDeleted) =>
        Subjects.Values.SelectMany(versions => versions).Where(each => withDeleted || !each.IsDeleted);

    /// <summary>Returns a subject's versions, oldest first; empty for an unknown subject.</summary>
    public ImmutableList<SubjectVersion> VersionsOf(string subject, bool withDeleted) =>
        Subjects.GetValueOrDefault(subject, []).RemoveAll(each => each.IsDeleted && !withDeleted);

    /// <summary>Returns a subject's versions, and throws for an unknown subject.</summary>
    public ImmutableList<SubjectVersion> Subject(string subject, bool withDeleted) =>
        VersionsOf(subject, withDeleted) is { IsEmpty: false } versions
            ? versions
            : throw new RegistryException(RegistryError.SubjectNotFound, $"Subject '{subject}' not found.");

    /// <param name="version">A number, or <c>latest</c>.</param>
    public SubjectVersion Version(string subject, string version, bool withDeleted)
    {
        if (IsLatest(version)) return Subject(subject, withDeleted)[^1];
        if (!int.TryParse(version, CultureInfo.InvariantCulture, out var number) || number < 1)
        {
            throw new RegistryException(
                RegistryError.InvalidVersion, $"'{version}' is not a version. Use a number from 1 to {int.MaxValue}, or latest.");
        }

        return Subject(subject, withDeleted).Find(each => each.Version == number)
            ?? throw new RegistryException(RegistryError.VersionNotFound, $"Version {number} of subject '{subject}' not found.");
    }

    public static bool IsLatest(string version) => version is "latest" or "-1";

    public SchemaText Text(int id) =>
        Tokens.TryGetValue(id, out var token) && Texts.TryGetValue(token, out var text)
            ? text
            : throw new RegistryException(RegistryError.SchemaNotFound, $"Schema {id} not found.");

    public string LevelOf(string? subject) =>
        Levels.GetValueOrDefault(subject ?? "") ?? Levels.GetValueOrDefault("", Compatibility.Default);

    public static string TextKeyOf(string token) => token.StartsWith(ImportedToken, StringComparison.Ordinal) ? token : TextKey + token;

    public int NextVersion(string subject) =>
        Successor(VersionsOf(subject, withDeleted: true) is [.., var last] ? last.Version : 0, "version");

    public string? ExplicitSettingOf(string? subject, string name) => Settings.GetValueOrDefault((subject ?? "", name));

    public string? SettingOf(string? subject, string name) => ExplicitSettingOf(subject, name) ?? ExplicitSettingOf(null, name);

    /// <returns>The change that sets the named setting to the value, or null if the setting already has that value.</returns>
    public LevelSet? ChangeOf(string? subject, string name, string? value) =>
        ExplicitSettingOf(subject, name) == value
            ? null
            : new(subject, Levels.GetValueOrDefault(subject ?? "")) { Setting = name, Value = value };

    /// <summary>The versions whose schemas refer to this one.</summary>
    public IEnumerable<SubjectVersion> ReferrersOf(SubjectVersion used, bool withDeleted) =>
        All(withDeleted).Where(
            each => Text(each.Id).References.Any(reference => reference.Subject == used.Subject && reference.Version == used.Version));

    /// <summary>Applies the next record of the topic. Unknown keys are ignored.</summary>
    public RegistryState After(string key, byte[]? value)
    {
        var token = key.StartsWith(TextKey, StringComparison.Ordinal) ? key[TextKey.Length..] : key;
        if (TextKeyOf(token) == key)
        {
            return this with { Texts = value is null ? Texts.Remove(token) : Texts.SetItem(token, Read<SchemaText>()) };
        }

        return value is not null && key.StartsWith(ChangeKey, StringComparison.Ordinal)
            ? After(Read<RegistryChange>(), key[ChangeKey.Length..])
            : this;

        T Read<T>() => RegistryJson.Read<T>(value, $"Record {key} of {SchemaRegistry.Topic}", RegistryError.StoreFailed);
    }

    private RegistryState After(RegistryChange change, string token)
    {
        if (change.Number < History.Count) return this;
        if (change.Number > History.Count)
        {
            throw new RegistryException(
                RegistryError.StoreFailed,
                $"Changes {History.Count} to {change.Number - 1} are missing in {SchemaRegistry.Topic}. Restore the topic from a copy.");
        }

        var changed = change switch
        {
            VersionAdded added => this with
            {
                Subjects = Subjects.SetItem(added.Subject, VersionsWith(added)),
                Tokens = Tokens.ContainsKey(added.Id) ? Tokens : Tokens.Add(added.Id, token),
                LastId = Math.Max(LastId, added.Id),
            },
            VersionsDeleted deleted => deleted.IsPermanent ? PermanentlyDeleted(deleted) : SoftDeleted(deleted),
            LevelSet set => Configured(set.Subject ?? "", set),
        };
        return changed with { History = History.Add(token) };
    }

    private static int Successor(int last, string what) => last < int.MaxValue
        ? last + 1
        : throw new RegistryException(RegistryError.NotPermitted, $"There is no {what} after {last}. Import the schema with a free one.");

    /// <summary>Versions may be imported in any order.</summary>
    private ImmutableList<SubjectVersion> VersionsWith(VersionAdded added)
    {
        var versions = Subjects.GetValueOrDefault(added.Subject, []);
        var at = versions.FindLastIndex(each => each.Version < added.Version) + 1;
        return versions.Insert(at, new(added.Subject, added.Version, added.Id, User: added.User));
    }

    private RegistryState Configured(string subject, LevelSet set) => this with
    {
        Levels = set.Level is null ? Levels.Remove(subject) : Levels.SetItem(subject, set.Level),
        Settings = set.Setting is not { } name ? Settings
            : set.Value is null ? Settings.Remove((subject, name)) : Settings.SetItem((subject, name), set.Value),
    };

    /// <summary>Soft-deletes versions. Deleting a subject's last version also removes its compatibility level.</summary>
    private RegistryState SoftDeleted(VersionsDeleted deleted)
    {
        var versions = VersionsOf(deleted.Subject, withDeleted: true)
            .ConvertAll(each => deleted.Versions.Contains(each.Version) ? each with { IsDeleted = true } : each);
        return this with
        {
            Subjects = Subjects.SetItem(deleted.Subject, versions),
            Levels = versions.TrueForAll(each => each.IsDeleted) ? Levels.Remove(deleted.Subject) : Levels,
        };
    }

    private RegistryState PermanentlyDeleted(VersionsDeleted deleted)
    {
        var before = VersionsOf(deleted.Subject, withDeleted: true);
        var left = before.RemoveAll(each => deleted.Versions.Contains(each.Version));
        var after = this with { Subjects = left.IsEmpty ? Subjects.Remove(deleted.Subject) : Subjects.SetItem(deleted.Subject, left) };
        return after with
        {
            Tokens = Tokens.RemoveRange(before.Select(each => each.Id).Except(after.All(withDeleted: true).Select(each => each.Id))),
        };
    }
}
