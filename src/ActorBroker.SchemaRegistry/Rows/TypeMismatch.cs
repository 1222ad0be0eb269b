namespace ActorBroker.Registry.Rows;

/// <summary>Errors for values that do not fit their type.</summary>
internal static class TypeMismatch
{
    private const int ExcerptLength = 60;

    public static string Excerpt(string text) => text.Length <= ExcerptLength ? $"'{text}'" : $"'{text[..ExcerptLength]}...'";

    /// <summary>Whether the error names no field yet. Only the innermost field is named: throwing again at every level of a deep value
    /// would overflow the stack.</summary>
    public static bool IsUnnamed(FormatException cause) => !cause.Message.StartsWith("field ", StringComparison.Ordinal);

    public static FormatException InField(string name, FormatException cause) => new($"field {name}: {cause.Message}");

    public static FormatException Null(DataType type) =>
        new($"the value is null or missing, and the schema requires {type.Kind.ToString().ToLowerInvariant()}");

    public static FormatException Of(string text, DataType type) =>
        new($"{Excerpt(text)} is not a valid {type.Kind.ToString().ToLowerInvariant()}" + type.Kind switch
        {
            DataKind.Bytes => " value: use base64",
            DataKind.Date or DataKind.Time or DataKind.TimestampTz => ": use ISO 8601",
            DataKind.Timestamp => ": use ISO 8601 without a time zone",
            DataKind.Row => ": use a JSON object",
            _ => "",
        });
}
