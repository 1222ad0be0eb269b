using System.ComponentModel;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Api;

[SchemaName("Login")]
internal sealed record Login(string User, string Password)
{
    /// <summary>Without the password.</summary>
    public override string ToString() => User;
}

internal sealed record SessionView(
    [property: Description("Absent if the caller is not authenticated.")] string? User,
    int Node,
    string Version,
    [property: Description("The caller's permissions on the cluster.")] AccessOperation[] May,
    bool MayCreateTopics);

/// <summary>Starts and ends console sessions.</summary>
internal static class SessionApi
{
    public static Task<SessionView> DescribeAsync(Call call) => Task.FromResult(ViewOf(call, call.Caller));

    public static Task<SessionView> LogInAsync(Call call, Login login) =>
        Task.FromResult(ViewOf(call, call.Services.Logins.LogIn(call.Context, call.Caller.Address, login.User, login.Password)));

    public static Task LogOutAsync(Call call)
    {
        call.Services.Logins.LogOut(call.Context);
        return Task.CompletedTask;
    }

    private static SessionView ViewOf(Call call, HttpCaller caller) => new(
        caller.User == ClientRights.Anonymous ? null : caller.User,
        call.Services.Host.Node.NodeId,
        OpenApi.Version,
        caller.OperationsOn(ResourceKind.Cluster, AccessRule.ClusterName),
        caller.MayCreateTopics);
}
