using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Sessions;

/// <summary>Enforces controller_mutation_rate (KIP-599). A client without debt may make a request of any size.</summary>
internal static class MutationQuota
{
    /// <summary>Debt that is tolerated. With the second that every budget saves, this makes Kafka's burst of 11 seconds.</summary>
    public static readonly TimeSpan Burst = TimeSpan.FromSeconds(10);

    public static bool Covers(ApiKey key) => key is ApiKey.CreateTopics or ApiKey.CreatePartitions or ApiKey.DeleteTopics;

    /// <summary>Charges the request to its client. Versions that do not know the error are only delayed.</summary>
    /// <returns>False: the request has been rejected.</returns>
    public static bool Admit(PendingRequest request, IRequest body) => !Covers(request.Header.Key) || Charge(request, body);

    private static bool Charge(PendingRequest request, IRequest body)
    {
        var image = request.Node.Metadata.Current;
        var (partitions, rejectedSince) = body switch
        {
            CreateTopicsRequest { ValidateOnly: false } create =>
                (create.Topics.Where(topic => image.Topic(topic.Name) is null).Sum(Size), 6),
            CreatePartitionsRequest { ValidateOnly: false } grow =>
                (grow.Topics.Sum(topic => image.Topic(topic.Name) is { } known ? Math.Max(0, topic.Count - Count(known)) : 0), 3),
            DeleteTopicsRequest delete => (delete.TopicNames.Sum(name => Count(image.Topic(name)))
                + delete.Topics.Sum(topic => Count(image.Topic(topic.TopicId) ?? image.Topic(topic.Name ?? ""))), 5),
            _ => (0L, 0),
        };
        if (partitions > 0 && request.Header.Version >= rejectedSince && request.Quotas.DebtOf(QuotaKey.ControllerMutationRate) > Burst)
        {
            request.Refuse(
                body, ErrorCode.ThrottlingQuotaExceeded, $"{QuotaKey.ControllerMutationRate} is exceeded: retry after the throttle time");
            return false;
        }

        request.Quotas.Spend(QuotaKey.ControllerMutationRate, partitions);
        return true;

        long Size(CreateTopicsRequest.CreatableTopic topic) =>
            topic.Assignments.Count > 0 ? topic.Assignments.Count : topic.NumPartitions > 0 ? topic.NumPartitions
                : request.Node.DefaultPartitions;

        static long Count(TopicImage? topic) => topic?.Partitions.Length ?? 0;
    }
}
