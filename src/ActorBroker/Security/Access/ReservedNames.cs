using ActorBroker.Messages;

namespace ActorBroker.Security.Access;

/// <summary>The resources of connectors and the schema registry. Nodes act on their content with full permissions, so access also requires
/// Alter on the cluster.</summary>
internal static class ReservedNames
{
    public static bool Has(ResourceKind resource, string name) =>
        name.StartsWith(InternalNames.ConnectPrefix, StringComparison.Ordinal)
            || (resource == ResourceKind.Topic && name == InternalNames.Schemas);
}
