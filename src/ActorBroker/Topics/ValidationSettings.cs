using System.Collections.Immutable;

namespace ActorBroker.Topics;

/// <summary>How the keys or the values of a topic are validated against the schema registry.</summary>
/// <param name="Chosen">The value of the broker's own setting; null if it is not set.</param>
/// <param name="IsConfluentOn">The value of Confluent's setting, which means <c>id</c>.</param>
/// <param name="Strategy">The full name of Confluent's class.</param>
internal sealed record FieldValidation(string? Chosen, bool IsConfluentOn, string Strategy)
{
    public const string StrategyPackage = "io.confluent.kafka.serializers.subject.", TopicStrategy = StrategyPackage + "TopicNameStrategy";

    public static readonly FieldValidation Off = new(null, false, TopicStrategy);

    /// <summary><c>off</c>, <c>id</c> or <c>full</c>.</summary>
    public string Mode => Chosen ?? (IsConfluentOn ? "id" : "off");

    public bool IsOn => Chosen is null ? IsConfluentOn : Chosen != "off";

    /// <summary>Whether checking a record takes only a look-up in the topic's own subject.</summary>
    public bool IsLookUpOnly => !IsOn || (Mode == "id" && Strategy == TopicStrategy);
}

/// <summary>A topic's schema validation.</summary>
/// <param name="OnlyWarns">Invalid records are counted, and stored.</param>
internal sealed record ValidationSettings(FieldValidation Key, FieldValidation Value, bool OnlyWarns)
{
    public static readonly ValidationSettings Off = new(FieldValidation.Off, FieldValidation.Off, false);

    private static readonly string[] Strategies = ["TopicNameStrategy", "RecordNameStrategy", "TopicRecordNameStrategy"];

    public bool IsOn => Key.IsOn || Value.IsOn;

    public static IEnumerable<TopicSetting> All() => Define(isKey: true).Concat(Define(isKey: false))
        .Append(new(
            ValidationNames.Action, TopicSettingType.Text, "it must be reject or warn",
            "What happens to a batch that fails schema validation: reject, or warn, which counts the records and stores them.",
            (s, v) => v is "reject" or "warn" ? s with { Validation = s.Validation with { OnlyWarns = v == "warn" } } : null,
            s => s.Validation.OnlyWarns ? "warn" : "reject"));

    /// <summary>Whether these overrides turn validation on.</summary>
    public static bool IsOnIn(ImmutableDictionary<string, string> configs) => configs.Any(config => TurnsOn(config.Key, config.Value));

    /// <summary>Whether the setting has an effect. Such a setting cannot be a default: nodes may have different configuration files, and
    /// the topics of the registry, connectors and topologies have no schemas.</summary>
    public static bool HasEffect(string name, string value) =>
        ValidationNames.IsSetting(name) && !(value is "off" or "reject" || value.EndsWith("TopicNameStrategy", StringComparison.Ordinal)
            || (bool.TryParse(value, out var isOn) && !isOn));

    /// <returns>Why two settings contradict each other, or null.</returns>
    public string? FindConflict() => (Key, Value) switch
    {
        ({ IsConfluentOn: true, IsOn: false }, _) => Conflict(ValidationNames.Key, ValidationNames.ConfluentKey),
        (_, { IsConfluentOn: true, IsOn: false }) => Conflict(ValidationNames.Value, ValidationNames.ConfluentValue),
        _ => null,
    };

    private static string Conflict(string own, string confluent) => $"{own}=off cannot be used with {confluent}=true: remove one of them.";

    private static bool TurnsOn(string name, string value) => HasEffect(name, value)
        && name is ValidationNames.Key or ValidationNames.Value or ValidationNames.ConfluentKey or ValidationNames.ConfluentValue;

    private static IEnumerable<TopicSetting> Define(bool isKey)
    {
        var (field, own) = isKey ? ("key", ValidationNames.Key) : ("value", ValidationNames.Value);
        yield return new(
            own, TopicSettingType.Text, "it must be one of off, id, full",
            $"Schema validation of each {field}. id: it names a version of its subject that is not deleted. full: its data also matches "
                + "that schema, to the last byte.",
            (s, v) => v is "off" or "id" or "full" ? With(s, Of(s) with { Chosen = v }) : null, s => Of(s).Mode);
        yield return new(
            isKey ? ValidationNames.ConfluentKey : ValidationNames.ConfluentValue, TopicSettingType.Boolean, "it must be true or false",
            $"true means {own}=id, unless that setting is given.",
            (s, v) => bool.TryParse(v, out var isOn) ? With(s, Of(s) with { IsConfluentOn = isOn }) : null,
            s => Of(s).IsOn ? "true" : "false");
        yield return new(
            isKey ? ValidationNames.KeyStrategy : ValidationNames.ValueStrategy, TopicSettingType.Text,
            $"it must be one of {string.Join(", ", Strategies)}, with or without the prefix {FieldValidation.StrategyPackage}",
            $"The subject that must have a {field}'s schema: TOPIC-{field} with TopicNameStrategy, else the record's name, alone or after "
                + "the topic's. A JSON Schema's record name is its title.",
            (s, v) => Array.Find(Strategies, name => v == name || v == FieldValidation.StrategyPackage + name) is { } strategy
                ? With(s, Of(s) with { Strategy = FieldValidation.StrategyPackage + strategy })
                : null,
            s => Of(s).Strategy);

        FieldValidation Of(TopicSettings topic) => isKey ? topic.Validation.Key : topic.Validation.Value;

        TopicSettings With(TopicSettings topic, FieldValidation changed) =>
            topic with { Validation = isKey ? topic.Validation with { Key = changed } : topic.Validation with { Value = changed } };
    }
}
