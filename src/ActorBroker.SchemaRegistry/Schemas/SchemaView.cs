using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Schemas;

/// <summary>A schema in a response. Null properties are omitted.</summary>
/// <param name="stored">The schema as it is stored, if <paramref name="text"/> is another form of it.</param>
internal sealed class SchemaView(SchemaText text, SubjectVersion? version = null, SchemaText? stored = null)
{
    public string? Subject => version?.Subject;

    public int? Version => version?.Version;

    public int? Id => version?.Id;

    public Guid Guid => SchemaGuids.Of(stored ?? text);

    /// <summary>Omitted for Avro, because clients that support only Avro do not know the field.</summary>
    public string? SchemaType => text.Type == AvroSchema.Type ? null : text.Type;

    public IReadOnlyList<SchemaReference>? References => text.References.Count == 0 ? null : text.References;

    public string Schema => text.Schema;

    public bool? Deleted => version?.IsDeleted == true ? true : null;
}
