using ActorBroker.Observability;
using ActorBroker.Partitions;
using Akka.Event;

namespace ActorBroker.Tests.Observability;

public sealed class LogLinesTests
{
    private const string Start = "[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}[.][0-9]{3}Z ";

    [Theory]
    [InlineData("akka.tcp://ActorBroker@127.0.0.1:2551/user/broker/controller/flush", "controller")]
    [InlineData("akka://ActorBroker/user/broker", "broker    ")]
    [InlineData("akka://ActorBroker/user/cluster", "cluster   ")]
    [InlineData("Cluster (akka://ActorBroker)", "Cluster   ")]
    [InlineData("akka://ActorBroker/user/$a/files", "client    ")]
    [InlineData("ActorSystem(ActorBroker)", "node      ")]
    [InlineData("mine", "mine      ")]
    [InlineData("Akka.Remote.Detector", "Detector  ")]
    public void A_line_has_time_level_source_and_message(string source, string shown) =>
        Assert.Matches($"^{Start}INFO  {shown}  Node 1 leads$", LogLines.Format(new Info(source, typeof(PartitionActor), "Node 1 leads")));

    [Fact]
    public void Exception_follows_its_line_unless_it_is_an_operating_system_error()
    {
        var failed = LogLines.Format(new Error(new InvalidOperationException("bug"), "mine", typeof(PartitionActor), "It failed"));
        var refused = LogLines.Format(
            new Error(new IOException("No space left"), "mine", typeof(PartitionActor), "It was not written: No space left"));

        Assert.Matches($"^{Start}ERROR mine        It failed\n    System.InvalidOperationException: bug", failed);
        Assert.Matches($"^{Start}ERROR mine        It was not written: No space left$", refused);
    }

    [Fact]
    public void Client_name_cannot_inject_a_log_line() =>
        Assert.EndsWith(
            "  Client x\n    2026 y", LogLines.Format(new Warning("mine", typeof(PartitionActor), "Client x\r\n2026 y")),
            StringComparison.Ordinal);

    [Theory]
    [InlineData("AssociationError [a] -> b: Error [Connection refused tcp://b] []", false)]
    [InlineData("AssociationError [a] -> b: Error [Association failed with b] []", false)]
    [InlineData("AssociationError [a] -> b: Error [Association failed with b] [The certificate is not trusted]", true)]
    [InlineData("AssociationError [a] -> b: Error [The certificate is not trusted] []", true)]
    [InlineData("Couldn't join seed nodes after [2] attempts, will try again. seed-nodes=[b]", false)]
    [InlineData(
        "Unable to REMOVE channel [[::ffff:127.0.0.1]:1->[::ffff:127.0.0.1]:2](Id=3) from connection group. May not shut down cleanly.",
        false)]
    [InlineData(
        "Tried to associate with unreachable remote address [x]. Caused by: [System.InvalidCastException: Unable to cast\n at "
            + "TcpTransport.AssociateInternal(Address remoteAddress)]", false)]
    [InlineData("TLS handshake failed on channel [a->b](Id=1)\n  Error: One or more errors occurred. (Failed to write)", false)]
    [InlineData("TLS handshake failed on channel [a->b](Id=1)\n  Error: The remote certificate was rejected", true)]
    [InlineData("No response from remote. Handshake timed out or transport failure detector triggered. (internal state was Open)", false)]
    [InlineData("No response from remote for outbound association. Associate timed out after [15000 ms].", false)]
    [InlineData("No response from remote for outbound association. Handshake timed out after [15000 ms].", false)]
    [InlineData("No response from remote for inbound association. Handshake timed out after [15000 ms].", false)]
    [InlineData("Scheduled sending of heartbeat was delayed", true)]
    public void Akka_warnings_are_shown_except_for_unreachable_nodes(string text, bool isShown) =>
        Assert.Equal(isShown, IsShown(new Warning("remoting (akka://ActorBroker)", typeof(Akka.Cluster.Cluster), text)));

    [Fact]
    public void Akka_developer_messages_are_filtered_and_broker_messages_are_kept()
    {
        Assert.False(IsShown(new Info("remoting (akka://ActorBroker)", typeof(Akka.Cluster.Cluster), "Starting remoting")));
        Assert.True(IsShown(new Info("mine", typeof(PartitionActor), "Disassociated")));
    }

    private static bool IsShown(LogEvent logEvent) => NodeLogLines.IsForOperators(logEvent);
}
