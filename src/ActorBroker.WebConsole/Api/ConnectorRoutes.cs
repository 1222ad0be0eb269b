using ActorBroker.Client.Connectors;
using ActorBroker.Messages;
using ActorBroker.WebConsole.Http;
using static ActorBroker.Messages.AccessOperation;
using static ActorBroker.WebConsole.Api.RouteTable;

namespace ActorBroker.WebConsole.Api;

/// <summary>The connectors' part of <see cref="RouteTable"/>.</summary>
internal static class ConnectorRoutes
{
    public static Route[] All =>
    [
        new Route("ListConnectors", Get, "connectors", "Connectors of all groups of workers, without their settings.")
            .Returns(ConnectorsApi.ListAsync),
        new Route(
            "ControlConnector", Post, "connectors/{workers}/{name}", "Pauses, resumes or restarts a connector.", OnConnectors(Read),
            OnConnectors(Write))
            .WithHandler<ConnectorControlRequest>(ConnectorsApi.ControlAsync).AsChange(),
        new Route("DescribeWorkerGroup", Get, "connectors/{workers}", "The settings that connectors can have.", ToReadConnectors())
            .Returns(ConnectorEditsApi.DescribeGroupAsync),
        new Route(
            "CreateConnector", Post, "connectors/{workers}", "Creates a connector, unless it fails to start.", ToEditConnectors())
            .Returns<ConnectorToCreate, ConnectorOutcome>(ConnectorEditsApi.CreateAsync).AsChange(),
        new Route("DescribeConnector", Get, "connectors/{workers}/{name}", "A connector's settings.", ToReadConnectors())
            .Returns(ConnectorEditsApi.DescribeAsync),
        new Route(
            "PlanConnector", Post, "connectors/{workers}/{name}/plan", "What a change would destroy or repeat.", ToEditConnectors())
            .Returns<ConnectorChange, ConnectorPlan>(ConnectorEditsApi.PlanAsync),
        new Route(
            "AlterConnector", Patch, "connectors/{workers}/{name}", "Changes settings or resets the offsets, unless it then fails.",
            ToEditConnectors())
            .Returns<ConnectorChange, ConnectorOutcome>(ConnectorEditsApi.ChangeAsync).AsChange(),
        new Route(
            "PlanConnectorDeletion", Get, "connectors/{workers}/{name}/deletion", "What a deletion would destroy.",
            ToEditConnectors()) { Query = ConnectorEditsApi.DeletionQuery[1..] }
            .Returns(ConnectorEditsApi.PlanDeletionAsync),
        new Route(
            "DeleteConnector", Remove, "connectors/{workers}/{name}", "Deletes a connector, its offsets and its resources at the source.",
            ToEditConnectors()) { Query = ConnectorEditsApi.DeletionQuery }
            .Returns(ConnectorEditsApi.DeleteAsync).AsChange(),
    ];

    private static RoutePermission[] ToReadConnectors() =>
        [OnConnectors(Read), OnConnectors(Read) with { Form = ConnectorCatalog.StatusesOf("{0}") }];

    private static RoutePermission[] ToEditConnectors() => [.. ToReadConnectors(), OnConnectors(Write)];

    private static RoutePermission OnConnectors(AccessOperation operation) =>
        OnTopic(operation, "workers") with { Form = ConnectorCatalog.DescriptionsOf("{0}") };
}
