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

    public static IEnumerable<FuzzSeed> All => Requests.SelectMany(request => new FuzzSeed[]
    {
        new($"extension-{request.Api}", KafkaClient.Frame(request)),
        new($"wrapped-{request.Api}", KafkaClient.Frame(PreviousReleaseRequests.Wrap(request)!)),
    });
}
