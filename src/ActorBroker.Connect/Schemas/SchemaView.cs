using ActorBroker.Connect.Schemas.Formats;

namespace ActorBroker.Connect.Schemas;

/// <summary>A schema in an answer. What is null is left out.</summary>
internal sealed class SchemaView(SchemaText text, SubjectVersion? version = null)
{
    public string? Subject => version?.Subject;

    public int? Version => version?.Version;

    public int? Id => version?.Id;

    /// <summary>Clients from before there were other types do not know the field.</summary>
    public string? SchemaType => text.Type == AvroSchema.Type ? null : text.Type;

    public IReadOnlyList<SchemaReference>? References => text.References.Count == 0 ? null : text.References;

    public string Schema => text.Schema;

    public bool? Deleted => version?.IsDeleted == true ? true : null;
}
