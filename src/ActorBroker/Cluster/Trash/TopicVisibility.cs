namespace ActorBroker.Cluster.Trash;

/// <summary>How topics take names and give them up. See docs/development/trash.md.</summary>
internal static class TopicVisibility
{
    /// <summary>A hidden topic keeps its directories, so a new one of its name needs others.</summary>
    public static ClusterImage Create(ClusterImage image, TopicImage topic) => TakeName(
        image, image.HasHiddenTopic(topic.Name) ? topic with { FolderName = TrashNames.HiddenNameOf(topic.Name, topic.Id) } : topic);

    public static ClusterImage Hide(ClusterImage image, TopicImage topic, TopicHidden change) =>
        image.WithoutName(topic).With(AsHidden(topic, new(topic.Name, change.AtMs, change.ExpiresAtMs)));

    public static TopicImage AsHidden(TopicImage topic, TopicDeletion deletion) =>
        topic with { Name = TrashNames.HiddenNameOf(deletion.Name, topic.Id), Deletion = deletion };

    /// <param name="deletedEpochsEnd">Above every epoch of a deleted topic.</param>
    public static ClusterImage Undelete(ClusterImage image, Guid topicId, int deletedEpochsEnd)
    {
        if (image.Topic(topicId) is not { Deletion: { } deletion } topic || image.Topic(topic.OwnName) is not null)
        {
            return image;
        }

        var epochMin = deletion.WasNameReused ? deletedEpochsEnd : topic.LeaderEpochMin;
        return TakeName(image.WithoutName(topic), topic with { Name = topic.OwnName, Deletion = null, LeaderEpochMin = epochMin });
    }

    public static ClusterImage OnUncleanElection(ClusterImage image, Guid topicId) =>
        image.Topic(topicId) is { Deletion: { } deletion } topic
            ? image.With(topic with { Deletion = deletion with { HadUncleanElection = true } })
            : image;

    private static ClusterImage TakeName(ClusterImage image, TopicImage topic)
    {
        // The earlier namesakes were marked when the latest one took the name.
        if (image.HiddenTopicsNamed(topic.Name).FirstOrDefault() is { Deletion.WasNameReused: false } latest)
        {
            image = image.With(latest with { Deletion = latest.Deletion with { WasNameReused = true } });
        }

        return image.With(topic);
    }
}
