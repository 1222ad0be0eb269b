using ActorBroker.Cli.Tests.Remedies;
using ActorBroker.Client;
using ActorBroker.Connect.Schemas;
using static ActorBroker.Connect.Tests.Validation.ValidatedNode;

namespace ActorBroker.Connect.Tests.Remedies;

[Trait(Tier.Name, Tier.Integration)]
public sealed class ValidationRemedyTests
{
    [Fact]
    [Trait("Remedy", "schema-violations")]
    public async Task The_finding_ends_ten_minutes_after_the_producer_is_corrected()
    {
        const string Valid = """{"n":1}""";
        var clock = new ShiftedClock();
        await using var harness = await ConnectHarness.StartAsync(broker: DoctorHarness.RoomyNode with { Clock = clock });
        await RegisterAsync(new SchemaRegistry(harness.System), "orders-value", "JSON", Counted);
        await harness.Client.Admin.EnsureTopicAsync(new NewTopic("orders", 1) { Configs = ConnectHarness.Settings(Full) });
        await Assert.ThrowsAnyAsync<BrokerException>(() => harness.ProduceAsync("orders", (null, """{"n":"one"}""")));
        var user = harness.NewDoctorUser();

        var lineage = await user.FollowAsync("schema-violations", "orders", "lineage orders");
        Assert.Contains("$.n has a string", lineage, StringComparison.Ordinal);
        await harness.ProduceAsync("orders", (null, Valid));
        clock.Skip(TimeSpan.FromMinutes(10));

        await user.ExpectQuietAsync();
        Assert.Equal(Valid, Assert.Single(await harness.Node.ReadAsync("orders")).ValueText);
    }
}
