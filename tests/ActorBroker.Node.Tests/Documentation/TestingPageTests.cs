using ActorBroker.Tests.Conventions;

namespace ActorBroker.Node.Tests.Documentation;

public sealed class TestingPageTests
{
    [Fact]
    public void The_sample_is_a_test_that_runs() => Assert.Contains(
        Repository.Read("tests/ActorBroker.Clients.Acceptance/Embedded/OrdersTests.cs").Text, Repository.Read("docs/testing.md").Text,
        StringComparison.Ordinal);
}
