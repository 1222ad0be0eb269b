namespace ActorBroker.Client;

/// <summary>What every Kafka-compatible broker lets a topic be called.</summary>
internal static class TopicNameRule
{
    private const int LengthMax = 249;

    /// <exception cref="ArgumentException">No topic can have that name.</exception>
    public static void Require(string name)
    {
        if (name is null or "" or "." or ".." || name.Length > LengthMax || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'))
        {
            throw new ArgumentException($"'{name}' names no topic: 1 to {LengthMax} letters, digits, '.', '_' and '-' do.", nameof(name));
        }
    }
}
