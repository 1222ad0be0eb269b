namespace ActorBroker;

/// <summary>The topic settings of schema validation.</summary>
internal static class ValidationNames
{
    public const string Key = "schema.validation.key", Value = "schema.validation.value", Action = "schema.validation.action";
    public const string ConfluentKey = "confluent.key.schema.validation", ConfluentValue = "confluent.value.schema.validation";
    public const string KeyStrategy = "confluent.key.subject.name.strategy", ValueStrategy = "confluent.value.subject.name.strategy";

    public static bool IsSetting(string name) =>
        name is Key or Value or Action or ConfluentKey or ConfluentValue or KeyStrategy or ValueStrategy;
}
