using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Connect.Schemas;

namespace ActorBroker.Registry.Schemas;

/// <summary>A schema as it was first registered.</summary>
/// <param name="Type">AVRO, JSON or PROTOBUF.</param>
/// <param name="Fingerprint">Equal for schemas that differ only in formatting.</param>
internal sealed record SchemaText(string Type, string Schema, IReadOnlyList<SchemaReference> References, string Fingerprint = "");

/// <param name="Name">The name under which the schema is imported: a type name, a URI or a file name.</param>
internal sealed record SchemaReference(string Name, string Subject, int Version);

internal sealed record SubjectVersion(string Subject, int Version, int Id, bool IsDeleted = false, string? User = null);

/// <summary>One step in the history of the registry, as it is stored.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "change")]
[JsonDerivedType(typeof(VersionAdded), "added")]
[JsonDerivedType(typeof(VersionsDeleted), "deleted")]
[JsonDerivedType(typeof(LevelSet), "level")]
internal closed record RegistryChange
{
    /// <summary>The number of changes that the writer had read. Of several changes with the same number, the first in the topic
    /// wins.</summary>
    public int Number { get; init; }
}

internal sealed record VersionAdded(string Subject, int Version, int Id, string? User = null) : RegistryChange
{
    /// <summary>The schema, set only if the ID is new. The schema is stored in a separate record, so that it can be deleted while this
    /// change is kept.</summary>
    [JsonIgnore]
    public SchemaText? Text { get; init; }

    [JsonIgnore]
    public bool IsImported { get; init; }

    public override string ToString() => IsImported ? $"import version {Version} of {Subject} with ID {Id}" : $"add a version of {Subject}";
}

internal sealed record VersionsDeleted(string Subject, IReadOnlyList<int> Versions, bool IsPermanent) : RegistryChange
{
    public override string ToString() => $"delete {(IsPermanent ? "for good " : "")}of {Subject} version {string.Join(", ", Versions)}";
}

/// <param name="Subject">Null for the global default.</param>
/// <param name="Level">Null removes the level.</param>
internal sealed record LevelSet(string? Subject = null, string? Level = null) : RegistryChange
{
    /// <summary>The name of another setting that changes too, such as the mode. Such settings have no change type of their own, because a
    /// node of release 1.0.0 ignores an unknown property but fails on an unknown change type.</summary>
    public string? Setting { get; init; }

    /// <summary>Null removes <see cref="Setting"/>.</summary>
    public string? Value { get; init; }

    public override string ToString() => $"set compatibility of {Subject ?? "all subjects"} to {Level ?? "the default"}"
        + (Setting is null ? "" : $", and {Setting} to {Value ?? "the default"}");
}

/// <summary>The JSON serialization of records, requests and responses.</summary>
internal static class RegistryJson
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    public static byte[] Write<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, Options);

    public static RegistryAnswer Respond(object value, int status = 200) => new(status, JsonSerializer.Serialize(value, Options));

    /// <param name="what">The name of the input in the error message.</param>
    public static T Read<T>(ReadOnlySpan<byte> json, string what = "The body", RegistryError error = RegistryError.BadRequest)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(json, Options) ?? throw new JsonException("It is null.");
        }
        catch (Exception cause) when (cause is JsonException or NotSupportedException)
        {
            throw new RegistryException(error, $"{what} cannot be read: {cause.Message}");
        }
    }
}
