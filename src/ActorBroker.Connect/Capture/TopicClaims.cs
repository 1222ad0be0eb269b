namespace ActorBroker.Connect.Capture;

/// <summary>Gives each topic to the first table that asks. Topic names that differ only in dots and underscores collide.</summary>
internal sealed class TopicClaims(ChangeRecords records)
{
    private readonly Dictionary<string, string> _owners = [];

    /// <returns>Why the table cannot have its topic, or null.</returns>
    public string? Claim(string table) => _owners.TryAdd(KeyOf(table), table) || _owners[KeyOf(table)] == table ? null
        : $"{_owners[KeyOf(table)]} and {table} would share the topic {records.TopicOf(_owners[KeyOf(table)])}: "
            + "rename one, or give each a connector";

    private string KeyOf(string table) => records.TopicOf(table).Replace('.', '_');
}
