namespace ActorBroker.Registry.Validation;

/// <summary>Which subject must have a record's schema, as in Confluent's serializers.</summary>
internal enum SubjectStrategy
{
    /// <summary>TOPIC-key or TOPIC-value.</summary>
    Topic,

    /// <summary>The record's full name.</summary>
    Record,

    /// <summary>TOPIC-NAME, with the record's full name.</summary>
    TopicRecord,
}

/// <summary>How the keys or the values of a topic are validated.</summary>
/// <param name="ChecksData">False checks only the schema ID.</param>
internal sealed record FieldRule(string Topic, bool IsKey, bool ChecksData, SubjectStrategy Strategy)
{
    public string Name => IsKey ? "key" : "value";

    public string TopicSubject { get; } = IsKey ? $"{Topic}-key" : $"{Topic}-value";

    /// <param name="mode">The value of <see cref="ValidationNames.Value"/> or <see cref="ValidationNames.Key"/>.</param>
    /// <param name="strategy">The name of Confluent's class, with or without its package.</param>
    /// <returns>Null if validation is off.</returns>
    public static FieldRule? Of(string topic, bool isKey, string? mode, string? strategy) => mode is not ("id" or "full") ? null : new(
        topic,
        isKey,
        mode == "full",
        strategy?.EndsWith("TopicRecordNameStrategy", StringComparison.Ordinal) == true ? SubjectStrategy.TopicRecord
            : strategy?.EndsWith("RecordNameStrategy", StringComparison.Ordinal) == true ? SubjectStrategy.Record : SubjectStrategy.Topic);
}

/// <summary>Why a key or value is invalid.</summary>
/// <param name="Message">Begins with "the key" or "the value".</param>
/// <param name="DependsOnRegistry">A later state of the registry may make it valid.</param>
internal sealed record Violation(string Message, bool DependsOnRegistry = false);
