using ActorBroker.Groups;
using ActorBroker.Groups.Consumers;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Sessions.Handlers.ConsumerGroups;

/// <summary>A request that is one command to one group's coordinator.</summary>
/// <param name="response">Converts the coordinator's reply to the response.</param>
/// <param name="refusal">Builds the response for a rejected or timed-out command.</param>
internal sealed class GroupOperation<TReply>(PendingRequest request, Func<TReply, IResponse> response, Func<GroupError, IResponse> refusal)
    : IReplyTarget
    where TReply : class, IReply
{
    private string _group = "";
    private IResponse? _delayed;

    /// <summary>Returns how long to delay the client's response, given the coordinator's reply. If null, no response is delayed.</summary>
    public Func<TReply, TimeSpan>? DelayOf { get; init; }

    /// <summary>Sends the command.</summary>
    /// <param name="wait">How long the coordinator may delay its reply, in addition to the request timeout.</param>
    public void Send(IGroupCommand command, TimeSpan wait = default)
    {
        // Older clients without a group.id store their offsets under the empty id.
        if (command is { GroupId: "" } and not (CommitOffsets { Transaction: null } or FetchOffsets))
        {
            LogIfInvalid(GroupError.InvalidGroupId);
            request.Reply(refusal(GroupError.InvalidGroupId));
            return;
        }

        _group = command.GroupId;
        request.Await(this, request.Node.Settings.RequestTimeout + wait);
        request.Node.Groups.Tell(command, request.Session);
    }

    public void OnReply(IReply reply)
    {
        LogIfInvalid(reply switch
        {
            GroupRefused refused => refused.Error,
            GroupResponded responded => responded.Error,
            JoinedGroup joined => joined.Error,
            SyncedGroup synced => synced.Error,
            OffsetsCommitted committed => committed.Outcomes.FirstOrDefault(GroupErrors.IsClientError),
            ConsumerHeartbeatResponded heartbeat => heartbeat.Error,
            _ => GroupError.None,
        });
        if (reply is TReply early && DelayOf?.Invoke(early) is { Ticks: > 0 } delay)
        {
            _delayed = response(early);
            request.Await(this, delay);
            return;
        }

        request.Reply(reply switch
        {
            TReply expected => response(expected),
            GroupRefused refused => refusal(refused.Error),
            _ => refusal(GroupError.CoordinatorNotAvailable),
        });
    }

    public void OnTimeout() => request.Reply(_delayed ?? refusal(GroupError.CoordinatorNotAvailable));

    public void OnAbandoned()
    {
    }

    private void LogIfInvalid(GroupError error)
    {
        if (error.IsClientError())
        {
            request.LogRejection(_group.Length > 0 ? $"group {_group}: {error}" : "it names no group");
        }
    }
}
