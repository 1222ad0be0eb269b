using Akka.Actor;

namespace ActorBroker.Client.Wire;

/// <summary>Represents one broker in the client: translates each message to a Kafka request, and replies with the response.</summary>
/// <remarks>A broker responds in order, so a request that it may hold gets a dedicated connection.</remarks>
internal sealed class BrokerActor : ReceiveActor
{
    private readonly string _address;
    private readonly KafkaConnection _connection;
    private readonly ConnectionFactory _connections;
    private readonly ContactList _contacts;

    public BrokerActor(string address, KafkaConnection connection, ConnectionFactory connections, ContactList contacts)
    {
        (_address, _connection, _connections, _contacts) = (address, connection, connections, contacts);
        Receive<ISessionRequest>(request => HandleAsync(request).PipeTo(Sender, Self, reply => reply, failure => failure switch
        {
            ConnectionLostException lost => new BrokerUnreachable(address, lost.Message, lost.IsPermanent),
            NotSupportedException missing => new RequestRefused(SessionError.UnsupportedVersion, missing.Message),
            _ => new RequestRefused(SessionError.Unknown, $"its response is invalid: {failure.Message}"),
        }));
        Receive<ConnectionLostException>(_ => Context.Parent.Tell(new BrokerDisconnected(address)));
        connection.Ended.PipeTo(Self);
    }

    protected override void PostStop() => _connection.Dispose();

    private async Task<object> HandleAsync(ISessionRequest request)
    {
        if (RequestRules.GroupOf(request) is { } group && _contacts.CoordinatorOf(group) != _address)
        {
            var (coordinator, error, reason) = await CoordinatorRequests.FindCoordinator(_connection, group).ConfigureAwait(false);
            if (coordinator is null)
            {
                return new RequestRefused(error, $"group {group} has no coordinator: {reason}");
            }

            _contacts.RememberCoordinator(group, coordinator.ToString());
            if (coordinator.ToString() != _address)
            {
                return new RequestRefused(SessionError.NotCoordinator, $"{coordinator} coordinates group {group}");
            }
        }

        if (!RequestRules.MayBeHeld(request))
        {
            return await AskAsync(_connection, request).ConfigureAwait(false);
        }

        // The broker takes a member's client ID from its connection.
        var clientId = (request as JoinGroup)?.ClientId ?? _connections.ClientId;
        using var connection = await (_connections with { ClientId = clientId }).OpenAsync(_address).ConfigureAwait(false);
        return await AskAsync(connection, request).ConfigureAwait(false);
    }

    private static async Task<ISessionReply> AskAsync(KafkaConnection broker, ISessionRequest request) => request switch
    {
        DescribeCluster m => await MetadataRequests.Describe(broker, m).ConfigureAwait(false),
        JoinGroup m => await CoordinatorRequests.Join(broker, m).ConfigureAwait(false),
        SyncGroup m => await CoordinatorRequests.Sync(broker, m).ConfigureAwait(false),
        HeartbeatGroup m => await CoordinatorRequests.Heartbeat(broker, m).ConfigureAwait(false),
        ConsumerHeartbeat m => await CoordinatorRequests.Heartbeat(broker, m).ConfigureAwait(false),
        LeaveGroup m => await CoordinatorRequests.Leave(broker, m).ConfigureAwait(false),
        CommitGroupOffsets m => await CoordinatorRequests.Commit(broker, m).ConfigureAwait(false),
        _ => throw new InvariantException($"{request.GetType().Name} is a request for a broker"),
    };
}
