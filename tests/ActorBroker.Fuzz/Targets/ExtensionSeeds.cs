using ActorBroker.Fuzz.Running;
using ActorBroker.Kafka.Messages;
using ActorBroker.Scrubbing;
using ActorBroker.Tests.Support;

namespace ActorBroker.Fuzz.Targets;

/// <summary>Each extension request, also as the previous release sends it.</summary>
internal static class ExtensionSeeds
{
    private const string Topic = "fuzzed";
    private static readonly Guid Id = Guid.Parse("52525252-5252-5252-5252-525252525252");
    private static readonly string Entry = TrashNames.HiddenNameOf(Topic, Id);

    private static readonly IRequest[] Requests =
    [
        new DescribeNodeMetricsRequest(),
        new DescribeNodeClientsRequest(),
        new StartScrubRequest { ScrubId = Id, Topic = Topic, BytesPerSecond = ScrubSettings.RateMax, DecodesRecords = true },
        new DescribeScrubRequest { ScrubId = Id },
        new CancelScrubsRequest(),
        new RebalanceClusterRequest { IsDryRun = true },
        new ListTrashRequest { Topic = Topic, IncludeSizes = true },
        new OpenTrashEntryRequest { EntryId = Entry, Topic = Topic },
        new ReadTrashEntryRequest { EntryId = Entry, Topic = Topic, Offset = 1 },
        new PurgeTrashEntryRequest { EntryId = Entry, Topic = Topic },
        new UndeleteTopicRequest { EntryId = Entry, Topic = Topic, AcceptsLoss = true },
        new AcceptAlarmRequest { EntryId = Entry, Topic = Topic },
    ];

    /// <summary>The previous release does not have these.</summary>
    private static readonly IRequest[] Unwrapped =
    [
        new DescribeTableRequest { Topic = Topic, TopicId = Id },
        new ReadTableFileRequest { Topic = Topic, TopicId = Id, Name = $"{Id:N}/data/0.parquet", Position = 1, Length = 100 },
        new WriteTableFileRequest { Topic = Topic, TopicId = Id, Name = $"{Id:N}/data/0.parquet", IsLast = true, Content = new byte[9] },
    ];

    public static IEnumerable<FuzzSeed> All => Requests.Concat(Unwrapped)
        .Select(request => new FuzzSeed($"extension-{request.Api}", KafkaClient.Frame(request)))
        .Concat(Requests.Select(each => new FuzzSeed($"wrapped-{each.Api}", KafkaClient.Frame(PreviousReleaseRequests.Wrap(each)!))));
}
