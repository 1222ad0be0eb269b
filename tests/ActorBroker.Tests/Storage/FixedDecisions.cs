using ActorBroker.Storage.Disposal;

namespace ActorBroker.Tests.Storage;

/// <summary>Metadata in which every topic has the same fate.</summary>
internal sealed class FixedDecisions(TopicFate fate) : IDeletionDecisions
{
    public TopicFate FateOf(Guid topicId) => fate;

    public string? NameOf(Guid topicId) => fate is TopicFate.Exists or TopicFate.Trashed ? "orders" : null;

    public bool IsHidden(Guid topicId) => false;

    public bool IsRebuilding(Guid topicId, int partition) => false;

    public string? TrashIdOf(Guid topicId) => fate == TopicFate.Trashed ? $"{topicId:N}-1" : null;

    public IReadOnlyDictionary<string, string>? TrashedConfigsOf(Guid topicId) => null;
}
