
namespace ActorBroker.Client;

/// <summary>The group coordinator rejected a request.</summary>
public class GroupException(SessionError error, string message)
    : BrokerException(error, message);
