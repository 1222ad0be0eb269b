namespace ActorBroker.Connect;

/// <summary>What a sink takes a topic's records for, and so what identifies their rows in the target.</summary>
/// <param name="Name">The stored form.</param>
internal sealed record TopicMode(string Name)
{
    /// <summary>A database's changes, which have the key of their table.</summary>
    public static readonly TopicMode Changes = new("changes");

    /// <summary>Each record replaces the row of its key.</summary>
    public static readonly TopicMode Rows = new("rows");

    /// <summary>Each record gets a row of its own.</summary>
    public static readonly TopicMode Events = new("events");

    /// <summary>Release 1.5.0 has written the topic as <see cref="Rows"/>, and no record has shown yet whether that was right.</summary>
    public static readonly TopicMode Unchecked = new("unchecked");

    /// <summary>Release 1.5.0 has taken events for <see cref="Rows"/>. That goes on, because applications read the target so.</summary>
    public static readonly TopicMode MergedEvents = new("merged events");

    private const string ByFields = "by ";

    /// <summary>The fields that identify an event. Empty if its place in the topic does.</summary>
    public string[] Key => Name.StartsWith(ByFields, StringComparison.Ordinal) ? Name[ByFields.Length..].Split(',') : [];

    /// <summary>Whether the record's key is only a field of the row; see <see cref="EventRows"/>.</summary>
    public bool IsOfEvents => this == Events || Name.StartsWith(ByFields, StringComparison.Ordinal);

    public static TopicMode By(IEnumerable<string> key) => new(ByFields + string.Join(',', key));
}
