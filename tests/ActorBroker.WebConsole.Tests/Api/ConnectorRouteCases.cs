namespace ActorBroker.WebConsole.Tests.Api;

/// <summary>The connectors' part of <see cref="PermissionsTests.RouteCases"/>.</summary>
internal static class ConnectorRouteCases
{
    private const string Connectors = "Read Topic __connect.main.descriptions, Write Topic __connect.main.descriptions, Alter Cluster";
    private const string ToRead = "Read Topic __connect.main.descriptions, Read Topic __connect.main.status, Alter Cluster";
    private const string ToEdit = $"{ToRead}, Write Topic __connect.main.descriptions";
    private const string Source = """{"name": "w3", "kind": "files", "settings": {"from": "w.csv", "topic": "w3"}}""";
    private const string Change = """{"settings": {"from": "secret.csv"}}""";

    public static readonly (string Route, string Path, string? Body, string Permissions)[] All =
    [
        ("ControlConnector", "connectors/main/w", """{"action": "pause"}""", Connectors),
        ("DescribeWorkerGroup", "connectors/main", null, ToRead),
        ("CreateConnector", "connectors/main", Source, ToEdit),
        ("DescribeConnector", "connectors/main/w3", null, ToRead),
        ("PlanConnector", "connectors/main/w3/plan", Change, ToEdit),
        ("AlterConnector", "connectors/main/w3", Change, ToEdit),
        ("PlanConnectorDeletion", "connectors/main/w3/deletion", null, ToEdit),
        ("DeleteConnector", "connectors/main/w3", null, ToEdit),
    ];
}
