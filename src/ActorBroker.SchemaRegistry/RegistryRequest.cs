using ActorBroker.Messages;
using ActorBroker.Registry.Schemas;

namespace ActorBroker.Connect.Schemas;

/// <summary>An HTTP request to a <see cref="SchemaRegistry"/>.</summary>
/// <param name="Path">The unescaped path segments.</param>
/// <param name="Query">Returns the value of a query parameter, or null if it is absent.</param>
public sealed record RegistryRequest(string Method, IReadOnlyList<string> Path, Func<string, string?> Query, ReadOnlyMemory<byte> Body)
{
    /// <summary>Authorizes an operation on a topic, or on the cluster if the topic is null. Never called concurrently.</summary>
    public Func<AccessOperation, string?, bool> Allows { get; init; } = (_, _) => true;

    /// <summary>The user whose storage quota applies; null for no quota.</summary>
    public string? User { get; init; }

    /// <summary>Writes a change to the audit log, or a denied operation with its reason.</summary>
    public Action<string, string?> Audit { get; init; } = (_, _) => { };

    internal bool WantsDeleted => Flag("deleted") || WantsOnlyDeleted;

    internal bool WantsOnlyDeleted => Flag("deletedOnly");

    internal bool Flag(string name) => string.Equals(Query(name), "true", StringComparison.OrdinalIgnoreCase);

    internal bool MaySee(string subject) => Allows(AccessOperation.Describe, TopicOf(subject));

    /// <param name="subject">Null for the whole registry.</param>
    internal void Demand(AccessOperation operation, string? subject)
    {
        var topic = subject is null ? null : TopicOf(subject);
        if (Allows(operation, topic)) return;
        var lack = topic is null ? $"{operation} Cluster" : $"{operation} Topic {topic}";
        Audit(lack, "no ACL allows it");
        throw new RegistryException(
            RegistryError.Forbidden, $"This needs the permission {lack}. An administrator can grant it: actorbroker acls allow.");
    }

    /// <summary>The topic whose ACLs apply to a subject.</summary>
    private static string TopicOf(string subject) =>
        subject.EndsWith("-value", StringComparison.Ordinal) || subject.EndsWith("-key", StringComparison.Ordinal)
            ? subject[..subject.LastIndexOf('-')]
            : subject;
}

/// <param name="Status">The HTTP status code.</param>
public sealed record RegistryAnswer(int Status, string Body)
{
    public const string ContentType = "application/vnd.schemaregistry.v1+json";
}
