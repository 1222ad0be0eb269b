using ActorBroker.Kafka.Messages;

namespace ActorBroker.Client.Sharing;

/// <summary>Keeps a member in its share group by heartbeats, and reports its assignments.</summary>
internal sealed class ShareMembership(BrokerAdmin admin, string group, string member, IReadOnlyList<string> topics)
{
    private const int Join = 0;
    private const int Leave = -1;

    /// <param name="stop">Completes when the member is to leave.</param>
    /// <exception cref="BrokerException">The group refuses the member permanently, or no broker was ever reached.</exception>
    public async Task RunAsync(Action<ShareAssigned> assign, Task stop)
    {
        for (var epoch = Join; !stop.IsCompleted;)
        {
            var pause = admin.Options.Backoff.Max;
            try
            {
                var response = await HeartbeatAsync(epoch, timeout: null).ConfigureAwait(false);
                (epoch, pause) = (response.MemberEpoch, TimeSpan.FromMilliseconds(Math.Max(1, response.HeartbeatIntervalMs)));
                if (response.Assignment?.TopicPartitions is { } assigned)
                {
                    assign(new ShareAssigned([.. assigned.SelectMany(t => t.Partitions, (t, n) => new SharePartition(t.TopicId, n))]));
                }
            }
            catch (BrokerException fenced) when (epoch != Join
                && fenced.Error is SessionError.UnknownMember or SessionError.IllegalGeneration or SessionError.GroupNotFound)
            {
                (epoch, pause) = (Join, TimeSpan.Zero);
            }
            catch (BrokerException outage) when (outage is BrokerTimeoutException
                or ({ IsRetriable: true } and not BrokerUnavailableException { WasNeverAvailable: true }))
            {
                epoch = Join;    // an assignment may have been lost, and joining is allowed at any time
            }

            await stop.WaitAsync(pause, admin.Options.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // If this fails, the session times out.
        await ((Task)HeartbeatAsync(Leave, admin.Options.ConnectTimeout)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Task<ShareGroupHeartbeatResponse> HeartbeatAsync(int epoch, TimeSpan? timeout)
    {
        var request = new ShareGroupHeartbeatRequest { GroupId = group, MemberId = member, MemberEpoch = epoch };
        request.StartsAtEarliest = true;
        request.SubscribedTopicNames = epoch == Join ? [.. topics] : null;
        return admin.AskShareCoordinatorAsync<ShareGroupHeartbeatResponse>(
            group, "join", request, response => [(response.ErrorCode, response.ErrorMessage)], timeout, CancellationToken.None);
    }
}
