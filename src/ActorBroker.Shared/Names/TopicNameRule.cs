namespace ActorBroker;

/// <summary>Kafka's rule for topic names.</summary>
internal static class TopicNameRule
{
    /// <summary>Kafka's limit: with a partition number it still fits a file name of 255 bytes.</summary>
    public const int LengthMax = 249;

    /// <summary>The rule, for error messages.</summary>
    public const string Text = "1 to 249 letters, digits, '.', '_' or '-'";

    /// <summary>Explains INVALID_TOPIC_EXCEPTION, which carries no message in a Metadata response.</summary>
    public const string Refusal = $"a topic name has {Text}, and internal topics are not for clients";

    /// <summary>What is wrong with the name; null when nothing is.</summary>
    public static string? ProblemWith(string? name)
    {
        if (string.IsNullOrEmpty(name))
        {
            return "a topic needs a name";
        }

        if (name.Length > LengthMax)
        {
            return $"a topic name has at most {LengthMax} characters, this one has {name.Length}";
        }

        if (name is "." or "..")
        {
            return "a topic cannot be called '.' or '..'";
        }

        foreach (var c in name)
        {
            if (!char.IsAsciiLetterOrDigit(c) && c is not ('.' or '_' or '-'))
            {
                return "a topic name has only ASCII letters, digits, '.', '_' and '-'";
            }
        }

        return null;
    }

    /// <exception cref="ArgumentException">No topic can have that name.</exception>
    public static void Require(string name)
    {
        if (ProblemWith(name) is { } problem)
        {
            throw new ArgumentException($"'{name}' is not a valid topic name: {problem}.", nameof(name));
        }
    }
}
