using ActorBroker.Sessions;

namespace ActorBroker.Tests.Sessions;

/// <summary>The bind address of an additional listener. Only settings are read: nothing is bound.</summary>
public sealed class ListenerHostTests
{
    [Theory]
    [InlineData("127.0.0.1", "port = 9094", "127.0.0.1", false)]
    [InlineData("127.0.0.1", "advertised-host = localhost", "127.0.0.1", false)]
    [InlineData("192.0.2.1", "advertised-host = \"192.0.2.1\"", "192.0.2.1", false)]
    [InlineData("127.0.0.1", "advertised-host = \"broker.example.com\"", "0.0.0.0", true)]
    [InlineData("0.0.0.0", "advertised-host = localhost", "0.0.0.0", false)]
    [InlineData("::", "port = 9094", "::", false)]
    [InlineData("127.0.0.1", "host = \"0.0.0.0\"", "0.0.0.0", false)]
    [InlineData("0.0.0.0", "host = \"127.0.0.1\"", "127.0.0.1", false)]
    public void Listener_without_a_host_never_silently_binds_more_than_the_first(string first, string added, string bound, bool warns)
    {
        var listener = Added($$"""broker.kafka { host = "{{first}}", listeners.added { {{added}} } }""");

        Assert.Equal(bound, listener.Host);
        Assert.Equal(warns, listener.BindsAllImplicitly);
    }

    private static ListenerSettings Added(string config) =>
        BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions { Config = config })).Kafka.Listeners[1];
}
