using ActorBroker.Administration.Doctor;

namespace ActorBroker.Cli.Tests.Doctor;

public sealed class ValidationChecksTests
{
    [Fact]
    public void Violations_are_summed_by_topic_and_reported_for_ten_minutes()
    {
        var found = ValidationChecks.Of(
        [
            new() { Topic = "orders", Violations = 5, Rejected = 1, ViolationIdleMs = 599_000 },
            new() { Topic = "orders", Violations = 2, Rejected = 2 },
            new() { Topic = "corrected", Violations = 9, ViolationIdleMs = 600_000 },
            new() { Topic = "valid", ViolationIdleMs = -1 },
        ]);

        Assert.Equal("orders receives records that fail schema validation: 4 stored, 3 rejected", Assert.Single(found).Text);
    }
}
