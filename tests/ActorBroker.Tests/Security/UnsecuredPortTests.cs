using ActorBroker.Kafka.Sasl;

namespace ActorBroker.Tests.Security;

/// <summary>A port that serves other machines without a credential needs a setting.</summary>
public sealed class UnsecuredPortTests
{
    private const string Akka = "akka.remote.dot-netty.tcp.hostname=0.0.0.0", Kafka = "broker.kafka.host=0.0.0.0";
    private const string Sasl = "broker.kafka.listeners.secured.protocol=sasl_plaintext", Acls = "broker.security.authorization=on";

    [Theory]
    [InlineData("kafka", Kafka)]
    [InlineData("kafka", "broker.kafka.listeners.outside.advertised-host=broker.example")]
    [InlineData("kafka", Kafka, Sasl, Acls, "broker.security.super-users=ANONYMOUS")]
    [InlineData("akka", Akka)]
    [InlineData("akka", Akka, Sasl, Acls, "broker.security.super-users=root")]
    [InlineData("kafka,akka", Kafka, Akka)]
    public async Task Node_starts_only_with_the_setting_that_its_error_names(string ports, params string[] settings)
    {
        var refused = await Assert.ThrowsAsync<NodeStartException>(() => BrokerNode.StartAsync(new() { Set = settings }));

        Assert.Contains($"broker.security.unsecured-ports = \"{ports}\"", refused.Message, StringComparison.Ordinal);
        await using var node = await BrokerNode.StartAsync(new() { Set = [.. settings, $"broker.security.unsecured-ports={ports}"] });
    }

    [Theory]
    [InlineData("akka", "\"kafka,akka\"")]
    [InlineData("on", "Name kafka, akka or both")]
    public async Task One_port_does_not_permit_another(string allowed, string remedy)
    {
        var options = new BrokerNodeOptions { Set = [Kafka, Akka, $"broker.security.unsecured-ports={allowed}"] };

        var refused = await Assert.ThrowsAsync<NodeStartException>(() => BrokerNode.StartAsync(options));

        Assert.Contains(remedy, refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("broker.kafka.protocol=sasl_plaintext")]
    [InlineData(Sasl, Acls)]
    public async Task Listener_with_authentication_or_ACLs_needs_no_setting(params string[] settings)
    {
        var administrator = $"broker.security.administrators.admin={Scram.Keep(ScramMechanism.Sha256, "pencil", [1, 2, 3, 4])}";

        await using var node = await BrokerNode.StartAsync(new() { Set = [Kafka, administrator, .. settings] });
    }
}
