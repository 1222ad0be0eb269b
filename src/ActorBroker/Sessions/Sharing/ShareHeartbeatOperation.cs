using System.Collections.Immutable;
using ActorBroker.Groups;
using ActorBroker.Groups.Sharing;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages.Delivery;
using ActorBroker.Sessions.Handlers.ConsumerGroups;
using ActorBroker.Sessions.Handlers.Records;
using ActorBroker.Shares;

namespace ActorBroker.Sessions.Sharing;

/// <summary>Sends a heartbeat to the coordinator. If the group begins to read a topic, the topic's end offsets are stored before the
/// member gets its assignment.</summary>
/// <remarks>Sub-request 0 is the heartbeat, 1 is the command that stores the end offsets, and the others look up those offsets.</remarks>
internal sealed class ShareHeartbeatOperation(
    PendingRequest request, ShareHeartbeat beat, Func<ShareHeartbeatResponded, IResponse> response, Func<GroupError, IResponse> refusal)
    : ScatterGatherOperation(request)
{
    private const int HeartbeatPart = 0, BeginPart = 1, FirstLookupPart = 2;

    private readonly ImmutableDictionary<string, TopicStart>.Builder _starts = ImmutableDictionary.CreateBuilder<string, TopicStart>();
    private readonly List<(long[] Ends, int[] Partitions)> _lookups = [];
    private ShareHeartbeatResponded? _responded;
    private GroupError _error;
    private int _lookedUp;

    /// <summary>The member wants the existing records of the topics that it adds to the group. The group's setting overrides that.
    /// </summary>
    public bool StartsAtEarliest { get; init; }

    protected override IResponse Response => _error == GroupError.None ? response(_responded!) : refusal(_error);

    public void Start()
    {
        SendSubRequest(HeartbeatPart, Request.Node.Groups, beat);
        RespondWhenAllReplied();
    }

    protected override void ApplyReply(int subRequest, IReply reply)
    {
        switch (reply)
        {
            case ShareHeartbeatResponded responded:
                _responded = responded;
                LookUp(responded.NewTopics);
                break;
            case EndsLookedUp found:
                var (ends, partitions) = _lookups[subRequest - FirstLookupPart];
                foreach (var (partition, end) in partitions.Zip(found.Ends))
                {
                    ends[partition] = end;
                }

                _lookedUp++;
                break;
            default:
                _error = (reply as GroupResponded)?.Error ?? (reply as GroupRefused)?.Error ?? GroupError.CoordinatorNotAvailable;
                if (_error.IsClientError())
                {
                    Request.LogRejection($"group {beat.GroupId}: {_error}");
                }

                return;
        }

        if (_starts.Count > 0 && _lookedUp == _lookups.Count)
        {
            SendSubRequest(
                BeginPart, Request.Node.Groups, new BeginShareTopics(Request.SubRequestId(BeginPart), beat.GroupId, _starts.ToImmutable()));
        }
    }

    protected override void ApplyTimeout(int subRequest) => _error = GroupError.CoordinatorNotAvailable;

    private void LookUp(ImmutableArray<string> topics)
    {
        var (node, image) = (Request.Node, Request.Node.Metadata.Current);
        var isFromEarliest = StartsAtEarliest
            && image.GroupConfigs.GetValueOrDefault(beat.GroupId)?.Share?.ContainsKey(ShareSettingNames.OffsetReset) != true;
        var since = isFromEarliest ? TopicStart.Earliest : Math.Max(TopicStart.Earliest, node.Clock.GetUtcNow().ToUnixTimeMilliseconds());
        foreach (var name in topics)
        {
            var topic = image.Topic(name);
            long[] ends = [.. Enumerable.Repeat(-1L, topic?.Partitions.Length ?? 0)];
            _starts[name] = new TopicStart(topic?.Id ?? Guid.Empty, since, ends);
            foreach (var led in Enumerable.Range(0, isFromEarliest ? 0 : ends.Length)
                .GroupBy(number => CurrentLeaders.Of(node, image, topic!, topic!.Partitions[number]).Leader))
            {
                var subRequest = FirstLookupPart + _lookups.Count;
                _lookups.Add((ends, [.. led]));
                SendSubRequest(subRequest, node.Shares, new LookUpEnds(Request.SubRequestId(subRequest), led.Key, topic!.Id, [.. led]));
            }
        }
    }
}
