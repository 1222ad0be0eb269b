using ActorBroker.Cli.Administration;
using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;

namespace ActorBroker.Cli.Tests.Administration;

public sealed class ErrorTextTests
{
    [Theory]
    [InlineData(ErrorCode.NotLeaderOrFollower, "NOT_LEADER_OR_FOLLOWER")]
    [InlineData(ErrorCode.PolicyViolation, "POLICY_VIOLATION")]
    [InlineData((ErrorCode)999, "error code 999")]
    public void A_code_has_its_protocol_name(ErrorCode error, string name) => Assert.Equal(name, ErrorText.NameOf(error));

    [Fact]
    public void Slow_handshake_is_not_reported_as_a_missing_broker() => Assert.Contains(
        "raise --timeout",
        ErrorText.Of(new BrokerUnavailableException($"No broker answers at n:1 ({KafkaConnection.HandshakeTimedOut})")),
        StringComparison.Ordinal);

    [Fact]
    public void Brokers_message_takes_precedence() =>
        Assert.Equal("no such thing (INVALID_CONFIG)", ErrorText.Of(ErrorCode.InvalidConfig, "no such thing."));

    [Fact]
    public void Lost_quorum_suggests_force_new_quorum()
    {
        foreach (var reason in new[] { "NotController", KafkaConnection.Starting })
        {
            var last = new BrokerException(SessionError.NotLeader, "refused") { Reason = reason };
            var text = ErrorText.Of(new BrokerTimeoutException("Not described within 10 s", last.Error, last));
            Assert.Contains("force-new-quorum", text, StringComparison.Ordinal);
        }

        Assert.Contains("--timeout", ErrorText.Of(new BrokerTimeoutException("Not described within 10 s")), StringComparison.Ordinal);
    }

    [Fact]
    public void Default_message_gives_a_remedy() =>
        Assert.Contains("--batch-bytes", ErrorText.Of(ErrorCode.MessageTooLarge), StringComparison.Ordinal);
}
