namespace ActorBroker.WebConsole.Tests.Api;

/// <summary>The connectors' part of <see cref="PermissionsTests.RouteCases"/>.</summary>
internal static class ConnectorRouteCases
{
    private const string Connectors = "Read Topic __connect.main.descriptions, Write Topic __connect.main.descriptions, Alter Cluster";

    public static readonly (string Route, string Path, string? Body, string Permissions)[] All =
    [
        ("ControlConnector", "connectors/main/w", """{"action": "pause"}""", Connectors),
    ];
}
