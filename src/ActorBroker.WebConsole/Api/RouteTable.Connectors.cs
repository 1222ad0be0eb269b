using ActorBroker.Client.Connectors;
using ActorBroker.Messages;
using ActorBroker.WebConsole.Http;
using static ActorBroker.Messages.AccessOperation;

namespace ActorBroker.WebConsole.Api;

internal static partial class RouteTable
{
    private static Route[] ConnectorRoutes() =>
    [
        new Route("ListConnectors", Get, "connectors", "Connectors of all groups of workers, without their settings.")
            .Returns(ConnectorsApi.ListAsync),
        new Route(
            "ControlConnector", Post, "connectors/{workers}/{name}", "Pauses, resumes or restarts a connector.", OnConnectors(Read),
            OnConnectors(Write))
            .WithHandler<ConnectorControlRequest>(ConnectorsApi.ControlAsync).AsChange(),
    ];

    private static RoutePermission OnConnectors(AccessOperation operation) =>
        OnTopic(operation, "workers") with { Form = ConnectorCatalog.DescriptionsOf("{0}") };
}
