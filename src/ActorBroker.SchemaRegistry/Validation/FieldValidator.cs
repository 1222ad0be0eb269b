using ActorBroker.Log;
using ActorBroker.Registry.Schemas;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Validation;

/// <summary>Validates the keys or the values of a topic's records against one state of the registry.</summary>
/// <remarks>One thread at a time. It allocates nothing for a valid Avro or Protobuf record with the schema of the one before.</remarks>
internal sealed class FieldValidator(SchemaCatalog catalog, FieldRule rule)
{
    /// <summary>The schema that was last found in its subject.</summary>
    private Resolved? _last;

    /// <summary>The IDs of the schemas that records have named, and that their subjects have.</summary>
    public HashSet<int> SchemaIds { get; } = [];

    /// <summary>The schema that plain JSON was checked against; null if there was none.</summary>
    public int? PlainJsonSchemaId { get; private set; }

    /// <summary>A record without a schema ID was checked against the subject's latest version, which may change at any time.</summary>
    public bool HasUsedLatest { get; private set; }

    public FieldRule Rule => rule;

    /// <returns>Null if the key or value is valid, or null.</returns>
    /// <exception cref="ValidationLimitException">The budget is used up.</exception>
    public Violation? Check(in Record record, ValidationBudget budget) =>
        (rule.IsKey ? record.Key : record.Value) is { IsNull: false } bytes
            ? Check(SchemaTag.Of(record, rule.IsKey), bytes.Span, budget)
            : null;

    /// <inheritdoc cref="Check(in Record, ValidationBudget)"/>
    public Violation? Check(ReadOnlySpan<byte> bytes, IReadOnlyList<RecordHeader>? headers, ValidationBudget budget) =>
        Check(SchemaTag.Of(bytes, headers, rule.IsKey), bytes, budget);

    public Violation TooCostly(ValidationLimitException cause) =>
        Invalid($"is too costly: {cause.Message}; simplify it or its schema", dependsOnRegistry: false);

    private Violation? Check(in SchemaTag tag, ReadOnlySpan<byte> bytes, ValidationBudget budget)
    {
        budget.Begin(bytes.Length);
        try
        {
            if ((tag.NamesSchema ? Resolve(tag) : ResolveLatest(tag, bytes)) is { } unresolved) return unresolved;
            return rule.ChecksData && _last!.Validator!.Validate(tag, budget) is { } mismatch
                ? Invalid($"does not match {_last}: {mismatch}", dependsOnRegistry: !tag.NamesSchema)
                : null;
        }
        catch (Exception cause) when (cause is FormatException or RegistryException)
        {
            var reason = cause.Message.Replace("It does not match its schema: ", "", StringComparison.Ordinal).TrimEnd('.');
            return Invalid($"cannot be read with {NameOf(tag)}: {Mismatch.Printable(reason, 300)}", dependsOnRegistry: !tag.NamesSchema);
        }
    }

    private static string NameOf(in SchemaTag tag) =>
        tag.Id > 0 ? $"schema {tag.Id}" : tag.NamesSchema ? $"schema {tag.Guid}" : "the subject's latest schema";

    private Violation Invalid(string why, bool dependsOnRegistry) => new($"the {rule.Name} {why}", dependsOnRegistry);

    /// <summary>Sets <see cref="_last"/> to the schema that the tag names.</summary>
    private Violation? Resolve(in SchemaTag tag)
    {
        var usesName = rule.Strategy != SubjectStrategy.Topic;
        var isSame = _last is { } last && last.Id == tag.Id && last.Guid == tag.Guid;
        if (isSame && (!usesName || _last!.Validator!.RecordNameOf(tag) == _last.Name)) return null;

        if (catalog.IdOf(tag) is not (> 0 and var id))
        {
            return Invalid($"names {NameOf(tag)}, which is not in this cluster's schema registry", dependsOnRegistry: true);
        }

        var name = usesName ? catalog.ValidatorOf(id).RecordNameOf(tag) : null;
        if (usesName && name is null)
        {
            return Invalid($"has {NameOf(tag)}, which has no name or title for the subject name strategy", dependsOnRegistry: false);
        }

        var subject = rule.Strategy switch
        {
            SubjectStrategy.Topic => rule.TopicSubject,
            SubjectStrategy.Record => name!,
            SubjectStrategy.TopicRecord => $"{rule.Topic}-{name}",
        };
        if (catalog.FindSubject(subject)?.Find(tag) is not { } version)
        {
            var wasDeleted = catalog.State.VersionsOf(subject, withDeleted: true).Exists(each => each.Id == id);
            return Invalid(
                $"has {NameOf(tag)}, which {(wasDeleted ? "was deleted from" : "is not a version of")} subject "
                    + Mismatch.Printable(subject, 500),
                dependsOnRegistry: true);
        }

        Use(tag, name, version);
        return null;
    }

    /// <summary>Sets <see cref="_last"/> to the schema for plain JSON.</summary>
    private Violation? ResolveLatest(in SchemaTag tag, ReadOnlySpan<byte> bytes)
    {
        if (tag.IsInHeader)
        {
            var header = rule.IsKey ? SchemaTag.KeyHeader : SchemaTag.ValueHeader;
            return Invalid($"has a malformed header {header}; expected the byte 1 and a GUID, or 0 and an ID", dependsOnRegistry: false);
        }

        var takesPlainJson = rule is { ChecksData: true, Strategy: SubjectStrategy.Topic };
        HasUsedLatest |= takesPlainJson;
        if (_last is { Id: 0 } last && last.Guid == Guid.Empty) return null;
        var subject = takesPlainJson ? catalog.FindSubject(rule.TopicSubject) : null;
        if (subject?.LatestType != JsonSchema.Type)
        {
            var hint = !takesPlainJson ? ""
                : subject is null ? $", or plain JSON after a JSON Schema is registered as subject {rule.TopicSubject}"
                : $", because the latest version of {rule.TopicSubject} is {subject.LatestType}";
            return Invalid(
                $"has {Mismatch.Bytes(bytes.Length)} without a schema ID; expected the output of a schema registry serializer{hint}",
                dependsOnRegistry: takesPlainJson);
        }

        Use(tag, null, subject.Latest);
        return null;
    }

    private void Use(in SchemaTag tag, string? name, SubjectVersion version)
    {
        _last = new(tag.Id, tag.Guid, name, version, rule.ChecksData || name is not null ? catalog.ValidatorOf(version.Id) : null);
        if (tag.NamesSchema) SchemaIds.Add(version.Id);
        else PlainJsonSchemaId = version.Id;
    }

    /// <param name="Id">With <paramref name="Guid"/>, what the record has named.</param>
    private sealed record Resolved(int Id, Guid Guid, string? Name, SubjectVersion Version, IDataValidator? Validator)
    {
        public override string ToString() => $"schema {Version.Id} ({Version.Subject} version {Version.Version})";
    }
}
