using System.Buffers.Text;
using System.Globalization;
using System.Runtime.CompilerServices;
using ActorBroker.Connect.Schemas;
using ActorBroker.Messages;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Schemas;

/// <summary>Serves read-only requests. Lists contain only what the client is authorized to describe.</summary>
internal sealed class RegistryQueries(RegistryState state, RegistryRequest request)
{
    private const int ListedCharactersMax = 4 * 1024 * 1024;

    /// <summary>Caches the .proto text of Protobuf schemas that were registered as binary descriptors. Each conversion parses three
    /// schemas, and many deserializers request the same text.</summary>
    private static readonly ConditionalWeakTable<SchemaText, SchemaText> Printed = [];

    public object Subjects() => Page(Listed().Select(each => each.Subject).Distinct()
        .Where(subject => !request.WantsOnlyDeleted || state.VersionsOf(subject, withDeleted: false).IsEmpty));

    public object Mode(string? subject) => new { mode = RegistryModes.Of(state, subject) };

    public object Schemas()
    {
        var page = Page(request.Flag("latestOnly") ? Listed().GroupBy(each => each.Subject, (_, versions) => versions.Last()) : Listed());
        return page.Sum(each => (long)state.Text(each.Id).Schema.Length) is > ListedCharactersMax and var characters
            ? throw new RegistryException(
                RegistryError.BadRequest,
                $"These schemas have {characters} characters, and a response has {ListedCharactersMax} at most. Use offset and limit.")
            : page.Select(ViewOf).ToArray();
    }

    public object Versions(string subject) =>
        Page(state.Subject(subject, request.WantsDeleted)
            .Where(each => each.IsDeleted || !request.WantsOnlyDeleted).Select(each => each.Version));

    public SchemaView Version(string subject, string version) => ViewOf(state.Version(subject, version, request.WantsDeleted));

    public object ReferencedBy(string subject, string version) =>
        Page(
            state.ReferrersOf(state.Version(subject, version, withDeleted: true), withDeleted: false).Where(IsShown).Select(each => each.Id)
                .Distinct());

    /// <summary>Also returns a soft-deleted schema, because records that use it may still be consumed.</summary>
    public SchemaView Schema(string id)
    {
        var version = VersionsWithId(id)[0];
        return new(TextOf(version), stored: state.Text(version.Id));
    }

    public SchemaView SchemaWithGuid(string guid) => Schema($"{IdsOf(guid)[0]}");

    public object IdsWithGuid(string guid) => IdsOf(guid).Select(id => new { context = ".", id }).ToArray();

    public PayloadDecoder Decoder(string id)
    {
        var text = state.Text(VersionsWithId(id)[0].Id);
        return new(text.Type, CandidateSchema.Parse(state, text));
    }

    public object SubjectsWith(string id) => Page(VersionsWithId(id).Where(IsShown).Select(each => each.Subject).Distinct());

    public object VersionsWith(string id) => Page(VersionsWithId(id).Where(IsShown).Select(each => new { each.Subject, each.Version }));

    public object Level(string? subject) => RegistryCommands.HasConfig(state, subject) || request.Flag("defaultToGlobal")
        ? RegistryCommands.ConfigOf(state, subject)
        : throw new RegistryException(
            RegistryError.LevelNotSet,
            $"Subject '{subject}' has no compatibility level of its own. Set defaultToGlobal=true to get the effective level.");

    public SchemaView LookUp(string subject)
    {
        var versions = state.Subject(subject, request.WantsDeleted);
        return ViewOf(
            CandidateSchema.Of(state, request).FindIn(state, versions)
                ?? throw new RegistryException(RegistryError.SchemaNotFound, $"Schema not found in subject '{subject}'."));
    }

    /// <param name="version">Null tests against all versions that a registration would be checked against.</param>
    public object Test(string subject, string? version, CancellationToken ct)
    {
        var live = state.VersionsOf(subject, withDeleted: false);
        var earlier = version is null ? live : RegistryState.IsLatest(version) ? live.TakeLast(1)
            : [state.Version(subject, version, withDeleted: false)];
        var candidate = CandidateSchema.Of(state, request);
        candidate.CheckAsNew(state, live.LastOrDefault(), ct);
        var problem = Compatibility.FindProblem(state, state.LevelOf(subject), candidate, earlier, ct);
        return new { is_compatible = problem is null, messages = request.Flag("verbose") ? new[] { problem }.OfType<string>() : null };
    }

    private static int? NumberOf(string? text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    private T[] Page<T>(IEnumerable<T> all) =>
        [.. all.Skip(NumberOf(request.Query("offset")) ?? 0).Take(NumberOf(request.Query("limit")) ?? int.MaxValue)];

    private bool IsShown(SubjectVersion version) => (request.WantsDeleted || !version.IsDeleted) && request.MaySee(version.Subject);

    private IEnumerable<SubjectVersion> Listed()
    {
        const string AnyContext = ":*:";
        var prefix = (request.Query("subjectPrefix") ?? "").Replace(AnyContext, "", StringComparison.Ordinal);
        return state.All(withDeleted: true).Where(each => each.Subject.StartsWith(prefix, StringComparison.Ordinal) && IsShown(each));
    }

    /// <summary>Returns the versions that have a schema ID. The client must be authorized to describe one of them.</summary>
    private SubjectVersion[] VersionsWithId(string id)
    {
        var number = NumberOf(id);
        var holders = state.All(withDeleted: true).Where(each => each.Id == number).ToArray();
        if (holders.Length == 0) throw new RegistryException(RegistryError.SchemaNotFound, $"Schema {id} not found.");
        if (holders.Any(each => request.MaySee(each.Subject))) return holders;
        request.Audit($"{AccessOperation.Describe} schema {id}", "no ACL allows it");
        throw new RegistryException(
            RegistryError.Forbidden,
            $"Schema {id} needs permission to describe a topic that has it. An administrator can grant it: actorbroker acls allow.");
    }

    /// <summary>Returns the IDs of a GUID that the client may see, and at least one.</summary>
    private int[] IdsOf(string guid)
    {
        var ids = Guid.TryParse(guid, out var parsed) ? SchemaGuids.IdsOf(state, parsed) : [];
        if (ids.Length == 0) throw new RegistryException(RegistryError.SchemaNotFound, $"Schema {guid} not found.");
        var visible = state.All(withDeleted: true).Where(each => ids.Contains(each.Id) && request.MaySee(each.Subject));
        return ids.Intersect(visible.Select(each => each.Id)).ToArray() is [_, ..] some ? some : [VersionsWithId($"{ids[0]}")[0].Id];
    }

    private SchemaView ViewOf(SubjectVersion version) => new(TextOf(version), version, state.Text(version.Id));

    private SchemaText TextOf(SubjectVersion version)
    {
        var text = state.Text(version.Id);
        if (text.Type != ProtobufSchema.Type) return text;
        if (request.Query("format") == "serialized")
        {
            return text with { Schema = ((ProtobufSchema)CandidateSchema.Parse(state, text)).Serialized };
        }

        return Base64.IsValid(text.Schema)
            ? Printed.GetValue(
                text, _ => text with { Schema = ProtoPrinter.Print(text.Schema, CandidateSchema.ImportsOf(state, text)) ?? text.Schema })
            : text;
    }
}
