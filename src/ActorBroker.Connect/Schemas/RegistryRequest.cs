using ActorBroker.Messages;

namespace ActorBroker.Connect.Schemas;

/// <summary>A request of HTTP to a <see cref="SchemaRegistry"/>.</summary>
/// <param name="Path">Its parts between slashes, each unescaped.</param>
/// <param name="Query">The value of a parameter; null: it is not given.</param>
public sealed record RegistryRequest(string Method, IReadOnlyList<string> Path, Func<string, string?> Query, ReadOnlyMemory<byte> Body)
{
    /// <summary>Whether the caller may do something with a topic; without one: with the cluster. Never asked by two threads at a time.</summary>
    public Func<AccessOperation, string?, bool> Allows { get; init; } = (_, _) => true;

    /// <summary>Who has only a share of the registry's room; null: the caller has all.</summary>
    public string? User { get; init; }

    /// <summary>Takes down what was changed; with a reason: what was not allowed.</summary>
    public Action<string, string?> Audit { get; init; } = (_, _) => { };

    internal bool WantsDeleted => Flag("deleted") || WantsOnlyDeleted;

    internal bool WantsOnlyDeleted => Flag("deletedOnly");

    internal bool Flag(string name) => string.Equals(Query(name), "true", StringComparison.OrdinalIgnoreCase);

    internal bool MaySee(string subject) => Allows(AccessOperation.Describe, TopicOf(subject));

    /// <param name="subject">Null: the registry as a whole.</param>
    internal void Demand(AccessOperation operation, string? subject)
    {
        var topic = subject is null ? null : TopicOf(subject);
        if (Allows(operation, topic)) return;
        var lack = topic is null ? $"{operation} Cluster" : $"{operation} Topic {topic}";
        Audit(lack, "no ACL allows it");
        throw new RegistryException(RegistryError.Forbidden, $"This needs the permission {lack}. An administrator can grant it: actorbroker access allow.");
    }

    /// <summary>Whose rights count for a subject.</summary>
    private static string TopicOf(string subject) =>
        subject.EndsWith("-value", StringComparison.Ordinal) || subject.EndsWith("-key", StringComparison.Ordinal) ? subject[..subject.LastIndexOf('-')] : subject;
}

/// <param name="Status">Of HTTP.</param>
public sealed record RegistryAnswer(int Status, string Body)
{
    public const string ContentType = "application/vnd.schemaregistry.v1+json";
}
