using ActorBroker.Messages;

namespace ActorBroker.Security.Access;

/// <summary>What connectors and the schema registry keep in a cluster. Nodes act on it with all their rights, so it is only for those who may alter the cluster besides.</summary>
internal static class ReservedNames
{
    public static bool Has(ResourceKind resource, string name) =>
        name.StartsWith(OwnNames.ConnectPrefix, StringComparison.Ordinal) || (resource == ResourceKind.Topic && name == OwnNames.Schemas);
}
