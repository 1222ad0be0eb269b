using System.Security.Cryptography;
using System.Text.Json;
using ActorBroker.Connect.Schemas;
using ActorBroker.Messages;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Schemas;

/// <summary>The parsed and validated schema of a request body.</summary>
internal sealed record CandidateSchema(SchemaText Text, IParsedSchema Parsed)
{
    private const int BytesMax = 512 * 1024;
    private const int ReferencesMax = 100;
    private const int ReferencedCharactersMax = 2 * 1024 * 1024;

    /// <summary>The schema ID that the request body specifies, as it does when schemas are migrated from another registry in IMPORT mode;
    /// otherwise null.</summary>
    public int? Id { get; private init; }

    public int? Version { get; private init; }

    public static CandidateSchema Of(RegistryState state, RegistryRequest request)
    {
        var body = RegistryJson.Read<Body>(request.Body.Span);
        if (body.RuleSet is not null || body.Metadata is not null)
        {
            throw new RegistryException(RegistryError.NotPermitted, "This registry keeps no ruleSet and no metadata. Leave them out.");
        }

        if (string.IsNullOrWhiteSpace(body.Schema)) throw RegistryException.InvalidSchema("it is empty. Send {\"schema\": \"…\"}.");
        var text = new SchemaText(body.SchemaType ?? AvroSchema.Type, body.Schema, [.. (body.References ?? []).Select(Pinned)]);
        if (RegistryJson.Write(text).Length is > BytesMax and var bytes)
        {
            throw RegistryException.InvalidSchema($"it has {bytes} bytes, and the limit is {BytesMax}. Split it by references.");
        }

        var parsed = Parse(state, text);
        var canonical = text with
        {
            Schema = parsed.Canonical,
            References = [.. text.References.OrderBy(reference => reference.Name, StringComparer.Ordinal)],
        };
        return new(text with { Fingerprint = Convert.ToHexStringLower(SHA256.HashData(RegistryJson.Write(canonical))) }, parsed)
        {
            Id = body.Id > 0 ? body.Id : null,
            Version = body.Version > 0 ? body.Version : null,
        };

        SchemaReference Pinned(SchemaReference? reference)
        {
            request.Demand(
                AccessOperation.Describe,
                reference?.Subject ?? throw RegistryException.InvalidSchema("a reference is null. Give name, subject and version."));
            return reference with { Version = Find(state, reference, withDeleted: body.Id > 0).Version };
        }
    }

    public static IParsedSchema Parse(RegistryState state, SchemaText text) => ParseWith(text, ImportsOf(state, text));

    public static IParsedSchema ParseWith(SchemaText text, IReadOnlyList<Import> imports)
    {
        try
        {
            return text.Type switch
            {
                AvroSchema.Type => new AvroSchema(text.Schema, imports),
                JsonSchema.Type => new JsonSchema(text.Schema, imports),
                ProtobufSchema.Type => new ProtobufSchema(text.Schema, imports),
                _ => throw new FormatException($"there is no schemaType '{text.Type}'. Use AVRO, JSON or PROTOBUF."),
            };
        }
        catch (Exception cause)
        {
            throw RegistryException.InvalidSchema(cause.Message);    // the parsers throw many exception types
        }
    }

    /// <summary>Returns the last of the given versions that has this schema.</summary>
    public SubjectVersion? FindIn(RegistryState state, IEnumerable<SubjectVersion> versions) =>
        versions.LastOrDefault(each => state.Text(each.Id).Fingerprint == Text.Fingerprint);

    /// <summary>Runs the checks that apply only to new schemas. Stored and imported schemas are exempt, so that they stay usable. A flaw
    /// of the subject's latest version may also stay, because removing it can be incompatible.</summary>
    public void CheckAsNew(RegistryState state, SubjectVersion? latest, CancellationToken ct)
    {
        if (FindIn(state, state.All(withDeleted: true)) is not null) return;
        (Parsed as AvroSchema)?.CheckDefaults(new(ct));
        var inherited = latest is not null && Parsed.Flaws.Any() ? Parse(state, state.Text(latest.Id)).Flaws : [];
        if (Parsed.Flaws.Except(inherited).FirstOrDefault() is { } flaw) throw RegistryException.InvalidSchema(flaw);
    }

    private static SubjectVersion Find(RegistryState state, SchemaReference reference, bool withDeleted) =>
        state.VersionsOf(reference.Subject, withDeleted).FindLast(each => reference.Version == -1 || each.Version == reference.Version)
        ?? throw RegistryException.InvalidSchema(
            $"it refers to version {reference.Version} of subject '{reference.Subject}', which does not exist. Register it first.");

    /// <summary>Returns a schema's transitive references, dependencies first. Of two references with the same name, the first
    /// wins.</summary>
    public static List<Import> ImportsOf(RegistryState state, SchemaText text)
    {
        var (imports, names, characters) = (new List<Import>(), new HashSet<string>(), 0);
        Follow(text);
        return imports;

        void Follow(SchemaText from)
        {
            foreach (var reference in from.References.Where(reference => names.Add(reference.Name)))
            {
                var target = state.Text(Find(state, reference, withDeleted: true).Id);
                if (target.Type != text.Type)
                {
                    throw RegistryException.InvalidSchema($"it is {text.Type}, and its reference {reference.Name} is {target.Type}.");
                }

                characters += target.Schema.Length;
                if (names.Count > ReferencesMax || characters > ReferencedCharactersMax)
                {
                    throw RegistryException.InvalidSchema(
                        $"its references lead to more than {ReferencesMax} schemas, or {ReferencedCharactersMax} characters. Use fewer.");
                }

                Follow(target);
                imports.Add(new(reference.Name, target.Schema));
            }
        }
    }

    private sealed record Body(
        string? Schema = null, string? SchemaType = null, SchemaReference?[]? References = null, int? Id = null, int? Version = null,
        JsonElement? RuleSet = null, JsonElement? Metadata = null);
}
