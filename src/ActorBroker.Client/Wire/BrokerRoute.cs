using Akka.Actor;

namespace ActorBroker.Client.Wire;

/// <summary>How producers and consumers reach one broker. To open a session, tell it <see cref="OpenProducer"/> or
/// <see cref="OpenConsumer"/>.</summary>
internal interface IBrokerRoute : ICanTell
{
    /// <summary>Opens the pooled connection, unless it is open.</summary>
    /// <returns><see cref="BrokerConnected"/> or <see cref="BrokerUnreachable"/>.</returns>
    Task<ISessionMessage> ConnectAsync();
}

/// <summary>Sends request messages as Kafka requests. Failures are values, because the caller may have stopped waiting.</summary>
/// <param name="sessions">The <see cref="SessionsActor"/>, which opens produce and fetch sessions.</param>
internal sealed class BrokerRoute(string address, BrokerRouter router, IActorRef sessions) : IBrokerRoute
{
    public void Tell(object message, IActorRef sender) => sessions.Tell(new OpenSession(address, message, sender), ActorRefs.NoSender);

    public Task<ISessionMessage> ConnectAsync() => OutcomeOfAsync(OpenAsync());

    private async Task<BrokerConnected> OpenAsync()
    {
        var parsed = BrokerAddress.ParseContactPoint(address) ?? throw new ConnectionLostException("it is not a valid address");
        var pooled = await router.ConnectAsync(parsed).ConfigureAwait(false);
        return new BrokerConnected(request => OutcomeOfAsync(SendAsync(pooled, request)), pooled.Ended);
    }

    private async Task<ISessionMessage> OutcomeOfAsync<T>(Task<T> step)
        where T : ISessionMessage
    {
        try
        {
            return await step.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            return failure switch
            {
                ConnectionLostException lost => new BrokerUnreachable(address, lost.Message, lost.IsPermanent),
                NotSupportedException missing => new RequestRefused(SessionError.UnsupportedVersion, missing.Message),
                _ => new RequestRefused(SessionError.Unknown, $"its response is invalid: {failure.Message}"),
            };
        }
    }

    private async Task<ISessionReply> SendAsync(KafkaConnection pooled, ISessionRequest request)
    {
        if (RequestRules.GroupOf(request) is { } group && router.Contacts.CoordinatorOf(group) != address
            && await RefuseUnlessCoordinatorAsync(pooled, group).ConfigureAwait(false) is { } refusal)
        {
            return refusal;
        }

        if (!RequestRules.IsLongPoll(request))
        {
            var reply = await SendAsKafkaRequestAsync(pooled, request).ConfigureAwait(false);
            var error = RequestRules.ErrorOf(reply);
            if (error == SessionError.None && RequestRules.GroupOf(request) is not null)
            {
                pooled.Misrouting?.Confirm();    // closing the connection would end the memberships in the groups that it does serve
            }

            pooled.CloseIfMisrouted(error);
            return reply;
        }

        // A broker responds in request order, so a long poll would block the pooled connection. The broker also takes a member's client ID
        // from the connection that it joins on.
        var clientId = (request as JoinGroup)?.ClientId ?? router.Factory.ClientId;
        using var dedicated = await (router.Factory with { ClientId = clientId }).OpenAsync(address).ConfigureAwait(false);
        return await SendAsKafkaRequestAsync(dedicated, request).ConfigureAwait(false);
    }

    /// <summary>Looks up and caches the group's coordinator. Returns null if it is this broker.</summary>
    private async Task<RequestRefused?> RefuseUnlessCoordinatorAsync(KafkaConnection broker, string group)
    {
        var lookup = await CoordinatorRequests.FindCoordinator(broker, CoordinatorType.Group, group).ConfigureAwait(false);
        if (lookup.ErrorCode != 0)
        {
            var reason = KafkaErrors.Explain(lookup.ErrorCode, lookup.ErrorMessage);
            return new RequestRefused(lookup.ErrorCode.ToSessionError(), $"group {group} has no coordinator: {reason}");
        }

        var coordinator = lookup.Address.ToString();
        router.Contacts.RememberCoordinator(group, coordinator);
        return coordinator == address ? null : new RequestRefused(SessionError.NotCoordinator, $"{coordinator} coordinates group {group}");
    }

    private static Task<ISessionReply> SendAsKafkaRequestAsync(KafkaConnection broker, ISessionRequest request) => request switch
    {
        DescribeCluster describe => MetadataRequests.Describe(broker, describe),
        JoinGroup join => CoordinatorRequests.Join(broker, join),
        SyncGroup sync => CoordinatorRequests.Sync(broker, sync),
        HeartbeatGroup heartbeat => CoordinatorRequests.Heartbeat(broker, heartbeat),
        ConsumerHeartbeat heartbeat => CoordinatorRequests.Heartbeat(broker, heartbeat),
        LeaveGroup leave => CoordinatorRequests.Leave(broker, leave),
        CommitGroupOffsets commit => CoordinatorRequests.Commit(broker, commit),
        _ => throw new InvariantException($"{request.GetType().Name} has no corresponding Kafka request"),
    };
}

/// <summary>Reply: the broker has negotiated versions and, if configured, authenticated the client.</summary>
/// <param name="SendAsync">Returns the reply to a request, or <see cref="BrokerUnreachable"/>.</param>
/// <param name="Ended">Completes when the pooled connection closes.</param>
internal sealed record BrokerConnected(Func<ISessionRequest, Task<ISessionMessage>> SendAsync, Task Ended) : ISessionMessage;

/// <summary>Reply: the message did not reach the broker, or its response was lost.</summary>
/// <param name="Reason">The failure, without the address.</param>
/// <param name="IsPermanent">See <see cref="ConnectionLostException.IsPermanent"/>.</param>
internal sealed record BrokerUnreachable(string Address, string Reason, bool IsPermanent) : ISessionMessage;
