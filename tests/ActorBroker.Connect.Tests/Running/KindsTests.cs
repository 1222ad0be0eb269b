using ActorBroker.Cli.Connectors;

namespace ActorBroker.Connect.Tests.Running;

/// <summary>The CLI does not load the connectors, so it keeps a separate list of kinds.</summary>
public sealed class KindsTests
{
    /// <summary>Except <c>link</c>, which <c>migrate start</c> creates.</summary>
    [Fact]
    public void Each_built_in_kind_has_its_command() => Assert.Equal(
        new ConnectOptions().Kinds.Keys.Except(["link"]).Append("create").Order(StringComparer.Ordinal),
        ConnectCreateCommand.All(io: null!).Select(command => command.Name).Order(StringComparer.Ordinal));
}
