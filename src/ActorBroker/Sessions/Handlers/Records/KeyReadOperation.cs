using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Keys;
using ActorBroker.Topics;

namespace ActorBroker.Sessions.Handlers.Records;

/// <summary>Reads by key. It is a ListOffsets request whose items have a tagged <c>KeyLookup</c>, and may repeat a partition. A broker that
/// does not know the tag returns no <c>KeyResult</c>.</summary>
internal sealed class KeyReadOperation(PendingRequest request) : ScatterGatherOperation(request)
{
    private readonly KeyReplyMemory _memory = new(request.Replies.Limit);
    private readonly List<Part> _parts = [];
    private readonly ListOffsetsResponse _response = new();

    protected override IResponse Response => _response;

    public static bool HasLookups(ListOffsetsRequest.ListOffsetsTopic topic) => topic.Partitions.Exists(each => each.KeyLookup is not null);

    public void Start(ListOffsetsRequest body)
    {
        var total = body.Topics.Sum(topic => topic.Partitions.Count);
        foreach (var topic in body.Topics)
        {
            var responses = topic.Partitions.ConvertAll(
                each => new ListOffsetsResponse.ListOffsetsPartitionResponse { PartitionIndex = each.PartitionIndex });
            _response.Topics.Add(new() { Name = topic.Name, Partitions = responses });
            foreach (var group in topic.Partitions.Zip(responses).GroupBy(each => each.First.PartitionIndex))
            {
                var items = group.Select(each => each.Second).ToList();
                if (total > KeyNames.LookupsMax || group.Any(each => each.First.KeyLookup is not { FromVersion: >= 0, RecordsMax: >= 0 }))
                {
                    Refuse(items, ErrorCode.InvalidRequest, $"a request may have {KeyNames.LookupsMax} key lookups, and nothing else");
                    continue;
                }

                var lookups = group.Select(each => each.First.KeyLookup!)
                    .Select(each => new KeyLookup(each.Key.ToArray(), each.FromVersion, each.RecordsMax));
                Read(new TopicPartition(topic.Name, group.Key), [.. lookups], KeyReplyMemory.BytesMax / total, items);
            }
        }

        RespondWhenAllReplied();
    }

    public override void OnAbandoned() => _memory.Close();

    /// <summary>The request is charged for the encoded response from here on.</summary>
    protected override void Finish()
    {
        base.Finish();
        _memory.Close();
    }

    protected override void ApplyReply(int subRequest, IReply reply)
    {
        var (items, keys, count) = _parts[subRequest];
        if (reply is not KeysRead read)
        {
            Refuse(items, ((FetchRefused)reply).Error.ToErrorCode());
            return;
        }

        var (bytes, failure) = (0L, read.IsDamaged ? ErrorCode.CorruptMessage : ErrorCode.OffsetNotAvailable);
        foreach (var (item, result) in items.Zip(read.Results))
        {
            (item.KeyResult, result.Partitioner, result.PartitionCount) = (result, keys.Partitioner, count);
            item.ErrorCode = (short)(result.Reason is null ? ErrorCode.None : failure);
            foreach (var record in result.Records)
            {
                bytes += record.Value.GetValueOrDefault().Length + record.Headers.Sum(each => each.Value.GetValueOrDefault().Length);
            }
        }

        Request.Quotas.Spend(QuotaKey.ConsumerByteRate, (int)Math.Min(bytes, int.MaxValue));
    }

    protected override void ApplyTimeout(int subRequest) => Refuse(_parts[subRequest].Items, ErrorCode.RequestTimedOut);

    private static void Refuse(List<ListOffsetsResponse.ListOffsetsPartitionResponse> items, ErrorCode error, string? reason = null) =>
        items.ForEach(item => (item.ErrorCode, item.KeyResult) = ((short)error, reason is null ? null : new() { Reason = reason }));

    private void Read(
        TopicPartition name, List<KeyLookup> lookups, int bytesMax, List<ListOffsetsResponse.ListOffsetsPartitionResponse> items)
    {
        if (Request.Node.Partitions.FindLeader(name) is not { IsOffline: false } route
            || Request.Node.Metadata.Current.Topic(name.Topic) is not { } topic)
        {
            Refuse(items, MissingRoute.ErrorFor(Request.Node, name));
        }
        else if (route.Settings.Keys.IsMisplaced)
        {
            Refuse(items, ErrorCode.InvalidConfig, KeySettings.ProblemIn(name.Topic, route.Settings.Keys.Status));
        }
        else if (route.Settings.Keys.IsChecking)
        {
            Refuse(items, ErrorCode.OffsetNotAvailable, KeySettings.WhyChecking);
        }
        else if (route.Settings.Keys.IsIndexed)
        {
            _parts.Add(new(items, route.Settings.Keys, topic.Partitions.Length));
            SendSubRequest(_parts.Count - 1, route.Actor, new ReadKeys(Request.SubRequestId(_parts.Count - 1), lookups, bytesMax, _memory));
        }
        else if (KeySettings.IsIndexedIn(topic.Configs))
        {
            Refuse(items, ErrorCode.OffsetNotAvailable);    // the partition has yet to get the setting
        }
        else
        {
            Refuse(items, ErrorCode.InvalidConfig, $"topic {name.Topic} has no key index: set {KeyNames.Index}=true");
        }
    }

    private sealed record Part(List<ListOffsetsResponse.ListOffsetsPartitionResponse> Items, KeySettings Keys, int PartitionCount);
}
