using ActorBroker.Kafka;
using ActorBroker.Sessions;
using ActorBroker.Sessions.Handlers.ClusterInfo;

namespace ActorBroker.Tests.Sessions;

public sealed class RequestTableTests
{
    [Fact]
    public void Every_supported_API_has_a_handler_and_every_handler_is_used()
    {
        var table = RequestTable.Default();
        Assert.All(ApiVersions.Served.Keys, key => Assert.NotNull(table.Find(key)));
        Assert.All(Enum.GetValues<ApiKey>().Where(ApiVersions.IsExtension), key => Assert.NotNull(table.Find(key)));

        var used = Enum.GetValues<ApiKey>().Select(key => table.Find(key)?.GetType());
        var handlers = typeof(RequestHandler).Assembly.GetTypes()
            .Where(
                type => type.Namespace == typeof(ApiVersionsHandler).Namespace && type.IsSubclassOf(typeof(RequestHandler))
                    && type is { IsAbstract: false, IsGenericType: false });
        Assert.Empty(handlers.Except(used));
    }
}
